import type { CallOptions, ReadOptions } from '@smalti/collections';
import { badOption, readOptions } from '@smalti/collections/internal/backend';
import type { StateMachine } from '@smalti/core';
import { type ServiceHooks, serviceOf } from '@smalti/core-internal';
import {
  type CallsOf,
  callsOf,
  isMachineDefinition,
  type MachineCommand,
  type MachineQuery,
  type ServiceDefinition,
} from '@smalti/machine';
import type { CallerOptions, LiveQueriesOf, TaskControls } from '@smalti/machine/internal';
import type { Member } from '@smalti/node/internal/types';
import { liveQuery } from './live-query.ts';
import { COMMAND_OPTIONS, checkOptions, DefinedMember, QUERY_OPTIONS } from './machine-member.ts';

type LiveOptions = Pick<CallOptions, 'signal'> & CallerOptions;

/**
 * A member that runs a service from `defineService`. Members are trusted: they may name a `caller`, and call
 * internal commands.
 */
export class ServiceMember<Commands, Queries> extends DefinedMember<Commands, Queries> {
  /**
   * Each function behaves like {@link execute}. Invalid input, an exception or an exceeded limit gives
   * `REJECTED`, with a `cause.reason`.
   */
  override readonly commands: CallsOf<Commands, CallOptions & CallerOptions>;
  /**
   * Each function yields the result of its query, and then the newest result after each change, until the
   * signal aborts or this member closes.
   */
  readonly live: LiveQueriesOf<Queries, LiveOptions>;
  /** Each function behaves like {@link query}. */
  override readonly queries: CallsOf<Queries, ReadOptions & CallerOptions>;
  /** Lists, retries, cancels and runs the scheduled tasks, and puts them on hold. */
  readonly scheduled: TaskControls;
  readonly #drainActions: (timeoutMs?: number) => unknown;
  readonly #hooks: ServiceHooks;
  readonly #service: ServiceDefinition<Commands, Queries>;

  /** `openSmalti` creates it. */
  constructor(
    member: Member<StateMachine<MachineCommand, MachineQuery, unknown>>,
    service: ServiceDefinition<Commands, Queries>,
  ) {
    super(member, service);
    this.#service = service;
    this.#hooks = serviceOf(member.machine) as ServiceHooks;
    this.#drainActions = (timeoutMs) => member.group.drainActions(timeoutMs);
    this.scheduled = service.scheduled({
      execute: async (command) => ({ result: await this.execute(command) }),
      query: async (query) => ({ result: await this.query(query) }),
    });
    this.commands = callsWithCaller<Commands, CallOptions>(
      service.commandNames,
      COMMAND_OPTIONS,
      (name, input, { caller, ...options }) =>
        this.execute(this.#service.command(name, input, { caller }), options),
    );
    const live = service.queryNames.map((name) => [
      name,
      (input: never, options: LiveOptions = {}) => {
        checkOptions(options, { signal: true, caller: true });
        return liveQuery(member, service.query(name, input, options), options.signal);
      },
    ]);
    this.live = Object.freeze(Object.fromEntries(live));
    this.queries = callsWithCaller<Queries, ReadOptions>(
      service.queryNames,
      QUERY_OPTIONS,
      (name, input, { caller, ...options }) =>
        this.query(this.#service.query(name, input, { caller }), options),
    );
  }

  /**
   * [Drops an index](docs/services/indexes.md#remove-an-index) that the leader's code no longer declares.
   * Resolves with false if there is nothing to drop, so a program may repeat the call.
   *
   * @param fields the fields of the former declaration, with their directions.
   * @throws SmaltiError `REJECTED` with the reason `declared` while the leader's code declares it, as during
   * a rolling deploy.
   */
  async dropIndex(
    map: string,
    fields: readonly string[],
    options: CallOptions & {
      /** If true, the index stays, and only stops refusing duplicates. Default: false. */
      readonly unique?: boolean | undefined;
    } = {},
  ): Promise<boolean> {
    const { unique = false, ...call } = readOptions('dropIndex', options, {
      signal: true,
      timeoutMs: true,
      unique: true,
    });
    if (typeof unique !== 'boolean') throw badOption('dropIndex', 'unique', unique, 'a boolean');
    const group = {
      execute: async (command: unknown) => ({ result: await this.execute(command as MachineCommand, call) }),
    };
    // A service that logs no writes yet has no indexes, and cannot log the call.
    return (
      this.#hooks.logsWrites && (await this.#hooks.dropIndex(group, { map, fields, isUniqueOnly: unique }))
    );
  }

  /**
   * Starts no further action, waits for the running ones, and then closes like {@link MachineMember.close}.
   */
  override close(options: {
    /** Limits the wait for actions, in milliseconds. Default: the option `actionDrainTimeoutMs`, or 4,000. */
    readonly timeoutMs?: number | undefined;
  }): Promise<void>;
  /** Closes with the default wait for actions. */
  override close(): Promise<void>;
  override async close(options?: Partial<Record<'timeoutMs', number | undefined>>): Promise<void> {
    // Unknown options pass, because a bound `close` may serve as a listener.
    this.#drainActions(options?.timeoutMs);
    await super.close();
  }
}

export function isServiceDefinition(machine: unknown): machine is ServiceDefinition {
  return isMachineDefinition(machine) && 'logWritesSince' in machine;
}

/** Returns one async function for each name, which accepts `caller` and the `known` options. */
export function callsWithCaller<Declarations, Options extends CallOptions>(
  names: readonly (keyof Declarations & string)[],
  known: Readonly<Record<string, true>>,
  send: (
    name: keyof Declarations & string,
    input: never,
    options: Options & CallerOptions,
  ) => Promise<unknown>,
): CallsOf<Declarations, Options & CallerOptions> {
  const accepted = { ...known, caller: true } as const;
  return callsOf<Declarations, Options & CallerOptions>(names, (name, input, options) => {
    if (options !== undefined) checkOptions(options, accepted);
    return send(name, input, options ?? ({} as Options));
  });
}
