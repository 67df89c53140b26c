/**
 * Declares the simulated service. Its handlers report each run to an observer, which real handlers must not
 * do.
 */
import { anyInput } from '@smalti/config/any-input';
import {
  type CommandContext,
  defineMachine,
  defineService,
  type MachineMap,
  mapOf,
  type ReadonlyMachineMap,
  type ServiceActionContext,
  type ServiceContext,
} from '@smalti/machine';
import { SimRandom } from '@smalti/simulator';
import { type CardCode, declareCards } from './indexes/cards.ts';
import { declareMails, type SendMail } from './mails/declaration.ts';
import type { LimitedCall } from './watchdog.ts';

const NAME = 'smalti.test/service';
const STATE = { records: mapOf<string>(), recent: mapOf<string>(), probes: mapOf<unknown>() };
/** The records are padded to this length, so that they fill several chunks. */
const RECORD_LENGTH = 120;
const OVERSIZED_TEXT = 'x'.repeat(4 * 1024 * 1024);
/** Tasks share few keys, so that they replace and cancel each other. */
const TASK_KEY_COUNT = 8;
/** The handlers' exceptions contain this text, which no ticket holder may see. */
export const EXCEPTION_TEXT = 'a deliberate failure';
export const RECORD_KEYS = Array.from({ length: 128 }, (_, i) => `${i}`.padStart(3, '0'));
export const INITIAL_RECORDS = RECORD_KEYS.filter((_, i) => i % 4 !== 0).map((key): [string, string] => [
  key,
  `initial ${key}`.padEnd(RECORD_LENGTH),
]);

export type MapName = 'records' | 'recent';
type State = Readonly<Record<MapName, MachineMap<string>>> & { readonly probes: MachineMap<unknown> };
type ReadonlyState = Readonly<Record<keyof State, ReadonlyMachineMap<unknown>>>;

/** A query selects one key, a range of keys, or with neither the size of the map. */
export interface Selection {
  readonly map: MapName;
  readonly key?: string;
  readonly range?: { readonly from: string; readonly to: string };
}

/** A task has this input. `origin` is the value of the run that has scheduled it. */
export interface TaskInput {
  readonly key: string;
  readonly origin: string;
}

/** The command `deliver`, which the action calls, returns these facts. */
export interface Delivery {
  readonly call: number;
  readonly caller: string | null;
  readonly index: number;
}

export type Step =
  | {
      readonly op: 'read' | 'write';
      readonly map: MapName;
      readonly key: string;
      readonly value: string | undefined;
    }
  | { readonly op: 'clear'; readonly map: MapName }
  | {
      readonly op: 'schedule';
      readonly key: string;
      readonly name: 'expire' | 'notify';
      readonly dueAt: number;
    }
  | { readonly op: 'cancel'; readonly key: string };

/** Records one run of a handler, which may never be committed. */
export interface Run extends Pick<ServiceContext, 'at' | 'time' | 'caller'> {
  /** The number of the call, or the input of the task. */
  readonly input: number | TaskInput;
  /** The run writes and returns this random text. */
  readonly value: string;
  readonly steps: Step[];
  /** The reason with which the call must be rejected, or null. */
  reason: string | null;
}

export type NotifyContext = ServiceActionContext<{ deliver: unknown }, { delivered: unknown }>;

export interface HandlerObserver {
  onRun(run: Run): void;
  /** Receives each replica's run of a call that was logged before the switch. */
  onReplicatedRun(run: Run): void;
  /** Returns true if this run of a command must exceed its time limit. */
  isSlow(call: LimitedCall): boolean;
  /** Uses up the time of the running handler. Returns true if the call has had an overrun before. */
  overrun(call: LimitedCall): boolean;
  /**
   * Blocks the process for this part of the time limit, by default for the current cost of the workload's
   * commands.
   */
  spend(cost?: number): void;
  /** Does the work of the action `notify`. */
  notify(task: TaskInput, context: NotifyContext): Promise<void>;
}

/** Each start of a node draws its code. */
export interface Code {
  /**
   * Each edition writes other values. The first lacks `sweep` and the repetition. The others catch failed
   * reads, and differ in the period.
   */
  readonly edition: number;
  readonly version: number;
  readonly cards?: CardCode | undefined;
  readonly sendMail?: SendMail | undefined;
}

/**
 * A handler can end in these ways after its writes. Each has the reason that its caller must get, and a
 * probability.
 */
