// These hooks are the interface through which Raft, the servers and clients call a machine from
// `defineMachine`. Raft cannot import `@smalti/machine`, so they are declared here. The symbols are
// registered, because a definition may come from another copy of that package.

import type { Logger, SmaltiError } from '@smalti/core';
import { brand } from '@smalti/core/internal';

/**
 * The codecs of commands and queries have an {@link InputCheck} under this key, so a wrapper that passes them
 * on keeps it.
 */
export const INPUT_CHECK = Symbol.for('smalti.machine.inputCheck');
/** A replica has its {@link MachineDiagnostics} under this key. */
export const DIAGNOSTICS = Symbol.for('smalti.machine.diagnostics');
/**
 * The encoded input of a call has under this key the encoded input before the caller's schema, which is empty
 * if the two are equal.
 */
export const GIVEN_INPUT = Symbol.for('smalti.machine.givenInput');
/**
 * A query may have a function under this key, which is called before each read of a map, and throws to end
 * the query.
 */
export const BEFORE_READ = Symbol.for('smalti.machine.beforeRead');
/**
 * The runtime's views have a method under this key for a write that needs no `seek`. It throws if the command
 * has filled the heap.
 */
export const CHECK_HEAP = Symbol.for('smalti.machine.checkHeap');

/**
 * Under this key, Smalti's own snapshots promise two things: their items are exactly those that were
 * appended, and their spans stay valid when they are installed. The first checkpoint after a load may then
 * reuse the loaded chunks. The value is the snapshot itself, so that a proxy does not inherit the promise.
 */
export const LOSSLESS: unique symbol = Symbol.for('smalti.snapshot.lossless');

/** A call of a defined machine. */
export interface DefinedCall {
  readonly name: string;
  readonly input: Uint8Array;
}

/**
 * A schema either yields the input for the handler, or cannot vouch for a call. `rejection` is null if it
 * only changes the input. `isChecked` is false if there is an input but no schema.
 */
export type InputVerdict =
  { readonly input: Uint8Array; readonly isChecked: boolean } | { readonly rejection: SmaltiError | null };

/**
 * Checks a client's call with this node's schema.
 *
 * @param given the client's {@link GIVEN_INPUT}, or null if the client did not send it.
 * @throws SmaltiError `BAD_OPTION` or `ENCODING` if the input is invalid. If the schema threw, its exception
 * is the `cause`.
 */
export type InputCheck = (call: DefinedCall, given: Uint8Array | null) => InputVerdict;

/**
 * Describes what the handlers have done that a replica has run in `apply`. An install changes neither member.
 */
export interface HandlerDigest {
  readonly runs: number;
  /** A number modulo 2 ** 64, which changes by the same amount between any two equal pairs of states. */
  readonly sum: bigint;
}

/** Reports the mistakes of one replica's definition. No method changes the state. */
export interface MachineDiagnostics {
  /** The newest activation whose rules the machine's package implements. An old package lacks it. */
  readonly activation?: number;
  readonly digest: HandlerDigest;
  warnTo(logger: Pick<Logger, 'warn'>): void;
  /** Warns of stored maps that the definition does not declare. It reads the state. */
  checkMaps(): void;
  /** The name of the last command, if its handler failed. */
  readonly failedCommand: string | null;
  /** Returns and forgets {@link failedCommand}. */
  takeFailedCommand(): string | null;
}

export function inputCheckOf(codec: object | undefined): InputCheck | undefined {
  return (codec as { readonly [INPUT_CHECK]?: InputCheck } | undefined)?.[INPUT_CHECK];
}

/** Returns undefined for a hand-written machine. */
export function diagnosticsOf(machine: object): MachineDiagnostics | undefined {
  return (machine as { readonly [DIAGNOSTICS]?: MachineDiagnostics })[DIAGNOSTICS];
}

/** Returns undefined for a call of a hand-written machine, and for an input that cannot be encoded. */
export function givenInputOf(call: unknown): Uint8Array | undefined {
  return (call as { readonly input?: { readonly [GIVEN_INPUT]?: Uint8Array } } | null)?.input?.[GIVEN_INPUT];
}

/**
 * Takes the place of a query in a read. `run` is called when the read is due, and may ask the machine any
 * number of queries.
 */
export class GuardedQuery {
  static {
    brand(GuardedQuery, 'GuardedQuery');
  }

  readonly run: (ask: (query: unknown) => unknown) => unknown;

  constructor(run: GuardedQuery['run']) {
    this.run = run;
  }
}
