export { cborCodec, UnrecoverableError } from '@smalti/collections/internal/backend';
export type * from '@smalti/collections/internal/types';
export { bytesCodec, type Codec, RejectCommand, SmaltiError, textCodec } from '@smalti/core';
export { type ConnectOptions, connectService, connectSmalti } from './connect.ts';
export type { ConnectionStatus } from './connection-status.ts';
export type { ListPage, LiveList } from './list-store.ts';
export type { LiveSnapshot, LiveStore } from './live-store.ts';
export type { ServiceClient } from './service-client.ts';
export type { DefinedClient, MachineClient, MachineCodecs, SmaltiClient } from './smalti-client.ts';
