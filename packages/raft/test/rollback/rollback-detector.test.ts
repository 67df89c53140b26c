import {
  type Bond,
  cursor,
  type Entry,
  type GroupId,
  type GroupLog,
  type MemberKey,
  type NodeRecord,
  SmaltiError,
} from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import type { Greeting, Mark } from '@smalti/wire';
import { describe, expect, it } from 'vitest';
import { BLANK } from '../../src/context/context.ts';
import { Bonds } from '../../src/peers/bonds.ts';
import { GroupMarks, type GroupMarksPort } from '../../src/rollback/generation-exchange.ts';
import {
  type DirectoryMark,
  decodeMarks,
  encodeMarks,
  isRolledBack,
  type MarkRecord,
  withGenesisFrame,
} from '../../src/rollback/generation-record.ts';
import { DirectoryMarks, type MarkedGroup } from '../../src/rollback/rollback-detector.ts';

const N1 = `n1@${'2d'.repeat(16)}` as MemberKey;
const N2 = `n2@${'0f'.repeat(16)}` as MemberKey;
const N3 = `n3@${'1e'.repeat(16)}` as MemberKey;
const GROUPS = ['a1', 'b2'].map((byte) => byte.repeat(32) as GroupId);
const OTHER: DirectoryMark = { number: 7, nonce: '0123456789abcdef' };

/** A node record that survives restarts. The test decides when writes complete. */
class FakeNodeRecord implements NodeRecord {
  bytes: Uint8Array = new Uint8Array(0);
  full = false;
  #waiting: (() => void)[] = [];

  replace(bytes: Uint8Array, done: (error: SmaltiError | null, value: undefined) => void): void {
    this.#waiting.push(() => {
      if (!this.full) this.bytes = bytes;
      done(this.full ? new SmaltiError('STORAGE_FULL', 'full', { retryable: true }) : null, undefined);
    });
  }

  /** Completes one write. */
  write(): void {
    this.#waiting.shift()?.();
  }

  settle(): void {
    while (this.#waiting.length > 0) this.write();
  }

  get record(): MarkRecord {
    return decodeMarks(this.bytes);
  }
}

class FakeGroup implements MarkedGroup {
  readonly id: GroupId;
  readonly told: string[] = [];
  lacks: MarkedGroup['lacks'] = 'nothing';
  written = false;

  constructor(id = GROUPS[0] as GroupId) {
    this.id = id;
  }

  wasWritten(): boolean {
    return this.written;
  }

  distrust(): void {
    this.lacks = 'something';
  }

  spread(owner: MemberKey | null, mark: DirectoryMark): void {
    this.told.push(`${owner?.slice(0, 2) ?? 'own'} ${mark.number}`);
  }
}

function start(nodeRecord: FakeNodeRecord | undefined, ...groups: readonly FakeGroup[]) {
  const sim = new Simulation();
  const { clock, random } = sim.node('n1').ports;
  const faults: SmaltiError[] = [];
  const marks = new DirectoryMarks(nodeRecord, {
    clock,
    random,
    everyMs: 60_000,
    fail: (e) => faults.push(e),
  });
  let begun = false;
  marks.begin(() => {
    begun = true;
  });
  for (const group of groups) marks.joined(group);
  return { sim, marks, faults, begun: () => begun };
}

/** One group on this node, with a record of its engine's inputs. */
class OneGroup {
  readonly told: unknown[] = [];
  /** True if this node takes part in the group. */
  begun = true;
  over = false;
  readonly marks: GroupMarks;
  readonly #driver = {
    doubt: false,
    durableTerm: 1,
    step: (input: unknown) => {
      this.#driver.doubt = true;
      this.told.push(input);
    },
  };

  constructor(directory: DirectoryMarks, group = GROUPS[0] as GroupId, last = 5) {
    const port = {
      context: { self: N1, consensus: BLANK, note: () => {} },
      log: { group, last: cursor(1, last), hardState: { term: 1, vote: null } } as unknown as GroupLog,
      bonds: new Bonds(),
      wire: { sendControl: () => true },
      driver: () => (this.begun ? this.#driver : null),
      over: () => this.over,
    };
    this.marks = new GroupMarks(directory, port as unknown as GroupMarksPort);
  }
}

/** A connection to the peer n2. */
const BOND = { peer: { id: 'n2', incarnation: '0f'.repeat(16) }, protocol: 2 } as Bond;

