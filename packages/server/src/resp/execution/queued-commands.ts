import { invariant } from '@smalti/core';
import type { KvCommand, KvResult } from '@smalti/keyspace';
import { type KvStep, needsMemory, OUT_OF_MEMORY } from '@smalti/keyspace/internal';
import type { Call, Render, RespCommand } from '../context/command.ts';
import type { ConnectionState } from '../context/connection-state.ts';
import type { QueuedCommand } from '../context/transaction.ts';
import { failure, isFailure, zeroCopyArray } from '../protocol/reply.ts';
import { endsWhenRefused } from './refusals.ts';
import { readOnLeader } from './script-calls.ts';
import { isUnsupportedSubcommand } from './unsupported.ts';
import { defaultRenderer } from './writes.ts';

/** The errors of a subcommand that Redis reports when it is queued. */
const SUBCOMMAND_ERROR_PATTERN = /^-ERR (?:unknown subcommand '|wrong number of arguments for '\w+\|)/;
const DRY_RUN = { isDryRun: true } as const;

/** A queued command that waits for the transaction to be applied. */
interface Answer {
  /** Returns the reply, or null if it passes the reply to `later`. */
  answer(results: readonly KvResult[], later: (reply: string) => void): string | null;
}

/** The queued commands of a transaction, as steps for the log. */
export interface PreparedTransaction {
  readonly steps: readonly KvStep[];
  /**
   * True if later requests must wait for the reply to `EXEC`, because a command may change the connection or
   * the server.
   */
  readonly holdsBack: boolean;
  /**
   * Runs the commands that are not steps, once the steps are applied. Returns the reply to `EXEC`, or null if
   * it is given later.
   */
  finish(results: readonly KvResult[]): string | null;
}

/** Returns the error for a command that cannot be queued, which aborts the transaction; otherwise null. */
export function refuseQueueing(call: Call, command: RespCommand): string | null {
  const { name, inTransaction } = command;
  if (inTransaction === 'never') return failure(`ERR Command not allowed inside a transaction: '${name}'`);
  if (inTransaction === 'script') return null;
  // A refusal must stop later commands from being queued. While the transaction is open, these commands
  // change nothing.
  const checked = endsWhenRefused(call.words, true) ? command.run(call) : null;
  if (checked !== null && isFailure(checked)) return checked;
  const { gateway } = call.connection.server;
  // `EXEC` waits for the memory that a checkpoint keeps.
  const isShort = command.flags.includes('write') && gateway.isFull && !gateway.hasRetainedMemory;
  if (!isShort && !command.hasSubcommands) return null;
  const steps: KvStep[] = [];
  const reply = command.run(Object.assign(new StepCall(call.connection, call.words, steps), DRY_RUN));
  // Redis runs a transaction that has one of its own subcommands, so such a command fails alone, at `EXEC`.
  if (reply !== null && SUBCOMMAND_ERROR_PATTERN.test(reply))
    return isUnsupportedSubcommand(call.words) ? null : reply;
  const [step] = steps;
  if (!isShort || !(step === undefined ? command.flags.includes('denyoom') : needsMemory(step as KvCommand)))
    return null;
  gateway.count({ refused: 'memory' });
  return failure(OUT_OF_MEMORY.message);
}

/**
 * Converts the queued commands. Nothing takes effect yet, because a watched key or a limit may still abort
 * the transaction.
 */
export function prepareQueued(
  call: Call,
  queued: readonly QueuedCommand[],
  table: ReadonlyMap<string, RespCommand>,
): PreparedTransaction {
  const { connection } = call;
  const steps: KvStep[] = [];
  const { db, protocol, name } = connection;
  let holdsBack = false;
  const answers = queued.map(({ name, words }) => {
    const command = table.get(name);
    invariant(command !== undefined, 'a queued command must be in the table');
    holdsBack ||= runsAfterCommit(command, words);
    return prepareCommand(connection, command, words, steps);
  });
  Object.assign(connection, { db, protocol, name });
  return { steps, holdsBack, finish: (results) => collectReplies(call, answers, results, []) };
}

/** Adds the replies that `replies` still lacks, in order. Returns null if one has to be waited for. */
function collectReplies(
  call: Call,
  answers: readonly Answer[],
  results: readonly KvResult[],
  replies: string[],
): string | null {
  let isWaiting = false;
  const later = (reply: string): void => {
    replies.push(reply);
    const whole = isWaiting ? collectReplies(call, answers, results, replies) : null;
    if (whole !== null) call.reply(whole);
  };
  for (let at = replies.length; at < answers.length; at++) {
    const reply = answers[at]?.answer(results, later) ?? null;
    if (reply !== null) replies.push(reply);
    isWaiting = replies.length === at;
    if (isWaiting) return null;
  }
  return zeroCopyArray(replies);
}

function runsAfterCommit({ inTransaction, isStep }: RespCommand, words: readonly string[]): boolean {
  return (inTransaction === 'after' || inTransaction === 'twice') && isStep?.(words) !== true;
}

/** Adds a queued command to `steps` if it needs the state machine. */
function prepareCommand(
  connection: ConnectionState,
  command: RespCommand,
  words: readonly string[],
  steps: KvStep[],
): Answer {
  if (runsAfterCommit(command, words) && command.inTransaction === 'after')
    return runLater(connection, command, words);
  const call = new StepCall(connection, words, steps);
  const reply = command.inTransaction === 'script' ? readOnLeader(call) : command.run(call);
  if (command.inTransaction === 'twice') return { answer: () => command.run(call) };
  return reply === null ? call : { answer: () => reply };
}

function runLater(connection: ConnectionState, command: RespCommand, words: readonly string[]): Answer {
  return {
    answer: (results, later) =>
      command.run({
        words,
        connection,
        followsEntry: results.length > 0,
        weigh() {},
        hold() {},
        hangUp: () => connection.link.kill(true),
        reply(reply) {
          invariant(typeof reply === 'string', 'a command that is not a step does not stream its reply');
          later(reply);
        },
      }),
  };
}

/**
 * Collects the step of a queued command. It is a class because a transaction can have 100,000 of them, and
 * closures take far more memory.
 */
class StepCall implements Call, Answer {
  readonly connection: ConnectionState;
  readonly words: readonly string[];
  readonly #steps: KvStep[];
  #stepIndex = 0;
  #render: Render | null = null;

  constructor(connection: ConnectionState, words: readonly string[], steps: KvStep[]) {
    this.connection = connection;
    this.words = words;
    this.#steps = steps;
  }

  collect(step: KvStep, render: Render): void {
    this.#stepIndex = this.#steps.push(step) - 1;
    this.#render = render;
  }

  answer(results: readonly KvResult[]): string {
    const result = results[this.#stepIndex];
    invariant(
      result !== undefined && this.#render !== null,
      'a transaction must have a result for each step',
    );
    return this.#render(result, defaultRenderer(this), results[this.#stepIndex - 1]) ?? '';
  }

  // These methods can be no-ops, because `EXEC` sends all replies together.
  weigh(): void {}
  hold(): void {}
  reply(): void {}
  hangUp(): void {}
}
