/* Preloaded into a program, redirects its connections from 127.0.0.1 to the relays of slow-link.ts on 127.0.0.2. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <sys/syscall.h>
#include <unistd.h>

int connect(int fd, const struct sockaddr *addr, socklen_t length) {
  struct sockaddr_in relay;
  if (addr->sa_family == AF_INET) {
    relay = *(const struct sockaddr_in *)addr;
    if (relay.sin_addr.s_addr == htonl(INADDR_LOOPBACK)) relay.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1);
    addr = (const struct sockaddr *)&relay;
  }
  return syscall(SYS_connect, fd, addr, length);
}