describe('a group in a directory that was rolled back', () => {
  function directory(): DirectoryMarks {
    const nodeRecord = new FakeNodeRecord();
    const { marks } = start(nodeRecord);
    nodeRecord.settle();
    return marks;
  }

  it('starts in doubt if the rollback was already known', () => {
    const group = new OneGroup(directory());
    group.begun = false;
    group.marks.greeted(BOND, { known: OTHER, term: 3 } as Greeting);
    expect([group.marks.lacks, group.told]).toEqual(['something', []]);
    group.begun = true;
    group.marks.begin({ frame: new Uint8Array(1) } as Entry);
    expect(group.told).toEqual([
      { type: 'distrust', witness: null, term: 0 },
      { type: 'distrust', witness: N2, term: 3 },
    ]);
    expect(group.marks.lacks).toBe('something');
  });

  it('is also in doubt if another group detected it, through a peer that knows none of its terms', () => {
    const marks = directory();
    const [one, other] = GROUPS.map((id) => new OneGroup(marks, id)) as [OneGroup, OneGroup];
    one.marks.receive(BOND, { ...OTHER, of: N1 } as Mark);
    const doubt = [{ type: 'distrust', witness: null, term: 0 }];
    expect([one.told, other.told]).toEqual([doubt, doubt]);
  });

  it('is not waited for while it is uninitialized, or after it has ended', () => {
    const marks = directory();
    const blank = new OneGroup(marks, GROUPS[0], 0);
    blank.begun = false;
    const left = new OneGroup(marks, GROUPS[1]);
    marks.wentBack(OTHER);
    expect([blank.marks.lacks, left.marks.lacks, marks.isSure(blank.marks.id)]).toEqual([
      'all',
      'something',
      false,
    ]);
    left.over = true;
    blank.marks.caughtUp();
    expect(left.marks.lacks).toBe('all');
    expect(marks.lacks(OTHER)).toBe(false);
  });
});

