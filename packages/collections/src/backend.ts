/*
 * The entry point `@smalti/collections/internal/backend`, for `@smalti/client` and the server that the client
 * connects to. Unlike the main entry point it does not load the state machine. Programs should not import it.
 */

export { onAbort } from '@smalti/core';
export type { TopicListener, TopicPort } from './backend/keyspace-client.ts';
export { BARRIER, conditionsOn, LocalFeed, workersIn } from './backend/local-view.ts';
export { dueQuery, type ObservedQuery } from './backend/observer.ts';
export { Observers, observedKeys } from './backend/observers.ts';
export type * from './backend/state-view.ts';
export {
  CALL_OPTIONS,
  type Call,
  type CallOptions,
  type Consistency,
  READ_OPTIONS,
  type ReadConsistency,
  type ReadOptions,
} from './calls/call-options.ts';
export { badOption, readOptions } from './calls/option-checks.ts';
export type { Placed } from './calls/results.ts';
export { bytesOf, toText } from './calls/stored-text.ts';
export { type CloseOptions, Collections } from './facade/collections.ts';
export { exemptFromProxies } from './facade/proxies.ts';
export { UnrecoverableError } from './jobs/model/job-error.ts';
export { cborCodec } from './keys/cbor-codec.ts';
export { abortEvent, continuous, type Listen, Notifier, waitForAny } from './waiting/deadline.ts';
export { endWith } from './waiting/iterators.ts';
