import type { CallOptions, ReadOptions } from '@smalti/collections';
import { type Cursor, RejectCommand, SmaltiError, toGroupId, toNetworkId } from '@smalti/core';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import {
  checkMachineDescriptor,
  checkOptions,
  diagnosticsOf,
  loneHost,
  prepareAlone,
  type RoundReview,
  type ServiceHooks,
  ServiceReason,
  serviceOf,
  splitDetails,
} from '@smalti/core-internal';
import type {
  CallsOf,
  DefinedMachine,
  MachineCommand,
  MachineQuery,
  ServiceDefinition,
} from '@smalti/machine';
import type { CallerOptions, TaskControls } from '@smalti/machine/internal';
import type { MemberOptions } from '@smalti/node/internal/types';
import { nodePlatform, toLogger } from '@smalti/platform-node';
import { SimRandom, Simulation } from '@smalti/simulator';
import { COMMAND_OPTIONS, QUERY_OPTIONS } from '../machine-member.ts';
import { callsWithCaller, isServiceDefinition } from '../service-member.ts';
import { invalidOption } from './test-cluster.ts';
import { testWatchdog } from './test-machine.ts';

/**
 * The options of {@link testService}. By default, warnings and the stacks of exceptions go to the console.
 */
export interface TestServiceOptions extends Pick<MemberOptions, 'logger'> {
  /** Determines the `random` of a handler's context. Default 1. */
  readonly seed?: number | string;
  /** The first value of {@link TestService.now}. Default: `Date.now()`. */
  readonly now?: number | Date;
}

const GROUP = { group: toGroupId('00'.repeat(32)), network: toNetworkId('test') };
/** The monotonic clock moves this far after an endless call, which would otherwise bar the next calls. */
const GAP_MS = 60_000;

/**
 * Runs the handlers of a service on an empty state at its newest version, without a cluster. Calls have the
 * results, errors and default limits that they have on a member. Scheduled tasks run only during `advance`,
 * and nothing needs closing.
 *
 * @throws SmaltiError `BAD_OPTION` if `service` is not a result of `defineService`, or an option is invalid.
 * @example
 * ```ts
 * import { defineService, mapOf } from 'smalti';
 * import { testService } from 'smalti/testing';
 *
 * const shop = defineService({
 *   name: 'example.com/shop',
 *   state: { stock: mapOf<number>() },
 *   commands: { restock: ({ stock }, item: string) => stock.update(item, (count = 0) => count + 1) },
 *   queries: { count: ({ stock }, item: string) => stock.get(item) ?? 0 },
 * });
 *
 * const { commands, queries } = testService(shop);
 * await commands.restock('tea');
 * console.log(await queries.count('tea')); // 1
 * ```
 */
export function testService<Commands, Queries>(
  service: ServiceDefinition<Commands, Queries>,
  options: TestServiceOptions = {},
): TestService<Commands, Queries> {
  if (!isServiceDefinition(service as unknown))
    throw new SmaltiError(
      'BAD_OPTION',
      'testService needs the result of defineService: test other state machines with testCluster',
    );
  checkOptions('testService', options, { seed: true, now: true, logger: true });
  return new TestService(service, options);
}

