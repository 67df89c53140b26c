import { anyInput } from '@smalti/config/any-input';
import type { SmaltiError } from '@smalti/core';
import type { PinnedState, QueryAnswer, ServiceHost } from '@smalti/core-internal';
import { describe, expect, it, vi } from 'vitest';
import { CallFlag } from '../src/formats/raw-call.ts';
import { defineService, mapOf, type QueryContext, type ReadonlyMachineMap } from '../src/index.ts';
import { ServiceReplica } from './service-replica.ts';

type Handler = (values: ReadonlyMachineMap<number>, context: QueryContext, input: unknown) => unknown;

function setUp(handler: Handler, host: Partial<ServiceHost> = {}) {
  const run = vi.fn(handler);
  const service = defineService({
    name: 'example.com/board',
    state: { values: mapOf<number>() },
    commands: { set: ({ values }, [key, value]: [string, number]) => values.set(key, value) },
    queries: {
      read: { schema: anyInput<unknown>(), run: ({ values }, input, context) => run(values, context, input) },
      other: { schema: anyInput<unknown>(), run: () => 'other' },
      secret: { internal: true, run: () => 'secret' },
    },
  });
  const replica = new ServiceReplica(service, host);
  const set = (key: string, value: number) => replica.round(service.command('set', [key, value]));
  set('a', 1);

  /** Opens a live query. `ask` queues a run, whose result or error code replaces `shown`. */
  function watch(caller: string, { name = 'read', input = undefined as unknown, flags = 0 } = {}) {
    const onStale = vi.fn();
    const call = { ...service.query(name as 'read', input, { caller }), flags };
    const { query } = replica.hooks.track(call, onStale);
    const viewer = {
      onStale,
      shown: undefined as unknown,
      answer: undefined as QueryAnswer | undefined,
      ms: Number.NaN,
      ask(state?: PinnedState) {
        const done: Parameters<typeof replica.hooks.ask>[1] = (outcome, ms) => {
          viewer.ms = ms;
          viewer.answer = 'error' in outcome ? undefined : outcome;
          viewer.shown = 'error' in outcome ? (outcome.error as SmaltiError).code : outcome.decode();
        };
        replica.hooks.ask(query, done, { source: viewer, ...(state && { state }) });
        return viewer;
      },
    };
    return viewer;
  }

  /** Runs one live query for each caller, and returns what each of them gets. */
  function showTo(...callers: string[]): unknown[] {
    const viewers = callers.map((caller) => watch(caller).ask());
    replica.settle();
    return viewers.map(({ shown }) => shown);
  }
  return { replica, service, run, set, watch, showTo };
}

const manyCallers = (count: number) => Array.from({ length: count }, (_, i) => `caller ${i}`);

describe('equal live queries', () => {
  it('share one run and its bytes, but no decoded value', () => {
    const { replica, run, watch } = setUp((values) => ({ a: values.get('a'), file: Uint8Array.of(1) }));
    const [ann, bob] = [watch('ann').ask(), watch('bob').ask()];
    replica.settle();
    expect(run).toHaveBeenCalledOnce();
    expect(bob.answer?.bytes).toBe(ann.answer?.bytes);
    (ann.shown as { file: Uint8Array }).file.fill(9);
    expect([bob.shown, ann.answer?.decode()]).toEqual(Array(2).fill({ a: 1, file: Uint8Array.of(1) }));
  });

  it('all become stale after a write to what the run has read, and only then', () => {
    const { replica, set, watch } = setUp((values) => values.get('a'));
    const viewers = [watch('ann').ask(), watch('bob').ask()];
    replica.settle();
    set('b', 2);
    expect(viewers.map(({ onStale }) => onStale.mock.calls.length)).toEqual([0, 0]);
    set('a', 2);
    expect(viewers.map(({ onStale }) => onStale.mock.calls.length)).toEqual([1, 1]);
  });

  it('share a run that uses up the time slice, and only its own query pays for it', () => {
    const { replica, run, watch } = setUp(() => (replica.now += 60));
    const viewers = manyCallers(3_000).map((caller) => watch(caller));
    for (const round of [1, 2]) {
      for (const viewer of viewers) viewer.ask();
      replica.settle();
      expect(run).toHaveBeenCalledTimes(round);
      expect(viewers.map(({ ms }) => ms).filter((ms) => ms !== 0)).toEqual([60]);
    }
  });

  it('get a bounded amount of data from one run', () => {
    const { run, showTo } = setUp(() => new Uint8Array(8 * 1024 * 1024));
    expect(showTo(...manyCallers(4)).map((bytes) => (bytes as Uint8Array).length)).not.toContain(undefined);
    expect(run).toHaveBeenCalledTimes(2);
  });

  it('share a run only with those that read the same state', () => {
    const { replica, run, set, watch } = setUp((values) => values.get('a'));
    const old = replica.hooks.pin();
    set('a', 2);
    const pins = [old, undefined, old, replica.hooks.pin()];
    const viewers = pins.map((pin, i) => watch(`caller ${i}`).ask(pin));
    replica.settle();
    expect(viewers.map(({ shown, answer }) => `${shown} at ${answer?.at.index}`)).toEqual([
      '1 at 1',
      '2 at 2',
      '1 at 1',
      '2 at 2',
    ]);
    expect(viewers.map(({ onStale }) => onStale.mock.calls.length)).toEqual([1, 0, 1, 0]);
    expect(run).toHaveBeenCalledTimes(2);
  });
});

