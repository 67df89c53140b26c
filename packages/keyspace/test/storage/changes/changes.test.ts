import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { Changes } from '../../../src/storage/changes/changes.ts';

const OTHERS = { when: 'always', expiry: 'never' } as const;

function hset(key: string, ...items: readonly (readonly [string, string])[]): KvCommand {
  return { op: 'hset', key, items, ...OTHERS };
}

function set(key: string, value: string): KvCommand {
  return { op: 'set', key, value, get: false, ...OTHERS };
}

/** Returns the changes of the key after `place`: index, member and value. */
function reported(changes: Changes, key: string, place: number): unknown {
  const found: unknown[] = [];
  for (let next = changes.next(key, place); next !== null; next = changes.next(key, next.place)) {
    if (next === 'lost') return next;
    found.push([next.index, next.member, next.item]);
  }
  return found;
}

describe('changes', () => {
  it('are delivered per key in order, from the position of the last read', () => {
    const machine = new KvMachine();
    machine.apply(hset('h', ['a', '1']), { time: 0, at: { index: 4 } });
    const { changes } = machine;
    const { place } = changes;
    expect([changes.placeAfter(3), changes.placeAfter(4)]).toEqual([null, place]);
    machine.apply(hset('h', ['a', '2'], ['b', '3']), { time: 0, at: { index: 5 } });
    machine.apply(set('s', 'v'), { time: 0, at: { index: 6 } });
    machine.apply({ op: 'expire', key: 'h', in: 5, when: 'always' }, { time: 0, at: { index: 7 } });
    machine.apply(hset('h', ['b', '4']), { time: 0, at: { index: 8 } });
    machine.tick({ time: 5, at: { index: 9 } });
    expect(reported(changes, 'h', place)).toEqual([
      [5, 'a', '2'],
      [5, 'b', '3'],
      [8, 'b', '4'],
      [9, null, null],
    ]);
    expect(reported(changes, 'h', changes.placeAfter(5) ?? -1)).toHaveLength(2);
    expect(reported(changes, 's', place)).toEqual([[6, null, 'v']]);
    expect(reported(changes, 'none', place)).toEqual([]);
    expect(changes.next('h', place, true)).toMatchObject({ index: 9 });
    expect(changes.next('h', changes.place, true)).toBe(null);
  });

  it('are lost only to a reader that is too far behind', () => {
    let index = 0;
    const changes = new Changes(() => index, { records: 10, bytes: 10_000 });
    const [busy, quiet] = [changes.follow('busy', () => {}), changes.follow('quiet', () => {})];
    const { place } = changes;
    for (index = 1; index <= 30; index++) changes.add('busy', 'm', String(index));
    expect([reported(changes, 'busy', place), reported(changes, 'quiet', place)]).toEqual(['lost', []]);
    expect([changes.placeAfter(19), changes.placeAfter(20), changes.placeAfter(25)]).toEqual([null, 20, 25]);
    expect(reported(changes, 'busy', 28)).toEqual([
      [29, 'm', '29'],
      [30, 'm', '30'],
    ]);
    changes.add('busy', 'm', 'x'.repeat(20_000));
    expect(reported(changes, 'busy', 30)).toBe('lost');
    busy();
    quiet();
  });

  it('give a key a new state token, even if its change was evicted before any reader asked', () => {
    const changes = new Changes(() => 1, { records: 2, bytes: 10_000 });
    const [changed, unchanged] = [changes.stateOf('changed'), changes.stateOf('unchanged')];
    for (const key of ['changed', 'other', 'other', 'other']) changes.add(key, 'm', 'v');
    expect(changes.stateOf('changed')).not.toBe(changed);
    expect(changes.stateOf('unchanged')).toBe(unchanged);
  });

  it('are all lost when the state is replaced, whatever the previous index was', () => {
    const [machine, other] = [new KvMachine(), new KvMachine()];
    const { changes } = machine;
    const { place } = changes;
    machine.apply(set('s', 'v'), { time: 0, at: { index: 5 } });
    machine.installSnapshot(other.createSnapshot());
    expect([reported(changes, 's', place), reported(changes, 's', changes.place)]).toEqual(['lost', []]);
    // The log index of the installed snapshot is not known yet.
    expect(changes.placeAfter(7)).toBe(null);
    machine.apply(set('s', 'w'), { time: 0, at: { index: 100 } });
    expect(changes.placeAfter(98)).toBe(null);
    expect(reported(changes, 's', changes.placeAfter(99) ?? -1)).toEqual([[100, null, 'w']]);
  });
});

describe('a subscriber of a key', () => {
  it('is woken once per batch of changes, and not after unsubscribing', async () => {
    const machine = new KvMachine();
    const woken: string[] = [];
    const leave = machine.changes.follow('h', () => woken.push('h'));
    machine.changes.follow('i', () => woken.push('i'));
    for (let i = 0; i < 9; i++) machine.apply(hset('h', ['a', `${i}`]), { time: 0 });
    expect(woken).toEqual([]);
    await Promise.resolve();
    expect(woken).toEqual(['h']);
    machine.apply(hset('h', ['a', 'b']), { time: 0 });
    leave();
    await Promise.resolve();
    expect(woken).toEqual(['h']);
  });
});

describe('a transaction whose values exceed the limit of the feed', () => {
  const feed = () => {
    const changes = new Changes(() => 7, { records: 100, bytes: 1_000 });
    changes.follow('k', () => {});
    changes.add('k', null, 'before', 'string');
    return changes;
  };
  const write = (changes: Changes) => {
    for (const length of [600, 1, 600, 2, 3]) changes.add('k', null, 'v'.repeat(length), 'string');
  };
  const seen = (changes: Changes) => [0, 1, 2, 3, 4, 5].map((place) => changes.next('k', place));

  it('leaves the same changes as writes without a transaction', () => {
    const [direct, held] = [feed(), feed()];
    write(direct);
    held.hold();
    write(held);
    held.release(true);
    expect(seen(held)).toEqual(seen(direct));
    expect(seen(held).slice(0, 3)).toEqual(['lost', 'lost', 'lost']);
  });

  it('evicts nothing if it is rolled back', () => {
    const changes = feed();
    changes.hold();
    write(changes);
    changes.release(false);
    expect(reported(changes, 'k', 0)).toEqual([[7, null, 'before']]);
  });
});
