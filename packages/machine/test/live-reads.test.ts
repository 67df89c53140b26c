import { describe, expect, it, vi } from 'vitest';
import { defineService, mapOf, type ReadonlyMachineMap } from '../src/index.ts';
import { ServiceReplica } from './service-replica.ts';

type Read = (seats: ReadonlyMachineMap<number>) => unknown;

/** Tracks a query of a map that has the keys b, d and f. */
function track(read: Read, mode: string) {
  const service = defineService({
    name: 'example.com/seats',
    ...(mode === 'before the switch' && { version: 2, logWritesSince: 2 }),
    state: { seats: mapOf<number>(), other: mapOf<number>() },
    commands: {
      set: ({ seats }, key: string) => seats.set(key, 1),
      remove: ({ seats }, key: string) => seats.delete(key),
      clear: (state, map: 'seats' | 'other') => state[map].clear(),
      setOther: ({ other }, key: string) => other.set(key, 1),
    },
    queries: { read: ({ seats }) => String(read(seats)) },
  });
  const replica = new ServiceReplica(service);
  const call = (name: (typeof service.commandNames)[number], input: string) =>
    replica.hooks.outgoing(service.command(name, input));
  for (const key of 'bdf') replica.round(call('set', key));
  if (mode === 'paged') replica.page();
  const onStale = vi.fn();
  const tracked = replica.hooks.track(service.query('read', undefined), onStale);
  replica.ask(tracked.query).settle();
  return { replica, call, tracked, onStale };
}

describe.each(['unpaged', 'paged', 'before the switch'])('the reads of a live query, %s', (mode) => {
  it.each<[string, string, Read]>([
    ['a key and a miss', 'be', (seats) => [seats.get('b'), seats.has('e')]],
    ['the size', 'abcdefg', (seats) => seats.size],
    ['an empty prefix', 'c', (seats) => [...seats.keys({ prefix: 'c' })]],
    ['a dropped iterator', 'ab', (seats) => seats.keys().next()],
    ['a finished iterator', 'cdefg', (seats) => [...seats.values({ from: 'c' })]],
    ['a bounded scan', 'bcd', (seats) => [...seats.scan({ from: 'b', to: 'e' })]],
    ['a reverse scan', 'bcde', (seats) => [...seats.scan({ from: 'e', to: 'a', reverse: true })]],
    ['the last two keys', 'defg', (seats) => [...seats.scan({ reverse: true, limit: 2 })]],
    [
      'very many keys',
      'be',
      (seats) =>
        ['b', 'e', ...Array.from({ length: 3_500 }, (_, at) => `c${at}`)].map((key) => seats.has(key)),
    ],
  ])('of %s depend on the keys %s', (_, expected, read) => {
    const marking = [...'abcdefg'].filter((key) => {
      const { replica, call, onStale } = track(read, mode);
      replica.round(call('setOther', key), call('clear', 'other'), call('set', key), call('set', key));
      return onStale.mock.calls.length > 0;
    });
    expect(marking.join('')).toBe(expected);
  });

  it('become stale once by a delete, a clear or an install, but not by an uncommitted run or after closing', () => {
    const { replica, call, tracked, onStale } = track((seats) => seats.get('b'), mode);
    const countMarks = (change: () => void): number => {
      replica.ask(tracked.query).settle();
      onStale.mockClear();
      change();
      change();
      return onStale.mock.calls.length;
    };
    expect(countMarks(() => replica.hooks.prepare([replica.roundCall(call('set', 'b'))], 1e6))).toBe(0);
    expect(countMarks(() => replica.round(call('remove', 'b')))).toBe(1);
    expect(countMarks(() => replica.round(call('clear', 'seats')))).toBe(1);
    expect(countMarks(() => replica.page())).toBe(1);
    tracked.close();
    expect(countMarks(() => replica.round(call('set', 'b')))).toBe(0);
  });

  it('include a write that overtakes the queued run, and replace those of the last run', () => {
    const { replica, call, tracked, onStale } = track((seats) => seats.has('a') || seats.has('c'), mode);
    replica.ask(tracked.query).round(call('set', 'a'));
    expect(replica.settle()).toEqual(['true']);
    onStale.mockClear();
    replica.round(call('set', 'c'));
    expect(onStale).not.toHaveBeenCalled();
  });
});
