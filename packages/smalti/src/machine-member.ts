import type { CallOptions, ReadOptions } from '@smalti/collections';
import { SmaltiError, type StateMachine } from '@smalti/core';
import {
  type CallsOf,
  callsOf,
  type MachineCommand,
  type MachineDefinition,
  type MachineQuery,
} from '@smalti/machine';
import type { GroupOf } from '@smalti/node';
import { guardedGroup } from '@smalti/node/internal';
import type { Member } from '@smalti/node/internal/types';
import { checkShapes, inMilliseconds } from './option-shapes.ts';
import type { LeaveOptions, SmaltiServers } from './smalti.ts';

export const COMMAND_OPTIONS = { signal: true, timeoutMs: true } as const;
export const QUERY_OPTIONS = { ...COMMAND_OPTIONS, consistency: true } as const;

/** This process's membership in a group that runs a custom state machine. */
export class MachineMember<Command, Query, Result> implements AsyncDisposable {
  /** The Raft group: members, status, events and checkpoints. */
  readonly group: GroupOf<StateMachine<Command, Query, Result>>;
  /** The addresses at which this process serves clients. */
  readonly servers: SmaltiServers;
  /**
   * Resolves with the reason if this process can no longer take part, for example after a disk failure or its
   * removal from the group.
   */
  readonly failed: Promise<SmaltiError>;
  readonly #member: Member<StateMachine<Command, Query, Result>>;

  /** `openSmalti` creates it. */
  constructor(member: Member<StateMachine<Command, Query, Result>>) {
    this.group = guardedGroup(member.group, member.gateway);
    this.servers = { redis: null, http: member.node.http || null };
    this.failed = Promise.race([member.failed, member.removed]);
    this.#member = member;
  }

  /**
   * Applies a command exactly once, and resolves with its result. Calls take effect in call order, and in a
   * burst each call waits until the group has capacity for it.
   * @throws SmaltiError `REJECTED` if the state machine rejects the command. For any error, `outcome` says
   * whether the command was applied.
   */
  async execute(command: Command, options: CallOptions = {}): Promise<Result> {
    checkOptions(options, COMMAND_OPTIONS);
    const send = () => this.#member.calls.execute(command, inMilliseconds(options));
    return (await this.#sendTraced('command', command, send)).result;
  }

  /** Runs a query on this process's state. By default the read is linearizable. */
  async query(query: Query, options: ReadOptions = {}): Promise<Result> {
    checkOptions(options, QUERY_OPTIONS);
    const { consistency = 'strong', ...rest } = inMilliseconds(options);
    const send = () => this.#member.calls.query(query, consistency, rest);
    return (await this.#sendTraced('query', query, send)).result;
  }

  /**
   * Waits for the commands in flight, transfers leadership if this process leads, and closes all ports and
   * files. The process stays a member unless it is `ephemeral`, and acknowledged commands are kept.
   */
  close(): Promise<void> {
    return this.#member.close();
  }

  /**
   * Leaves the group for good, and closes. If this process is a voter, a caught-up learner is first promoted
   * in its place. If there is no such learner, the voter waits for one. It does not wait if the group already
   * has more voters than its target, the `voters` setting. To rejoin, the process needs an empty directory.
   *
   * @throws SmaltiError `TIMEOUT` if no replacement was ready in time. The process then stays a member, and
   * stays open.
   */
  async leave(options: Omit<LeaveOptions, 'drainMs'> = {}): Promise<void> {
    checkShapes('leave', options, { timeoutMs: true, force: true, signal: true });
    await this.#member.leave(options);
    await this.close();
  }

  /** Calls {@link close} at the end of an `await using` block. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** Returns the name of a call's tracing span. */
  protected spanName(kind: 'command' | 'query', _call: Command | Query): string {
    return kind;
  }

  #sendTraced(
    kind: 'command' | 'query',
    call: Command | Query,
    send: () => ReturnType<Member<StateMachine<Command, Query, Result>>['calls']['execute']>,
  ): ReturnType<typeof send> {
    const { tracer } = this.#member;
    return tracer === null ? send() : tracer.ofProgram(this.spanName(kind, call), send);
  }
}

/**
 * A member whose state machine comes from `defineMachine`. It has one typed function for each command and
 * query.
 */
export class DefinedMember<Commands, Queries> extends MachineMember<MachineCommand, MachineQuery, unknown> {
  /** Each function validates its input, and then behaves like {@link execute}. */
  readonly commands: CallsOf<Commands, CallOptions>;
  /** Each function validates its input, and then behaves like {@link query}. */
  readonly queries: CallsOf<Queries, ReadOptions>;

  /** `openSmalti` creates it. */
  constructor(
    member: Member<StateMachine<MachineCommand, MachineQuery, unknown>>,
    machine: MachineDefinition<Commands, Queries>,
  ) {
    super(member);
    this.commands = callsOf<Commands, CallOptions>(machine.commandNames, (name, input, options) =>
      this.execute(machine.command(name, input), options),
    );
    this.queries = callsOf<Queries, ReadOptions>(machine.queryNames, (name, input, options) =>
      this.query(machine.query(name, input), options),
    );
  }

  protected override spanName(_: string, { name }: MachineQuery): string {
    return name;
  }
}

/** Without this check, a second input such as `deposit('ada', 5)` would be dropped silently. */
export function checkOptions(options: CallOptions, known: Readonly<Record<string, true>>): void {
  const isObject = typeof options === 'object' && options !== null;
  const unknown = isObject
    ? Object.keys(options).find((name) => !Object.hasOwn(known, name))
    : String(options);
  if (unknown !== undefined) {
    const text = `invalid call option ${unknown}: a call takes one input, and then an object with ${Object.keys(known).join(', ')}`;
    throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
  }
  checkShapes('a call', options, known);
}
