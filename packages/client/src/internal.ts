/*
 * The entry point `@smalti/client/internal`: the client protocol, which the server imports, and the
 * components that the simulator and `smalti/react` use. It may change in any release.
 */
export type { CallKind } from './calls.ts';
export { Connection } from './connection.ts';
export { SleepAwareClock } from './host/host-platform.ts';
export type { ListInputOf, ListQueries, RowOf } from './list-types.ts';
export { LOADING } from './live-store.ts';
export type { ClientPlatform, ClientSocket, SocketEvents } from './platform.ts';
export * from './protocol/frames.ts';
export * from './protocol/limits.ts';
export { decodePlain, encodePlain } from './protocol/plain-value.ts';
export { decodePlaced, remoteBackend } from './remote-backend.ts';
export { encodeQuery, linkOf, ServiceClient } from './service-client.ts';
export { DefinedClient, MachineClient, SmaltiClient } from './smalti-client.ts';
export { tooManySubscriptions } from './subscriptions.ts';
