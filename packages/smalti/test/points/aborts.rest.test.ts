/*
 * Ends the calls that wait for a whole node at each of their steps, on a member and on a client. The tests of
 * `@smalti/collections` do the same for the calls that wait for a lock or a job.
 */
import { type Abortable, abortAtEachStep, type Limits } from '@smalti/config/aborts';
import { describe, expect, it } from 'vitest';
import type { Collections, Smalti } from '../../src/index.ts';
import { eventsUntil, Rig, SETTLE_MS } from './rig.ts';

const MAX_RUN_MS = 500;
/** A group rounds the deadlines of its calls up to a multiple of this. */
const DEADLINE_GRAIN_MS = 25;

interface ScenarioContext<Api> {
  /** The process of the victim and of its neighbours. */
  readonly smalti: Api;
  readonly other: Smalti;
  readonly name: string;
}

interface Scenario<Api> extends Abortable {
  /** Runs before the calls. */
  prepare?(stage: ScenarioContext<Api>): Promise<unknown>;
  /** Makes a call, and checks its result. The victim is number 2, between two neighbours. */
  call(stage: ScenarioContext<Api>, limits: Limits, number: number): Promise<unknown>;
  /** Runs beside the calls, and provides what they wait for. */
  provide?(stage: ScenarioContext<Api>): Promise<unknown>;
  /** Returns the numbers of the calls that have taken effect, in order. */
  effects?(stage: ScenarioContext<Api>): Promise<unknown[]>;
}

const listed = ({ other, name }: ScenarioContext<unknown>) => eventsUntil(other.vec(name).values());
const fill = ({ other, name }: ScenarioContext<unknown>) => other.map(name).set('key', 1);
const nextIndex = ({ other }: ScenarioContext<unknown>) => other.group.status().log.last + 1;
const messages = new Map<string, unknown[]>();

const TYPED_SCENARIOS: Readonly<Record<string, Scenario<Collections>>> = {
  'a write': {
    call: ({ smalti, name }, limits, number) => smalti.vec(name).push(number, limits),
    effects: listed,
  },
  'a strong read': {
    prepare: fill,
    call: async ({ smalti, name }, limits) => expect(await smalti.map(name).get('key', limits)).toBe(1),
  },
  'a paged read': {
    prepare: fill,
    async call({ smalti, name }, limits) {
      expect(await eventsUntil(smalti.map(name).entries(limits))).toEqual([['key', 1]]);
    },
  },
  mirror: {
    async call({ smalti, name }, limits) {
      using mirror = await smalti.map(name).mirror(limits);
      expect(mirror.getSnapshot().size).toBe(0);
    },
  },
  reaches: { call: (stage, limits) => stage.smalti.reaches(nextIndex(stage), limits), provide: fill },
  'the wait for a once': {
    call: async ({ smalti, name }, limits) => expect(await smalti.once(name).wait(limits)).toBe(1),
    provide: ({ other, name }) => other.once(name).set(1),
  },
  subscribe: {
    call: async ({ smalti, name }, limits) => (await smalti.topic(name).subscribe(limits)).close(),
  },
  'publish behind a write': {
    async prepare({ smalti, other, name }) {
      const [subscription, received] = [await other.topic(name).subscribe(), [] as unknown[]];
      messages.set(name, received);
      void eventsUntil(
        subscription,
        (event) => event.type === 'message' && received.push(event.value) > 0 && event.value === 3,
      );
      void smalti.cell(name).set(1);
    },
    call: ({ smalti, name }, limits, number) => smalti.topic(name).publish(number, limits),
    effects: async ({ name }) => messages.get(name) ?? [],
  },
};

const push = (key: string, number: number) =>
  ({ op: 'push', key, side: 'right', when: 'always', values: [String(number)] }) as const;

const GROUP_SCENARIOS: Readonly<Record<string, Scenario<Smalti>>> = {
  execute: {
    call: ({ smalti, name }, limits, number) => smalti.group.execute(push(name, number), limits),
    effects: listed,
  },
  submit: {
    call: ({ smalti, name }, limits, number) =>
      new Promise((resolve, reject) =>
        smalti.group.submit(
          push(name, number),
          (error, executed) => (error === null ? resolve(executed) : reject(error)),
          limits,
        ),
      ),
    effects: listed,
  },
  readBarrier: { call: async ({ smalti }, limits) => smalti.group.readBarrier?.(limits) },
  at: { call: (stage, limits) => stage.smalti.group.at(nextIndex(stage), () => null, limits), provide: fill },
  'when.advanced': {
    call: ({ smalti }, limits) => smalti.group.when.advanced('applied', limits),
    provide: fill,
  },
  'when.advances': {
    // The stream outlives the timeout of a `next`.
    hasTimeout: false,
    async call({ smalti }, limits) {
      for await (const _ of smalti.group.when.advances('applied', limits)) return;
      expect(limits.signal.aborted).toBe(true);
    },
    provide: fill,
  },
};

/** All runs of a scenario share the nodes and the client, so a leak also shows in the later runs. */
function abortOn<Api>(
  rig: Rig,
  smalti: Api,
  scenario: Scenario<Api>,
  openConnections: number,
): Promise<void> {
  return abortAtEachStep(
    { ...scenario, timeoutGraceMs: openConnections === 0 ? DEADLINE_GRAIN_MS : 0 },
    (trial) => {
      const stage = { smalti, other: rig.leader, name: rig.newName() };
      const whole = async (): Promise<void> => {
        await rig.sleep(1);
        await scenario.prepare?.(stage);
        const [, end] = await Promise.all([
          scenario.call(stage, trial.neighbour, 1),
          trial.victim(rig.time.simulation, (limits) => scenario.call(stage, limits, 2)),
          scenario.call(stage, trial.neighbour, 3),
          scenario.provide?.(stage),
        ]);
        await rig.sleep(SETTLE_MS);
        const outcome = 'outcome' in end ? end.outcome : 'applied';
        const allowed = [
          ...(outcome === 'applied' ? [] : [[1, 3]]),
          ...(outcome === 'not-applied' ? [] : [[1, 2, 3]]),
        ];
        if (scenario.effects !== undefined)
          expect(allowed, outcome).toContainEqual(await scenario.effects(stage));
        rig.expectNothingKept(openConnections);
      };
      return rig.cluster.run(whole(), MAX_RUN_MS);
    },
  );
}

describe('a call that ends at any step leaks nothing, and delays nobody', () => {
  it.each<[string, Scenario<Smalti>]>(Object.entries({ ...TYPED_SCENARIOS, ...GROUP_SCENARIOS }))(
    '%s on a member',
    async (_, scenario) => {
      const rig = await Rig.start();
      await abortOn(rig, rig.follower, scenario, 0);
    },
  );

  it.each(Object.entries(TYPED_SCENARIOS))('%s on a client', async (_, scenario) => {
    const rig = await Rig.start();
    const { client, connection } = rig.dial('client');
    await rig.cluster.run(
      connection.open({}).then(() => client.cell(rig.newName()).set('opens a client session')),
    );
    await abortOn(rig, client, scenario, 1);
  });
});
