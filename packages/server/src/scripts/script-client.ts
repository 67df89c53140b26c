import type { KvResult } from '@smalti/keyspace';
import type { KvStep, ScriptHost } from '@smalti/keyspace/internal';
import { TABLE } from '../resp/commands/table.ts';
import { type Call, fitsArity, type Render, type RespCommand } from '../resp/context/command.ts';
import type { ConnectionState } from '../resp/context/connection-state.ts';
import { CALL_AGAIN_ERROR } from '../resp/execution/scan-index.ts';
import { unsupportedCommand } from '../resp/execution/unsupported.ts';
import { defaultRenderer } from '../resp/execution/writes.ts';
import { DEFAULT_RESP_LIMITS } from '../resp/protocol/limits.ts';
import { failure, type Protocol, type StreamedReply } from '../resp/protocol/reply.ts';

const NOT_ALLOWED_ERROR = failure('ERR This Redis command is not allowed from script');

/**
 * The time limit is not checked during this many initial calls, so that a pause of the process cannot stop a
 * short script. The work limit still bounds these calls.
 */
const UNTIMED_CALLS = 64;
/** A script can pause after this many pieces of a streamed reply. */
const PIECES_PER_CALL = 4;

/**
 * Besides the commands that read or write keys, scripts may call these commands. All other commands need a
 * client's connection or a server.
 */
const KEYLESS_COMMANDS: ReadonlySet<string> = new Set([
  'ping',
  'echo',
  'select',
  'time',
  'command',
  'publish',
  'spublish',
]);

/**
 * The commands that scripts may call, by their names in lower and in upper case. Only other spellings need
 * converting.
 */
const ALLOWED_COMMANDS: ReadonlyMap<string, RespCommand> = new Map(
  [...TABLE]
    .filter(([, command]) => isAllowed(command))
    .flatMap(
      ([name, command]) =>
        [
          [name, command],
          [name.toUpperCase(), command],
        ] as const,
    ),
);

/** The part of a connection that the commands of a script use. */
type ScriptConnection = Pick<ConnectionState, 'protocol' | 'db'> & {
  readonly transaction: { readonly open: false };
  readonly server: Pick<ConnectionState['server'], 'maxReplyBytes'>;
  readonly service: Pick<ConnectionState['service'], 'machine'> & {
    readonly group: { readonly time: number };
  };
};

/**
 * Runs the commands that one script calls, on the leader's fork of the state, with the same code that serves
 * clients.
 */
export class ScriptClient {
  readonly #host: ScriptHost;
  readonly #readOnly: boolean;
  readonly #connection: ScriptConnection;
  #callCount = 0;
  /** The streamed reply that the next call continues, and its text so far. */
  #unfinishedReply: { readonly reply: StreamedReply; text: string } | null = null;

  constructor(host: ScriptHost, db: number, readOnly: boolean) {
    const { machine } = host;
    this.#host = host;
    this.#readOnly = readOnly;
    this.#connection = {
      protocol: 2,
      db,
      transaction: { open: false },
      server: { maxReplyBytes: DEFAULT_RESP_LIMITS.maxReplyBytes },
      // Group time does not advance while a script runs.
      service: { machine, group: { time: machine.time } },
    };
  }

  setProtocol(protocol: Protocol): void {
    this.#connection.protocol = protocol;
  }

  /**
   * Returns the reply to a command.
   * @throws ScriptAborted
   */
  call(words: readonly string[]): string {
    if (++this.#callCount > UNTIMED_CALLS) this.#host.checkTime();
    if (this.#unfinishedReply !== null) return this.#continueReply(this.#unfinishedReply);
    const name = words[0];
    if (name === undefined)
      return failure('ERR Please specify at least one argument for this redis lib call');
    const allowed = ALLOWED_COMMANDS.get(name);
    const command = allowed ?? TABLE.get(name.toLowerCase());
    if (command === undefined)
      return failure(unsupportedCommand(name) ?? 'ERR Unknown Redis command called from script');
    const { arity, flags } = command;
    if (!fitsArity(arity, words))
      return failure('ERR Wrong number of args calling Redis command from script');
    if (allowed === undefined && !isAllowed(command)) return NOT_ALLOWED_ERROR;
    if (this.#readOnly && (flags.includes('write') || flags.includes('may_replicate')))
      return failure('ERR Write commands are not allowed from read-only scripts.');
    if (command.group === 'stream' && flags.includes('blocking') && asksToBlock(words))
      return failure(`ERR ${name} command is not allowed with BLOCK option from scripts`);
    return this.#run(command, words);
  }

  #run(command: RespCommand, words: readonly string[]): string {
    const host = this.#host;
    let later = NOT_ALLOWED_ERROR;
    let previous: KvResult | undefined;
    const call: Call = {
      words,
      connection: this.#connection as unknown as ConnectionState,
      script: host,
      weigh: ignore,
      hold: ignore,
      hangUp: ignore,
      reply: (reply) => {
        later = typeof reply === 'string' ? reply : this.#beginReply(reply);
      },
      collect(step: KvStep, render: Render) {
        const result = host.run(step);
        later = render(result, defaultRenderer(call), previous) ?? later;
        previous = result;
      },
    };
    return command.run(call) ?? later;
  }

  #beginReply(reply: StreamedReply): string {
    this.#host.atClose?.(() => reply.release());
    this.#unfinishedReply = { reply, text: '' };
    return this.#continueReply(this.#unfinishedReply);
  }

  #continueReply(unfinished: { readonly reply: StreamedReply; text: string }): string {
    const { reply } = unfinished;
    for (let left = PIECES_PER_CALL; left > 0; left--) {
      const { done, value = '' } = reply.pieces.next();
      unfinished.text += value;
      const isTooLong = unfinished.text.length > this.#connection.server.maxReplyBytes;
      if (!done && !isTooLong) continue;
      this.#unfinishedReply = null;
      reply.release();
      return isTooLong ? failure('ERR the reply is too long for a script') : unfinished.text;
    }
    this.#host.checkTime();
    return failure(CALL_AGAIN_ERROR);
  }
}

function ignore(): void {}

/**
 * Returns true for a stream read with the option BLOCK. The names of a group and a consumer are not options.
 */
function asksToBlock(words: readonly string[]): boolean {
  for (let at = 1; at < words.length; at++) {
    const option = words[at]?.toLowerCase();
    if (option === 'block' || option === 'streams') return option === 'block';
    if (option === 'group') at += 2;
  }
  return false;
}

function isAllowed({ name, flags, keys, group }: RespCommand): boolean {
  // As in Redis 7.0, a script may call only these blocking commands, and they do not block.
  const mayNotBlock = group === 'stream' || name === 'blmpop' || name === 'bzmpop';
  if (flags.includes('noscript') || (flags.includes('blocking') && !mayNotBlock)) return false;
  return flags.includes('write') || flags.includes('readonly') || keys[0] > 0 || KEYLESS_COMMANDS.has(name);
}
