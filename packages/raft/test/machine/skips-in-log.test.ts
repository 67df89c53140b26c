import {
  type Cursor,
  type Entry,
  EntryKind,
  type Index,
  ORIGIN,
  SmaltiError,
  type Term,
  toPeerId,
} from '@smalti/core';
import { toChunkName } from '@smalti/core/checkpoint';
import { encodeOutcome } from '@smalti/core-internal';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { type EntryName, encodeSkip, nameOfEntry } from '../../src/formats/skip.ts';
import { SkipsInLog } from '../../src/machine/skips-in-log.ts';
import { ScriptedLog } from './support/applier-harness.ts';

/** A log and the record of its skip entries. */
class World {
  readonly sim = new Simulation();
  readonly ports = this.sim.node('n1').ports;
  readonly script = new ScriptedLog(this.ports.hasher);
  /** The terms of entries that have been removed from the log or replaced. */
  readonly terms = new Map<number, Term | undefined>();
  commit = 1;
  readonly skipsInLog = new SkipsInLog(this as never);

  termAt(index: Index): Term | undefined {
    return this.terms.has(index) ? this.terms.get(index) : this.script.entries[index - 1]?.term;
  }

  skip(entry: EntryName): Entry {
    const payload = encodeSkip({ entry, by: toPeerId('n2'), reason: 'why' });
    const added = this.script.add(EntryKind.skip, payload);
    this.skipsInLog.written([added]);
    return added;
  }
}

const cursorOf = ({ index, term }: Entry): Cursor => ({ index, term });

