import type { SmaltiError } from '@smalti/core';
import type { PinnedState } from '@smalti/core-internal';
import { describe, expect, it, vi } from 'vitest';
import { defineService, mapOf } from '../src/index.ts';
import { ServiceReplica } from './service-replica.ts';

function setUp(mode: string) {
  const service = defineService({
    name: 'example.com/counter',
    ...(mode === 'before the switch' && { version: 2, logWritesSince: 2 }),
    state: { values: mapOf<number>() },
    commands: {
      set: ({ values }, value: number) => values.set('', value),
      setKey: ({ values }, key: string) => values.set(key, 0),
    },
    // The first value selects the second key that the query reads.
    queries: { get: ({ values }) => (values.get('') ?? 0) + (values.get(`${values.get('')}`) ?? 0) },
  });
  const replica = new ServiceReplica(service);
  const set = (value: number) => replica.round(replica.hooks.outgoing(service.command('set', value)));
  const setKey = (key: string) => replica.round(replica.hooks.outgoing(service.command('setKey', key)));
  set(1);
  if (mode === 'paged') replica.page();
  const onStale = vi.fn();
  const { query } = replica.hooks.track(service.query('get', undefined), onStale);
  const ask = (state: PinnedState) => {
    const done: Parameters<typeof replica.hooks.ask>[1] = (outcome) =>
      replica.answers.push(
        'bytes' in outcome
          ? `${outcome.decode()} at ${outcome.at.index}`
          : (outcome.error as SmaltiError).code,
      );
    replica.hooks.ask(query, done, { source: replica, state });
  };
  /** Runs the query on a new pin, and returns true if it is then stale again. */
  const step = ({ beforeAsk = (): unknown => null, beforeRun = (): unknown => null }): boolean => {
    const pin = replica.hooks.pin();
    onStale.mockClear();
    beforeAsk();
    ask(pin);
    beforeRun();
    replica.settle();
    pin.release();
    return onStale.mock.calls.length > 0;
  };
  return { replica, set, setKey, step, ask, onStale, pin: replica.hooks.pin() };
}

describe.each(['unpaged', 'paged', 'before the switch'])('a live query on a pinned state, %s', (mode) => {
  it('reads that state however late it is asked, and is then stale again', () => {
    const { replica, set, ask, onStale, pin } = setUp(mode);
    for (const value of [2, 3]) {
      set(value);
      ask(pin);
      expect(replica.settle()).toEqual(['1 at 1']);
    }
    expect(onStale).toHaveBeenCalled();
  });

  it('stays fresh if nothing was written, and records its reads', () => {
    const { replica, set, ask, onStale, pin } = setUp(mode);
    ask(pin);
    expect(replica.settle()).toEqual(['1 at 1']);
    expect(onStale).not.toHaveBeenCalled();
    set(2);
    expect(onStale).toHaveBeenCalledOnce();
  });

  it.each(['beforeAsk', 'beforeRun'])(
    'comes to rest although each step has an unrelated write %s',
    (when) => {
      const { set, setKey, step } = setUp(mode);
      const stepWithWrite = () => step({ [when]: () => setKey('unrelated') });
      expect([stepWithWrite(), stepWithWrite()]).toEqual([true, false]);
      set(1);
      // A stale query's reads are watched again only from when it is asked.
      expect([stepWithWrite(), stepWithWrite()]).toEqual([when === 'beforeAsk', false]);
    },
  );

  it.each(['beforeAsk', 'beforeRun'])('is stale after a write %s to a key that it reads', (when) => {
    const { set, setKey, step } = setUp(mode);
    step({});
    // The write goes to a key that has made the query stale, to one that has not, and to a newly read one.
    for (const [value, write] of [
      [1, () => set(1)],
      [1, () => setKey('1')],
      [2, () => setKey('2')],
    ] as const) {
      set(value);
      expect(step({ [when]: write })).toBe(true);
      expect(step({})).toBe(false);
    }
  });

  it('fails after an install, whether it was queued or not', () => {
    const { replica, ask, pin } = setUp(mode);
    ask(pin);
    replica.page();
    ask(pin);
    ask(replica.hooks.pin());
    expect(replica.settle()).toEqual(['OFFLINE', 'OFFLINE', '1 at 1']);
  });

  it('keeps its snapshot until the pin is released and the queued queries have run', () => {
    const { replica, set, ask, pin } = setUp(mode);
    const createSnapshot = vi.spyOn(replica.machine, 'createSnapshot');
    set(2);
    const release = vi.spyOn(createSnapshot.mock.results.at(-1)?.value, 'release');
    ask(pin);
    pin.release();
    pin.release();
    expect(release).not.toHaveBeenCalled();
    expect(replica.settle()).toEqual(['1 at 1']);
    expect(release).toHaveBeenCalledOnce();
  });
});