/** A test service is one replica, which runs each call at once. */
export class TestService<Commands, Queries> {
  /** Each function runs its command, and resolves with the result of the handler. */
  readonly commands: CallsOf<Commands, CallOptions & CallerOptions>;
  /** Each function runs its query, and resolves with the result of the handler. */
  readonly queries: CallsOf<Queries, ReadOptions & CallerOptions>;
  /** Lists, retries, cancels and runs the scheduled tasks, and puts them on hold. */
  readonly scheduled: TaskControls;
  /**
   * Commands receive this value as `time`, in milliseconds since 1970. It changes only when the test sets or
   * advances it.
   */
  now: number;
  readonly #machine: DefinedMachine;
  readonly #hooks: ServiceHooks;
  readonly #simulation: Simulation;
  readonly #group = {
    execute: async (call: unknown) => ({ result: await this.#execute(call as MachineCommand) }),
    query: async (call: MachineQuery) => ({ result: await this.#query(call) }),
    close() {},
  };
  #index = 0;
  #gapsMs = 0;
  #lastAdvance = Promise.resolve();
  /** A handler's promises need a turn of the real event loop. */
  readonly #realScheduler = nodePlatform().scheduler;
  /** Later calls wait while the promises of a command may yet fail it. */
  #openCommand: Promise<void> | null = null;

  /** `testService` creates it. */
  constructor(
    service: ServiceDefinition<Commands, Queries>,
    { seed = 1, now = Date.now(), logger = { warn: console.warn, error: console.error } }: TestServiceOptions,
  ) {
    if (typeof now === 'string' || !(Number(now) >= 0))
      throw invalidOption('now', now, 'a Date, or milliseconds since 1970');
    this.now = Number(now);
    this.#simulation = new Simulation({ seed, wallStart: this.now });
    this.#machine = service();
    checkMachineDescriptor(this.#machine.descriptor);
    this.#hooks = serviceOf(this.#machine) as ServiceHooks;
    const { ports } = this.#simulation.node('service');
    const secrets = new SimRandom(seed);
    const realClock = nodePlatform().clock;
    const hostLogger = toLogger(logger);
    diagnosticsOf(this.#machine)?.warnTo(hostLogger);
    this.#hooks.attach(
      loneHost({
        ...ports,
        scheduler: {
          endOfTurn: (work) => ports.scheduler.endOfTurn(work),
          nextTurn: (work) => this.#realScheduler.nextTurn(work),
        },
        clock: {
          ...ports.clock,
          now: () => ports.clock.now() + this.#gapsMs,
          // An action may await real I/O, so its timeout needs real time.
          setTimer: (ms, fire) => realClock.setTimer(ms, fire),
        },
        // Ids and the secret of cursors have their own generator, so they do not shift the numbers of a seed.
        random: { next: () => ports.random.next(), bytes: (length) => secrets.bytes(length) },
        logger: hostLogger,
        watchdog: testWatchdog(),
        version: () => this.#machine.version,
        applied: () => ({ index: this.#index, term: 1 }) as Cursor,
      }),
    );
    this.commands = callsWithCaller<Commands, CallOptions>(
      service.commandNames,
      COMMAND_OPTIONS,
      async (name, input, { caller }) => this.#execute(service.command(name, input, { caller })),
    );
    this.queries = callsWithCaller<Queries, ReadOptions>(
      service.queryNames,
      QUERY_OPTIONS,
      (name, input, { caller }) => this.#query(service.query(name, input, { caller })),
    );
    this.scheduled = service.scheduled(this.#group);
  }

  /**
   * Moves {@link now} forward, and runs each task at its due time. It awaits every attempt of an action for
   * up to the action's `timeoutMs` of real time, during which `now` stands still. Overlapping calls of
   * `advance` run one after another, so `now` moves by the sum of their `ms`.
   */
  async advance(ms: number): Promise<void> {
    if (!Number.isFinite(ms) || ms < 0) throw invalidOption('ms', ms, 'a number of milliseconds, at least 0');
    this.#lastAdvance = this.#lastAdvance.then(() => this.#advance(ms));
    await this.#lastAdvance;
  }

  async #advance(ms: number): Promise<void> {
    const end = this.now + ms;
    for (let at = this.now; at <= end; at = await this.#runDueTasks()) this.now = at;
    this.now = end;
  }

  /** Resolves with the time of the next task. */
  #runDueTasks(): Promise<number> {
    const controller = new AbortController();
    return new Promise<number>((onIdle) =>
      this.#hooks.lead({
        execute: this.#group.execute,
        openHandle: () => this.#group,
        signal: controller.signal,
        time: () => this.now,
        onIdle,
      }),
    ).finally(() => controller.abort());
  }

  async #execute(call: MachineCommand): Promise<unknown> {
    while (this.#openCommand !== null) await this.#openCommand;
    const { commands, results, version } = this.#machine;
    const context = {
      ...GROUP,
      at: { index: ++this.#index, term: 1 } as Cursor,
      time: this.now,
      version,
      activation: NEWEST_ACTIVATION,
    };
    let review: RoundReview | undefined;
    let prepared = prepareAlone(this.#hooks, commands.encode(call), context, (given) => {
      review = given;
    });
    if (review !== undefined) {
      this.#openCommand = new Promise((resolve) => this.#realScheduler.nextTurn(resolve));
      await this.#openCommand;
      this.#openCommand = null;
      [prepared = prepared] = review();
    }
    try {
      return results.decode(results.encode(this.#machine.apply(commands.decode(prepared), context)));
    } catch (cause) {
      if (!(cause instanceof RejectCommand)) throw cause;
      if (cause.reason === ServiceReason.timeLimit) this.#gapsMs += GAP_MS;
      const facts = splitDetails(cause);
      throw new SmaltiError('REJECTED', facts.cause.message, { outcome: 'not-applied', ...facts });
    }
  }

  async #query(call: MachineQuery): Promise<unknown> {
    while (this.#openCommand !== null) await this.#openCommand;
    return await new Promise((resolve, reject) => {
      let isAnswered = false;
      this.#hooks.ask(call, (outcome) => {
        isAnswered = true;
        if ('bytes' in outcome) return resolve(outcome.decode());
        if ((outcome.error as SmaltiError).code === 'TIMEOUT') this.#gapsMs += GAP_MS;
        reject(outcome.error);
      });
      while (!isAnswered && this.#simulation.step());
    });
  }
}