describe('a live query shares no run', () => {
  it.each<[string, (context: QueryContext) => unknown]>([
    ['directly', ({ caller }) => ({ caller })],
    ['by spreading the context', (context) => ({ caller: { ...context }.caller })],
    ['through JSON', (context) => JSON.parse(JSON.stringify(context))],
    ['through an heir', (context) => ({ caller: Object.create(context).caller })],
    [
      'in a getter of the result',
      (context) => ({
        get caller() {
          return context.caller;
        },
      }),
    ],
  ])('that has read the caller %s', (_, read) => {
    const { showTo } = setUp((_values, context) => read(context));
    expect(showTo('ann', 'bob', '')).toEqual([{ caller: 'ann' }, { caller: 'bob' }, { caller: null }]);
  });

  it('in a state in which its handler reads the caller', () => {
    const { set, showTo } = setUp((values, context) =>
      values.has('private') && context.caller !== 'ann' ? context.reject('forbidden') : 'text',
    );
    expect(showTo('ann', 'bob')).toEqual(['text', 'text']);
    set('private', 1);
    expect(showTo('ann', 'bob', 'ann')).toEqual(['text', 'REJECTED', 'text']);
    expect(showTo('bob', 'ann')).toEqual(['REJECTED', 'text']);
  });

  it('with another name, input or origin', () => {
    const { replica, watch } = setUp((_values, _context, input) => input);
    const viewers = [
      watch('ann', { input: 1 }),
      watch('ann', { input: 2 }),
      watch('ann', { input: 1, name: 'other' }),
      watch('ann', { name: 'secret' }),
      watch('ann', { name: 'secret', flags: CallFlag.outside }),
    ].map((viewer) => viewer.ask());
    replica.settle();
    expect(viewers.map(({ shown }) => shown)).toEqual([1, 2, 'other', 'secret', 'REJECTED']);
  });

  it('with an ordinary query', () => {
    const { replica, service, run, watch } = setUp(() => 0);
    watch('ann').ask();
    replica.ask(service.query('read', undefined, { caller: 'ann' })).settle();
    expect(run).toHaveBeenCalledTimes(2);
  });

  it('whose handler has caught the error of its time limit', () => {
    const { replica, run, showTo } = setUp((values) => {
      if (run.mock.calls.length === 1) replica.now += 300;
      try {
        return values.get('a');
      } catch {
        return 'partial';
      }
    });
    expect(showTo('ann', 'bob')).toEqual([1, 1]);
  });

  it('whose handler has caught the error of a damaged chunk', () => {
    const checkReads = (): void => {
      if (run.mock.calls.length > 0) throw Object.assign(new Error('damaged'), { code: 'OFFLINE' });
    };
    const { run, showTo } = setUp(() => 'partial', { checkReads });
    expect(showTo('ann', 'bob')).toEqual(['OFFLINE', 'OFFLINE']);
  });
});

it('lets a wrapper replace the caller of a live query', () => {
  const { showTo } = setUp((_values, context) => Object.assign(context, { caller: 'guest' }).caller);
  expect(showTo('ann')).toEqual(['guest']);
});
