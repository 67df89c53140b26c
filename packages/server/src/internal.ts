/*
 * The entry point `@smalti/server/internal`: the client endpoint without its sockets, for the simulator. It
 * may change in any release.
 */
export { ClientConnection } from './client/client-connection.ts';
export { type ClientContext, createClientContext, dismissalError } from './client/client-context.ts';
export type { RespServer } from './resp/resp-server.ts';
export { ReplyBudget } from './shares/reply-budget.ts';
export { Shares } from './shares/shares.ts';