describe('a skip in the log', () => {
  it('applies only to the entry with that index, term and checksum', () => {
    const world = new World();
    const entry = world.script.addCommand('one');
    const name = nameOfEntry(entry);
    world.commit = 9;
    world.skip({ ...name, term: (name.term + 1) as Term });
    world.skip({ ...name, checksum: name.checksum ^ 1 });
    world.skip({ ...name, index: (name.index + 1) as Index });
    expect(world.skipsInLog.find(entry)).toBeNull();
    const added = world.skip(name);
    expect(world.skipsInLog.find(entry)).toMatchObject({ at: cursorOf(added), skip: { entry: name } });
  });

  it('blocks applying until it is committed or truncated', () => {
    const world = new World();
    const entry = world.script.addCommand('one');
    const added = world.skip(nameOfEntry(entry));
    expect(world.skipsInLog.find(entry)).toBe('wait');
    expect(world.skipsInLog.hasUncommittedSkip).toBe(true);
    expect(world.skipsInLog.committed).toEqual([]);
    expect(world.skipsInLog.firstSkipFor(entry.index)).toMatchObject({ at: cursorOf(added) });
    // Another leader has written a different entry at that index, or none yet.
    for (const term of [3 as Term, undefined]) {
      world.terms.set(added.index, term);
      expect(world.skipsInLog.find(entry)).toBeNull();
      expect(world.skipsInLog.hasUncommittedSkip).toBe(false);
      expect(world.skipsInLog.firstSkipFor(entry.index)).toBeNull();
    }
    world.terms.delete(added.index);
    world.commit = added.index;
    expect(world.skipsInLog.find(entry)).toMatchObject({ at: cursorOf(added) });
    expect(world.skipsInLog.hasUncommittedSkip).toBe(false);
    expect(world.skipsInLog.committed).toMatchObject([{ at: cursorOf(added) }]);
  });

  it('H47: stops a node that has applied the command, but not one that skipped it or started after it', () => {
    const world = new World();
    const { skipsInLog } = world;
    const entry = world.script.addCommand('one');
    const added = world.skip(nameOfEntry(entry));
    const check = (): void => skipsInLog.checkSkipped(added);
    expect(check).toThrow(expect.objectContaining({ code: 'DIVERGED', details: { index: entry.index } }));
    skipsInLog.recordSkipped(entry.index);
    expect(check).not.toThrow();
    skipsInLog.appliesFrom(entry.index);
    expect(check).not.toThrow();
  });

  it('spans the entries between the command and itself, while it is in the log', () => {
    const world = new World();
    world.script.addCommand('before');
    const entry = world.script.addCommand('one');
    world.script.addCommand('two');
    const added = world.skip(nameOfEntry(entry));
    const across = (): boolean[] =>
      [-1, 0, 1, 2].map((more) => world.skipsInLog.skipsAcross((entry.index + more) as Index));
    expect(across()).toEqual([false, true, true, false]);
    world.terms.set(added.index, 3 as Term);
    expect(across()).toEqual([false, false, false, false]);
  });

  it('is the first one, if there are several', () => {
    const world = new World();
    const entry = world.script.addCommand('one');
    const first = world.skip(nameOfEntry(entry));
    world.skip(nameOfEntry(entry));
    world.commit = first.index;
    expect(world.skipsInLog.find(entry)).toMatchObject({ at: cursorOf(first) });
  });

  it('is found in the initial log, even while more is written', async () => {
    const world = new World();
    const { script, sim, ports } = world;
    const entry = script.addCommand('one');
    const skip = { entry: nameOfEntry(entry), by: toPeerId('n2'), reason: 'why' };
    const old = script.add(EntryKind.skip, encodeSkip(skip));
    const later = script.addCommand('two');
    const last = cursorOf(later);
    const ends: unknown[] = [];
    const read = (
      first: number,
      to: number,
      _bytes: number,
      done: (e: null, entries: readonly Entry[]) => void,
    ) => ports.scheduler.nextTurn(() => done(null, script.entries.slice(first - 1, Math.min(first, to))));
    const log = { base: ORIGIN, last, read } as never;
    world.skipsInLog.search({ log, scheduler: ports.scheduler }, 0 as Index, (error) => ends.push(error));
    expect(world.skipsInLog.isSearchComplete).toBe(false);
    const newer = world.skip(nameOfEntry(later));
    await sim.runFor(100);
    expect(ends).toEqual([null]);
    expect(world.skipsInLog.isSearchComplete).toBe(true);
    world.commit = newer.index;
    expect(world.skipsInLog.committed.map(({ at }) => at)).toEqual([cursorOf(old), cursorOf(newer)]);
  });

  it('leaves the search incomplete if the log cannot be read', () => {
    const world = new World();
    const broken = new SmaltiError('STORAGE_CORRUPT', 'rotten');
    const read = (...[, , , done]: [number, number, number, (e: SmaltiError) => void]) => done(broken);
    const ends: unknown[] = [];
    const log = { base: ORIGIN, last: { index: 5 as Index, term: 2 as Term }, read } as never;
    world.skipsInLog.search({ log, scheduler: world.ports.scheduler }, 0 as Index, (error) =>
      ends.push(error),
    );
    expect(ends).toEqual([broken]);
    expect(world.skipsInLog.isSearchComplete).toBe(false);
  });

  it('shows which checkpoints are agreed', () => {
    const world = new World();
    const root = toChunkName('ab'.repeat(32));
    const outcome = world.script.add(
      EntryKind.outcome,
      encodeOutcome({ verdict: 'agreed', marker: 5 as Index, root }),
    );
    const other = world.script.add(
      EntryKind.outcome,
      encodeOutcome({ verdict: 'disputed', marker: 7 as Index }),
    );
    world.skipsInLog.written([outcome, other]);
    expect([4, 5, 6].map((index) => world.skipsInLog.agreedFrom(index as Index))).toEqual([5, 5, null]);
    world.terms.set(outcome.index, undefined);
    expect(world.skipsInLog.agreedFrom(4 as Index)).toBeNull();
  });
});

describe('the agreed checkpoint in the log', () => {
  it('is the newest committed one whose marker directly precedes its outcome', () => {
    const world = new World();
    const root = toChunkName('ab'.repeat(32));
    const addMarker = (): Entry => {
      const marker = world.script.addMarker();
      world.skipsInLog.written([marker]);
      return marker;
    };
    const close = (marker: Entry, verdict: 'agreed' | 'disputed'): Entry => {
      const outcome =
        verdict === 'agreed' ? { verdict, marker: marker.index, root } : { verdict, marker: marker.index };
      const added = world.script.add(EntryKind.outcome, encodeOutcome(outcome));
      world.skipsInLog.written([added]);
      return added;
    };
    const first = addMarker();
    const agreed = close(first, 'agreed');
    expect(world.skipsInLog.newestAgreed).toBeNull();
    world.commit = agreed.index;
    expect(world.skipsInLog.newestAgreed).toEqual({ at: cursorOf(first), root });
    close(addMarker(), 'disputed');
    const passed = addMarker();
    addMarker();
    world.commit = close(passed, 'agreed').index;
    expect(world.skipsInLog.newestAgreed).toEqual({ at: cursorOf(first), root });
  });
});