describe('the marks of a directory', () => {
  it('are sent only once they are on disk', () => {
    const nodeRecord = new FakeNodeRecord();
    const group = new FakeGroup();
    const { marks, begun } = start(nodeRecord, group);
    expect([marks.newest, begun(), group.told]).toEqual([null, false, []]);
    nodeRecord.write();
    expect([marks.newest?.number, begun(), group.told]).toEqual([1, true, ['own 1']]);
    expect(nodeRecord.record.own).toEqual([marks.newest]);
  });

  it('are made at each start, and once a minute if something was written', () => {
    const nodeRecord = new FakeNodeRecord();
    start(nodeRecord);
    nodeRecord.settle();
    const group = new FakeGroup();
    const { sim, marks } = start(nodeRecord, group);
    nodeRecord.settle();
    expect(marks.newest?.number).toBe(2);
    sim.runSync(600_000);
    nodeRecord.settle();
    expect(marks.newest?.number).toBe(2);
    group.written = true;
    sim.runSync(sim.now + 60_000);
    nodeRecord.settle();
    expect([marks.newest?.number, group.told]).toEqual([3, ['own 2', 'own 3']]);
  });

  it('reveal a rollback if a peer remembers a missing one, unless it is very old', () => {
    const nodeRecord = new FakeNodeRecord();
    const { marks } = start(nodeRecord);
    nodeRecord.settle();
    const own = marks.newest as DirectoryMark;
    expect(marks.lacks(own)).toBe(false);
    expect(marks.lacks({ ...own, nonce: OTHER.nonce })).toBe(true);
    expect(marks.lacks(OTHER)).toBe(true);
    const kept = Array.from({ length: 1024 }, (_, i) => ({ number: i + 500, nonce: OTHER.nonce }));
    nodeRecord.bytes = encodeMarks({ own: kept, known: new Map(), sure: null, genesisFrames: [] });
    expect(start(nodeRecord).marks.lacks(OTHER)).toBe(false);
  });

  it('are not sent while a group is in doubt, and restart above the missing ones', () => {
    const nodeRecord = new FakeNodeRecord();
    const groups = GROUPS.map((id) => new FakeGroup(id));
    const [first, second] = groups as [FakeGroup, FakeGroup];
    const { marks } = start(nodeRecord, ...groups);
    nodeRecord.settle();
    marks.wentBack(OTHER);
    expect([first.lacks, second.lacks, marks.newest]).toEqual(['something', 'something', null]);
    first.lacks = 'nothing';
    marks.caughtUp(first.id);
    nodeRecord.settle();
    // After a crash, the same peers report the same rollback-detection marks again.
    expect(marks.newest).toBeNull();
    expect(start(nodeRecord).marks.lacks(OTHER)).toBe(true);
    second.lacks = 'nothing';
    marks.caughtUp(second.id);
    nodeRecord.settle();
    expect(marks.newest?.number).toBe(8);
    expect(marks.lacks(OTHER)).toBe(false);
    expect(first.told).toEqual(['own 1', 'own 8']);
  });

  it('also put later groups in doubt, whether or not their logs are here', () => {
    const nodeRecord = new FakeNodeRecord();
    const group = new FakeGroup();
    const { marks } = start(nodeRecord, group);
    marks.wentBack(OTHER);
    group.lacks = 'nothing';
    marks.caughtUp(group.id);
    nodeRecord.settle();
    const [here = group.id, later = group.id] = GROUPS;
    const next = start(nodeRecord).marks;
    expect([next.isSure(here), next.isSure(later)]).toEqual([true, false]);
    next.caughtUp(later);
    nodeRecord.settle();
    expect(start(nodeRecord).marks.isSure(later)).toBe(true);
  });

  it('of others are remembered and passed on, the newest of each', () => {
    const nodeRecord = new FakeNodeRecord();
    const group = new FakeGroup();
    const { marks } = start(nodeRecord, group);
    nodeRecord.settle();
    marks.receive(N2, OTHER, N3);
    marks.receive(N2, { ...OTHER, number: 5 }, N3);
    marks.receive(N2, OTHER, N2);
    nodeRecord.settle();
    expect(start(nodeRecord).marks.knownOf(N2)).toEqual(OTHER);
    expect(group.told).toEqual(['own 1', 'n2 7']);
  });

  it('do not keep a node from starting on a full disk, and are written later', () => {
    const nodeRecord = new FakeNodeRecord();
    nodeRecord.full = true;
    const group = new FakeGroup();
    const { sim, marks, begun, faults } = start(nodeRecord, group);
    nodeRecord.settle();
    expect([begun(), marks.newest, faults]).toEqual([true, null, []]);
    nodeRecord.full = false;
    sim.runSync(60_000);
    nodeRecord.settle();
    expect(marks.newest?.number).toBe(1);
  });

  it('are on disk when the node has closed', () => {
    const nodeRecord = new FakeNodeRecord();
    const { marks } = start(nodeRecord);
    nodeRecord.settle();
    marks.receive(N2, OTHER, N2);
    marks.receive(N3, OTHER, N3);
    let closed = false;
    marks.close(() => {
      closed = true;
    });
    nodeRecord.write();
    expect(closed).toBe(false);
    nodeRecord.write();
    expect([closed, nodeRecord.record.known.size]).toEqual([true, 2]);
  });

  it('do not exist without a node record, so no rollback is reported', () => {
    const { marks, begun } = start(undefined);
    expect([begun(), marks.newest, marks.lacks(OTHER)]).toEqual([true, null, false]);
    marks.receive(N2, OTHER, N2);
    expect(marks.knownOf(N2)).toEqual(OTHER);
  });

  it('are empty if the record is invalid, or of a later version', () => {
    for (const bytes of [[], [9], [1, 200], [1, 1, 1, 2, 3]]) {
      expect(decodeMarks(new Uint8Array(bytes))).toEqual({
        own: [],
        known: new Map(),
        sure: null,
        genesisFrames: [],
      });
    }
  });
});

it('a record shows which groups have not recovered from a rollback', () => {
  const [one, other] = GROUPS as [GroupId, GroupId];
  const record = (sure: MarkRecord['sure']) =>
    encodeMarks({ own: [], known: new Map(), sure, genesisFrames: [] });
  expect(isRolledBack(new Uint8Array(0), one)).toBe(false);
  expect(isRolledBack(record(null), one)).toBe(false);
  expect([one, other].map((group) => isRolledBack(record([one]), group))).toEqual([false, true]);
});

it('a record keeps the newest genesis entries that fit', () => {
  const births = Array.from({ length: 5 }, (_, i) => new Uint8Array(20_000).fill(i));
  const kept = births.reduce<readonly Uint8Array[]>(withGenesisFrame, []);
  expect(kept.map(([first]) => first)).toEqual([2, 3, 4]);
  const record = { own: [], known: new Map(), sure: null, genesisFrames: kept };
  expect(decodeMarks(encodeMarks(record))).toEqual(record);
  // This is the record format from before genesis entries were stored.
  const older = encodeMarks({ ...record, genesisFrames: [] }).slice(0, -1);
  expect(decodeMarks(older)).toEqual({ ...record, genesisFrames: [] });
  expect(withGenesisFrame(kept, new Uint8Array(100_000))).toHaveLength(1);
});
