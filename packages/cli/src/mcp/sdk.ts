/*
  Third-party exports that `cephwire mcp` needs. This module has no code of its own and is imported dynamically, so the
  bundler puts these dependencies into a separate minified chunk that no other command loads.
*/
export { McpServer } from '@modelcontextprotocol/server'
export { StdioServerTransport, serveStdio } from '@modelcontextprotocol/server/stdio'
export { enum as oneOf, int, looseObject, number, object, strictObject, string } from 'zod/v4'
