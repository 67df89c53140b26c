export { cborCodec, UnrecoverableError } from '@smalti/collections/backend';
export type * from '@smalti/collections/types';
export { bytesCodec, type Codec, SmaltiError, textCodec } from '@smalti/core';
export { type ConnectOptions, connectSmalti } from './connect.ts';
export type { ConnectionStatus } from './connection-status.ts';
export type { DefinedClient, MachineClient, MachineCodecs, SmaltiClient } from './smalti-client.ts';
