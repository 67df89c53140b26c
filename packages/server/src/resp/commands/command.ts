import type { KvResult, KvStep } from '@smalti/keyspace';
import type { CommandOptions } from '@smalti/raft';
import type { ConnectionState } from '../connection-state.ts';
import type { Reply } from '../reply.ts';

/** The reply to what the machine said, or null if it is given later. `plain` renders what has one form only. */
export type Render = (result: KvResult, plain: (result: KvResult) => string) => string | null;

/** One request that was made, and the place of its reply. */
export interface Call {
  /** The command's name as it was sent, and its arguments. */
  readonly words: readonly string[];
  readonly connection: ConnectionState;
  /** The number of a client session that the client gave; absent if this connection's own is to be used. */
  readonly number?: Pick<CommandOptions, 'as' | 'through'>;
  /**
   * Until the reply is given the request counts as so many bytes: of one whose reply can be much longer than what was asked
   * for. Enough of them together, and no request after them is begun before.
   */
  weigh(bytes: number): void;
  /**
   * Nothing after it is begun before the reply is given, however long that takes, and its client is still read from, so that it is
   * known when it has gone. `stop` is called once it has, or with false if the server ends the connection: the reply is to be given
   * then.
   */
  hold(stop: (gone: boolean) => void): void;
  /** Gives the reply; the first call counts. Replies leave in the order of the requests, whenever they are given. */
  reply(reply: Reply): void;
  /** True while many bytes of the connection's replies wait to be sent. A read then streams its reply instead of adding to them. */
  readonly backlogged?: boolean;
  /** Ends the connection after this reply. */
  hangUp(): void;
  /** Takes what is meant for the machine, as a step of a transaction; absent if that is to be sent by itself. */
  collect?(step: KvStep, render: Render): void;
}

/** A command of the Redis protocol. */
export interface RespCommand {
  /** In lower case. */
  readonly name: string;
  /** Number of words, the name among them; if negative, the least number. */
  readonly arity: number;
  readonly flags: readonly string[];
  /** Which words are keys: the first, the last (-1 for the last word), and the step. All 0 if none is. */
  readonly keys: readonly [number, number, number];
  readonly group: string;
  readonly summary: string;
  /** What is not as in Redis, for the reference. */
  readonly differs?: string;
  /** The version of the state machine that has it. Always there if it is left out. */
  readonly since?: number;
  /** What becomes of it between `MULTI` and `EXEC`: it waits there if nothing is said, is run at once, or is refused. */
  readonly inTransaction?: 'queued' | 'now' | 'never';
  /** The reply, or null if it is given later with `call.reply`. */
  run(call: Call): string | null;
}

/** The argument at a place; the arity says that it is there. */
export function word(call: Call, at: number): string {
  return call.words[at] ?? '';
}

/** Redis' words for a wrong number of arguments. `name` is `get`, or `client|setname`. */
export function wrongArity(name: string): string {
  return `ERR wrong number of arguments for '${name}' command`;
}

/** Redis' words for a subcommand that is not there. */
export function unknownSubcommand(call: Call): string {
  const name = word(call, 0).toUpperCase();
  return `ERR unknown subcommand '${word(call, 1).slice(0, 128)}'. Try ${name} HELP.`;
}
