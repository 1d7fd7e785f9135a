/**
 * Monitor settings for failure detection, election and commit within about two seconds. The defaults take ten seconds
 * or more, during which no monitor serves clients.
 */
export const FAST_ELECTIONS = {
  mon_lease: '1',
  mon_lease_ack_timeout_factor: '1.5',
  mon_accept_timeout_factor: '1.5',
  mon_election_timeout: '1',
  mon_probe_timeout: '1',
  mon_tick_interval: '1',
  paxos_propose_interval: '0.2',
  // Keep every line that a test writes available to `log last`.
  mon_log_max_summary: '100000'
} as const
