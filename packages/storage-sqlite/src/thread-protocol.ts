import type { ErrorCode, ErrorFacts, GroupId, Index } from '@smalti/core';
import type { LogChange } from '@smalti/core/storage';

/** A change as it is sent to the worker thread. Entries are sent as concatenated frames. */
export type SentChange =
  | Exclude<LogChange, { readonly kind: 'append' }>
  | { readonly kind: 'append'; readonly group: GroupId; readonly entries: Uint8Array<ArrayBuffer> };

/** A `LogMedium` call sent to the worker thread. Only one is in flight at a time. */
export type WorkerRequest =
  | { readonly kind: 'load' }
  | { readonly kind: 'commit'; readonly changes: readonly SentChange[] }
  | { readonly kind: 'read'; readonly group: GroupId; readonly first: Index; readonly last: Index }
  | { readonly kind: 'make-room'; readonly bytes: number }
  | { readonly kind: 'close' };

export interface WorkerReply {
  /** The fields of a SmaltiError, which would lose its class when passed between threads. */
  readonly refusal: { readonly code: ErrorCode; readonly message: string; readonly facts: ErrorFacts } | null;
  readonly value: unknown;
}
