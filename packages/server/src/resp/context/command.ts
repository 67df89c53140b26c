import type { KvResult } from '@smalti/keyspace';
import type { KvStep, ScriptHost } from '@smalti/keyspace/internal';
import type { CommandOptions } from '@smalti/raft';
import type { Reply } from '../protocol/reply.ts';
import type { ConnectionState } from './connection-state.ts';

/**
 * Converts a result to its reply, or returns null if the reply will be supplied later. `plain` is the default
 * renderer. `previous` is the result of the step before, for a command that has collected two.
 */
export type Render = (
  result: KvResult,
  plain: (result: KvResult) => string,
  previous?: KvResult,
) => string | null;

/**
 * A request size (for `Call.weigh`) that exceeds any connection's limit. Later requests then wait until the
 * request with this size is answered.
 */
export const OVER_LIMIT_BYTES = 2 ** 40;

/**
 * Why a blocking command must reply now. `inputEnded`: the client sends no more, and TCP does not show
 * whether it still reads. `gone`: the connection has closed. `unblocked`: the command's time is up, or the
 * server ends the wait.
 */
export type StopReason = 'unblocked' | 'inputEnded' | 'gone';

/** One request, and the slot for its reply. */
export interface Call {
  /** The command's name as it was sent, and its arguments. */
  readonly words: readonly string[];
  readonly connection: ConnectionState;
  /** The client's session and sequence number. If absent, the connection's own session is used. */
  readonly number?: Pick<CommandOptions, 'as' | 'through'>;
  /**
   * Counts the request as `bytes` until it is answered, because its reply can be much larger than its
   * arguments. Once a connection's requests reach `maxOutstandingBytes`, later ones wait.
   */
  weigh(bytes: number): void;
  /**
   * Blocks later requests until this one is answered, however long that takes. The socket is still read, to
   * detect a disconnect. `stop` is called if the wait must end, and must then supply the reply.
   */
  hold(stop: (reason: StopReason) => void): void;
  /**
   * Supplies the reply; only the first call counts. Replies are sent in request order, regardless of when
   * they are supplied.
   */
  reply(reply: Reply): void;
  /**
   * True while many bytes of the connection's replies wait to be sent. A read then streams its reply instead
   * of adding to the backlog.
   */
  readonly backlogged?: boolean;
  /** Sends the reply even if `CLIENT REPLY` has turned replies off. */
  unmute?(): void;
  /** Ends the connection after this reply. */
  hangUp(): void;
  /**
   * Collects a step of a transaction. The `render` of the command's last step gives its reply. Absent if the
   * command is sent on its own.
   */
  collect?(step: KvStep, render: Render): void;
  /** True if the command is only checked, as it is queued. */
  readonly isDryRun?: true;
  /** True if the command runs right after this node has applied the log entry of its transaction. */
  readonly followsEntry?: boolean;
  /** Set if a script calls the command. The command must then reply before `run` returns. */
  readonly script?: ScriptHost;
}

/** A request that a client sent, as opposed to one that a transaction or a script makes. */
export interface ClientCall extends Call {
  /** The command, once it is known. */
  command: RespCommand | null;
  /** False if the request was refused before its command ran. */
  accepted: boolean;
}

/** A command of the Redis protocol. */
export interface RespCommand {
  /** In lower case. */
  readonly name: string;
  /** The number of words, including the name. A negative arity is a minimum. */
  readonly arity: number;
  readonly flags: readonly string[];
  /**
   * The positions of the keys: the first, the last (-1 for the last word) and the step. All are 0 if there
   * are no keys.
   */
  readonly keys: readonly [number, number, number];
  readonly group: string;
  readonly summary: string;
  /** How the command differs from Redis, for the reference. */
  readonly differs?: string;
  /**
   * What happens to the command between `MULTI` and `EXEC`:
   * - `queued`, the default: `EXEC` runs it before sending the transaction, and collects its step if it has
   *   one.
   * - `script`: it reads indexes that are not replicated, so it becomes a script, whose reply the leader
   *   computes and logs.
   * - `after`: it uses the connection or this node, so it runs once the transaction is applied, and not if
   *   that is aborted.
   * - `twice`: like `after`, but it changes how later steps are collected, so it is also run, and undone,
   *   before.
   * - `now` and `never`: it runs at once, or is refused.
   */
  readonly inTransaction?: 'queued' | 'script' | 'after' | 'twice' | 'now' | 'never';
  /** Returns true for the forms of an `after` command that are steps, and so are treated as `queued`. */
  isStep?(words: readonly string[]): boolean;
  /** True if the second word names a subcommand. `run` must then have no effect in a dry run. */
  readonly hasSubcommands?: true;
  /** Returns the reply, or null if it is given later with `call.reply`. */
  run(call: Call): string | null;
}

/** Returns the argument at an index. The arity check guarantees that it exists. */
export function word(call: Call, at: number): string {
  return call.words[at] ?? '';
}

/** Returns true if a request has the number of words that `arity` demands. */
export function fitsArity(arity: number, words: readonly string[]): boolean {
  return arity < 0 ? words.length >= -arity : words.length === arity;
}

/** Returns Redis's message for a wrong number of arguments. `name` has the form `get` or `client|setname`. */
export function wrongArity(name: string): string {
  return `ERR wrong number of arguments for '${name}' command`;
}

/** Returns Redis's message for an unknown subcommand. */
export function unknownSubcommand(call: Call): string {
  const name = word(call, 0).toUpperCase();
  return `ERR unknown subcommand '${word(call, 1).slice(0, 128)}'. Try ${name} HELP.`;
}