const FAILURES: readonly [string, number, (context: ServiceContext) => unknown][] = [
  ['REFUSED', 0.08, ({ reject }) => reject('REFUSED')],
  ['CAUGHT', 0.04, ({ reject }) => orFallback(() => reject('CAUGHT'))],
  [
    'exception',
    0.08,
    () => {
      throw new TypeError(EXCEPTION_TEXT);
    },
  ],
  ['too-large', 0.004, () => OVERSIZED_TEXT],
];

const callNumber = {
  '~standard': {
    version: 1 as const,
    vendor: 'simulation',
    validate: (value: unknown) =>
      typeof value === 'number' ? { value } : { issues: [{ message: 'expected the number of a call' }] },
  },
};

/** This handler is never edited, because a log can hold its calls from before the switch. */
function fill({ records, probes }: State): void {
  if (probes.has('filled')) return;
  probes.set('filled', true);
  for (const [key, value] of INITIAL_RECORDS) records.set(key, value);
}

function probe({ probes }: State, [key, value]: [string, unknown], { at }: CommandContext) {
  probes.set(key, value);
  return { at: at.index };
}

function listProbes({ probes }: ReadonlyState, prefix: string): unknown[] {
  return Array.from(probes.scan({ prefix }), ([, value]) => value);
}

function select(state: ReadonlyState, { map, key, range }: Selection): string {
  if (key !== undefined) return `${state[map].get(key) ?? ''}`;
  return range === undefined ? `${state[map].size}` : [...state[map].scan(range)].join();
}

/**
 * The query `select` reads its caller for about half of its results. So equal live queries may share a run in
 * one state, and must not in the next.
 */
function isPersonal(text: string): boolean {
  return new SimRandom(text).chance(0.5);
}

/**
 * Implements `change` before the switch. Every replica runs it, so it is deterministic, never throws, and is
 * never edited.
 */
function changeOnReplica(
  state: State,
  input: number,
  context: CommandContext,
  observer?: HandlerObserver,
): string {
  const [{ at, time }, random] = [context, new SimRandom(`call ${input}`)];
  const [value, reason] = [`entry ${at.index} ran call ${input}`, random.chance(0.1) ? 'REFUSED' : null];
  const run: Run = { at, time, caller: null, input, value, steps: [], reason };
  observer?.onReplicatedRun(run);
  changeMaps(state, run, () => random.next(), false);
  return reason === null ? value : context.reject(reason);
}

/** Some groups start with this machine, and then switch to the service. */
export function createPredecessor(observer?: HandlerObserver) {
  const run = (state: State, input: unknown, context: CommandContext) =>
    changeOnReplica(state, input as number, context, observer);
  return defineMachine({
    name: NAME,
    state: STATE,
    commands: {
      fill,
      probe: { schema: anyInput<[string, unknown]>(), run: probe },
      change: { schema: callNumber, run },
    },
    queries: {
      select: {
        schema: anyInput<Selection>(),
        run: (state, selection: Selection) => ({ text: select(state, selection) }),
      },
      probes: { schema: anyInput<string>(), run: listProbes },
    },
  });
}

export function createService({ edition, version, cards, sendMail }: Code, observer?: HandlerObserver) {
  const guarded = <T>(read: () => T) => (edition > 1 ? orFallback(read) : read());
  const handler = (name: string) => (state: State, input: unknown, context: ServiceContext) => {
    if (context.version < version) return changeOnReplica(state, input as number, context, observer);
    const { at, time, caller, random } = context;
    const value = `edition ${edition} drew ${random()}`;
    const run: Run = { at, time, caller, input: input as Run['input'], value, steps: [], reason: null };
    observer?.onRun(run);
    if (name === 'sweep') {
      state.recent.clear();
      run.steps.push({ op: 'clear', map: 'recent' });
    }
    changeMaps(state, run, random, edition > 1);
    changeTasks(run, context);
    const call = { name, caller, id: typeof run.input === 'number' ? run.input : run.input.origin };
    if (observer?.isSlow(call)) {
      // No entry has the second reason, because a first overrun must never be logged.
      run.reason = observer.overrun(call) ? 'time-limit' : 'its first overrun';
      return guarded(() => state.recent.get('last'));
    }
    observer?.spend();
    const failure = FAILURES.find(([, probability]) => random() < probability);
    // The result of a scheduled command is dropped, so it cannot be too large.
    if (failure === undefined || (failure[0] === 'too-large' && typeof input !== 'number')) return value;
    run.reason = failure[0];
    return failure[2](context);
  };
  const added = { sweep: { schema: anyInput<unknown>(), run: handler('sweep') } };
  const ofCards = declareCards(cards);
  const ofMails = declareMails(sendMail);
  return defineService({
    name: NAME,
    version,
    logWritesSince: version,
    state: { ...STATE, ...ofCards.state },
    commands: {
      ...ofCards.commands,
      ...ofMails.commands,
      fill,
      change: { schema: callNumber, run: handler('change') },
      expire: { internal: true, run: handler('expire') },
      ...((edition > 1 ? added : {}) as typeof added),
      tick: {
        internal: true,
        run: (_state: State, _input: undefined, { random, reject }: ServiceContext) =>
          random() < 0.7 || reject('REFUSED'),
      },
      deliver: {
        internal: true,
        run({ probes }: State, call: number, { at, caller }: ServiceContext): Delivery {
          probes.set('delivered', at.index);
          return { call, caller, index: at.index };
        },
      },
      probe: { schema: anyInput<[string, unknown]>(), run: probe },
      work: {
        schema: anyInput<number>(),
        run(_state: State, cost: number, { at }: ServiceContext): number {
          observer?.spend(cost);
          return at.index;
        },
      },
      /**
       * This handler differs from `work` only in its name, by which the leader tells quick calls from slow
       * ones.
       */
      chore: { schema: anyInput<number>(), run: (_state: State, cost: number) => observer?.spend(cost) },
      ping: (_state: State, _input: undefined, { at }: ServiceContext): number => at.index,
      inflate: {
        schema: anyInput<[string, number]>(),
        run: ({ probes }: State, [key, length]: [string, number]) => void probes.set(key, 'v'.repeat(length)),
      },
    },
    queries: {
      ...ofCards.queries,
      select: {
        schema: anyInput<Selection>(),
        run(state, selection, context) {
          const text = guarded(() => select(state, selection));
          return { caller: isPersonal(text) ? context.caller : undefined, text };
        },
      },
      delivered: ({ probes }) => probes.get('delivered'),
      probes: { schema: anyInput<string>(), run: listProbes },
      work: { schema: anyInput<number>(), run: (_state, cost) => observer?.spend(cost) },
      ping: (_state, _input: undefined) => 0,
      endless: {
        schema: anyInput<number>(),
        run({ recent }, id, { caller }) {
          observer?.overrun({ name: 'endless', caller, id });
          return guarded(() => recent.get('last'));
        },
      },
    },
    repeat:
      edition === 1
        ? {}
        : { tick: edition === 2 ? '*/10 * * * * *' : { schedule: '@every 7s', graceMs: 1_000 } },
    actions: {
      ...ofMails.actions,
      notify: {
        maxAttempts: 3,
        timeoutMs: 2_000,
        run: async (task: TaskInput, context: NotifyContext) => observer?.notify(task, context),
      },
    },
  });
}

export type Service = ReturnType<typeof createService>;

/** Every run replaces the key `last`, and so reads a write of the run before it. */
function changeMaps(state: State, { steps, value }: Run, random: () => number, catches: boolean): void {
  const replace = (map: MapName, key: string, next: string | undefined): void => {
    const read = () => state[map].get(key);
    steps.push({ op: 'read', map, key, value: catches ? orFallback(read) : read() });
    if (next === undefined) state[map].delete(key);
    else state[map].set(key, next);
    steps.push({ op: 'write', map, key, value: next });
  };
  const key = RECORD_KEYS[Math.floor(random() * RECORD_KEYS.length)] as string;
  replace('records', key, random() < 0.25 ? undefined : value.padEnd(RECORD_LENGTH));
  replace('recent', key, value);
  replace('recent', 'last', value);
}

function changeTasks(
  { steps, value: origin }: Run,
  { random, time, schedule, cancel }: ServiceContext,
): void {
  const choice = random();
  const key = random() < 0.3 ? origin : `task ${Math.floor(random() * TASK_KEY_COUNT)}`;
  if (choice < 0.3) {
    const [name, delayMs] = [choice < 0.2 ? 'expire' : 'notify', Math.floor(8_000 * random() ** 4)] as const;
    schedule(key, delayMs, name, { key, origin });
    steps.push({ op: 'schedule', key, name, dueAt: time + delayMs });
  } else if (choice < 0.4) {
    cancel(key);
    steps.push({ op: 'cancel', key });
  }
}

function orFallback<T>(work: () => T): T | string {
  try {
    return work();
  } catch {
    return 'a fallback';
  }
}
