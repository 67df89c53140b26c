import {
  type Bond,
  cursor,
  type Entry,
  fromHex,
  type GroupId,
  type GroupLog,
  type MemberKey,
  type NodeRecord,
  SmaltiError,
  toClusterId,
  toHex,
} from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import type { Greeting, Mark } from '@smalti/wire/internal';
import { describe, expect, it } from 'vitest';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import { Bonds } from '../../src/peers/bonds.ts';
import { GenerationExchange, type GenerationExchangeDeps } from '../../src/rollback/generation-exchange.ts';
import {
  decodeGenerationRecord,
  EMPTY_RECORD,
  encodeGenerationRecord,
  type Generation,
  type GenerationRecord,
  isRolledBack,
  withGenesisFrame,
} from '../../src/rollback/generation-record.ts';
import { RollbackDetector, type WatchedGroup } from '../../src/rollback/rollback-detector.ts';

const N1 = `n1@${'2d'.repeat(16)}` as MemberKey;
const N2 = `n2@${'0f'.repeat(16)}` as MemberKey;
const N3 = `n3@${'1e'.repeat(16)}` as MemberKey;
const GROUPS = ['a1', 'b2'].map((byte) => byte.repeat(32) as GroupId);
const OTHER: Generation = { number: 7, nonce: '0123456789abcdef' };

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

  get record(): GenerationRecord {
    return decodeGenerationRecord(this.bytes);
  }
}

class FakeGroup implements WatchedGroup {
  readonly id: GroupId;
  readonly calls: string[] = [];
  possibleLoss: WatchedGroup['possibleLoss'] = 'nothing';
  written = false;

  constructor(id = GROUPS[0] as GroupId) {
    this.id = id;
  }

  wasWritten(): boolean {
    return this.written;
  }

  suspectLogLoss(): void {
    this.possibleLoss = 'something';
  }

  broadcastGeneration(owner: MemberKey | null, generation: Generation): void {
    this.calls.push(`${owner?.slice(0, 2) ?? 'own'} ${generation.number}`);
  }
}

function start(nodeRecord: FakeNodeRecord | undefined, ...groups: readonly FakeGroup[]) {
  const sim = new Simulation();
  const { clock, random } = sim.node('n1').ports;
  const faults: SmaltiError[] = [];
  const detector = new RollbackDetector(nodeRecord, {
    clock,
    random,
    everyMs: 60_000,
    fail: (e) => faults.push(e),
  });
  let begun = false;
  detector.begin(() => {
    begun = true;
  });
  for (const group of groups) detector.addGroup(group);
  return { sim, detector, faults, begun: () => begun };
}

/** One group on this node, with a record of its engine's inputs. */
class OneGroup {
  readonly calls: unknown[] = [];
  /** True if this node takes part in the group. */
  begun = true;
  isEnded = false;
  readonly exchange: GenerationExchange;
  readonly #driver = {
    doubt: false,
    durableTerm: 1,
    step: (input: unknown) => {
      this.#driver.doubt = true;
      this.calls.push(input);
    },
  };

  constructor(directory: RollbackDetector, group = GROUPS[0] as GroupId, last = 5) {
    const port = {
      context: { self: N1, consensus: UNINITIALIZED_CONSENSUS, note: () => {} },
      log: { group, last: cursor(1, last), hardState: { term: 1, vote: null } } as unknown as GroupLog,
      bonds: new Bonds(),
      wire: { sendControl: () => true },
      driver: () => (this.begun ? this.#driver : null),
      isEnded: () => this.isEnded,
    };
    this.exchange = new GenerationExchange(directory, port as unknown as GenerationExchangeDeps);
  }
}

/** A connection to the peer n2. */
const BOND = { peer: { id: 'n2', incarnation: '0f'.repeat(16) }, protocol: 2 } as Bond;

describe('a group in a directory that was rolled back', () => {
  function directory(): RollbackDetector {
    const nodeRecord = new FakeNodeRecord();
    const { detector } = start(nodeRecord);
    nodeRecord.settle();
    return detector;
  }

  it('starts in doubt if the rollback was already known', () => {
    const group = new OneGroup(directory());
    group.begun = false;
    group.exchange.checkHello(BOND, { known: OTHER, term: 3 } as Greeting);
    expect([group.exchange.possibleLoss, group.calls]).toEqual(['something', []]);
    group.begun = true;
    group.exchange.begin({ frame: new Uint8Array(1) } as Entry);
    expect(group.calls).toEqual([
      { type: 'rolled-back', reporter: null, term: 0 },
      { type: 'rolled-back', reporter: N2, term: 3 },
    ]);
    expect(group.exchange.possibleLoss).toBe('something');
  });

  it('is also in doubt if another group detected it, through a peer that knows none of its terms', () => {
    const detector = directory();
    const [one, other] = GROUPS.map((id) => new OneGroup(detector, id)) as [OneGroup, OneGroup];
    one.exchange.receive(BOND, { ...OTHER, of: N1 } as Mark);
    const doubt = [{ type: 'rolled-back', reporter: null, term: 0 }];
    expect([one.calls, other.calls]).toEqual([doubt, doubt]);
  });

  it('is not waited for while it is uninitialized, or after it has ended', () => {
    const detector = directory();
    const uninitialized = new OneGroup(detector, GROUPS[0], 0);
    uninitialized.begun = false;
    const left = new OneGroup(detector, GROUPS[1]);
    detector.recordRollback(OTHER);
    expect([
      uninitialized.exchange.possibleLoss,
      left.exchange.possibleLoss,
      detector.isLogTrusted(uninitialized.exchange.id),
    ]).toEqual(['all', 'something', false]);
    left.isEnded = true;
    uninitialized.exchange.caughtUp();
    expect(left.exchange.possibleLoss).toBe('all');
    expect(detector.lacksGeneration(OTHER)).toBe(false);
  });
});

describe('the generations of a directory', () => {
  it('are sent only once they are on disk', () => {
    const nodeRecord = new FakeNodeRecord();
    const group = new FakeGroup();
    const { detector, begun } = start(nodeRecord, group);
    expect([detector.newest, begun(), group.calls]).toEqual([null, false, []]);
    nodeRecord.write();
    expect([detector.newest?.number, begun(), group.calls]).toEqual([1, true, ['own 1']]);
    expect(nodeRecord.record.own).toEqual([detector.newest]);
  });

  it('are made at each start, and once a minute if something was written', () => {
    const nodeRecord = new FakeNodeRecord();
    start(nodeRecord);
    nodeRecord.settle();
    const group = new FakeGroup();
    const { sim, detector } = start(nodeRecord, group);
    nodeRecord.settle();
    expect(detector.newest?.number).toBe(2);
    sim.runSync(600_000);
    nodeRecord.settle();
    expect(detector.newest?.number).toBe(2);
    group.written = true;
    sim.runSync(sim.now + 60_000);
    nodeRecord.settle();
    expect([detector.newest?.number, group.calls]).toEqual([3, ['own 2', 'own 3']]);
  });

  it('reveal a rollback if a peer remembers a missing one, unless it is very old', () => {
    const nodeRecord = new FakeNodeRecord();
    const { detector } = start(nodeRecord);
    nodeRecord.settle();
    const own = detector.newest as Generation;
    expect(detector.lacksGeneration(own)).toBe(false);
    expect(detector.lacksGeneration({ ...own, nonce: OTHER.nonce })).toBe(true);
    expect(detector.lacksGeneration(OTHER)).toBe(true);
    const kept = Array.from({ length: 1024 }, (_, i) => ({ number: i + 500, nonce: OTHER.nonce }));
    nodeRecord.bytes = encodeGenerationRecord({
      own: kept,
      known: new Map(),
      recoveredGroups: null,
      genesisFrames: [],
    });
    expect(start(nodeRecord).detector.lacksGeneration(OTHER)).toBe(false);
  });

  it('are not sent while a group is in doubt, and restart above the missing ones', () => {
    const nodeRecord = new FakeNodeRecord();
    const groups = GROUPS.map((id) => new FakeGroup(id));
    const [first, second] = groups as [FakeGroup, FakeGroup];
    const { detector } = start(nodeRecord, ...groups);
    nodeRecord.settle();
    detector.recordRollback(OTHER);
    expect([first.possibleLoss, second.possibleLoss, detector.newest]).toEqual([
      'something',
      'something',
      null,
    ]);
    first.possibleLoss = 'nothing';
    detector.caughtUp(first.id);
    nodeRecord.settle();
    // After a crash, the same peers report the same generations again.
    expect(detector.newest).toBeNull();
    expect(start(nodeRecord).detector.lacksGeneration(OTHER)).toBe(true);
    second.possibleLoss = 'nothing';
    detector.caughtUp(second.id);
    nodeRecord.settle();
    expect(detector.newest?.number).toBe(8);
    expect(detector.lacksGeneration(OTHER)).toBe(false);
    expect(first.calls).toEqual(['own 1', 'own 8']);
  });

  it('also put later groups in doubt, whether or not their logs are here', () => {
    const nodeRecord = new FakeNodeRecord();
    const group = new FakeGroup();
    const { detector } = start(nodeRecord, group);
    detector.recordRollback(OTHER);
    group.possibleLoss = 'nothing';
    detector.caughtUp(group.id);
    nodeRecord.settle();
    const [here = group.id, later = group.id] = GROUPS;
    const next = start(nodeRecord).detector;
    expect([next.isLogTrusted(here), next.isLogTrusted(later)]).toEqual([true, false]);
    next.caughtUp(later);
    nodeRecord.settle();
    expect(start(nodeRecord).detector.isLogTrusted(later)).toBe(true);
  });

  it('of others are remembered and passed on, the newest of each', () => {
    const nodeRecord = new FakeNodeRecord();
    const group = new FakeGroup();
    const { detector } = start(nodeRecord, group);
    nodeRecord.settle();
    detector.receive(N2, OTHER, N3);
    detector.receive(N2, { ...OTHER, number: 5 }, N3);
    detector.receive(N2, OTHER, N2);
    nodeRecord.settle();
    expect(start(nodeRecord).detector.newestKnownFor(N2)).toEqual(OTHER);
    expect(group.calls).toEqual(['own 1', 'n2 7']);
  });

  it('do not keep a node from starting on a full disk, and are written later', () => {
    const nodeRecord = new FakeNodeRecord();
    nodeRecord.full = true;
    const group = new FakeGroup();
    const { sim, detector, begun, faults } = start(nodeRecord, group);
    nodeRecord.settle();
    expect([begun(), detector.newest, faults]).toEqual([true, null, []]);
    nodeRecord.full = false;
    sim.runSync(60_000);
    nodeRecord.settle();
    expect(detector.newest?.number).toBe(1);
  });

  it('are on disk when the node has closed', () => {
    const nodeRecord = new FakeNodeRecord();
    const { detector } = start(nodeRecord);
    nodeRecord.settle();
    detector.receive(N2, OTHER, N2);
    detector.receive(N3, OTHER, N3);
    let closed = false;
    detector.close(() => {
      closed = true;
    });
    nodeRecord.write();
    expect(closed).toBe(false);
    nodeRecord.write();
    expect([closed, nodeRecord.record.known.size]).toEqual([true, 2]);
  });

  it('do not exist without a node record, so no rollback is reported', () => {
    const { detector, begun } = start(undefined);
    expect([begun(), detector.newest, detector.lacksGeneration(OTHER)]).toEqual([true, null, false]);
    detector.receive(N2, OTHER, N2);
    expect(detector.newestKnownFor(N2)).toEqual(OTHER);
  });

  it('are empty if the record is invalid, or of a later version', () => {
    for (const bytes of [[], [9], [1, 200], [1, 1, 1, 2, 3]]) {
      expect(decodeGenerationRecord(new Uint8Array(bytes))).toEqual({
        own: [],
        known: new Map(),
        recoveredGroups: null,
        genesisFrames: [],
      });
    }
  });
});

it('a record shows which groups have not recovered from a rollback', () => {
  const [one, other] = GROUPS as [GroupId, GroupId];
  const record = (recoveredGroups: GenerationRecord['recoveredGroups']) =>
    encodeGenerationRecord({ own: [], known: new Map(), recoveredGroups, genesisFrames: [] });
  expect(isRolledBack(new Uint8Array(0), one)).toBe(false);
  expect(isRolledBack(record(null), one)).toBe(false);
  expect([one, other].map((group) => isRolledBack(record([one]), group))).toEqual([false, true]);
});

it('a record keeps the newest genesis entries that fit', () => {
  const births = Array.from({ length: 5 }, (_, i) => new Uint8Array(20_000).fill(i));
  const kept = births.reduce<readonly Uint8Array[]>(withGenesisFrame, []);
  expect(kept.map(([first]) => first)).toEqual([2, 3, 4]);
  const record = { own: [], known: new Map(), recoveredGroups: null, genesisFrames: kept };
  expect(decodeGenerationRecord(encodeGenerationRecord(record))).toEqual(record);
  // This is the record format from before genesis entries were stored.
  const older = encodeGenerationRecord({ ...record, genesisFrames: [] }).slice(0, -1);
  expect(decodeGenerationRecord(older)).toEqual({ ...record, genesisFrames: [] });
  expect(withGenesisFrame(kept, new Uint8Array(100_000))).toHaveLength(1);
});

describe('the digests in the node record', () => {
  const cluster = toClusterId('c3'.repeat(16));
  const points = [
    { at: cursor(0, 0), digest: 0n },
    { at: cursor(2, 300), digest: 0xfedc_ba98_7654_3210n },
  ];
  const record = { ...EMPTY_RECORD, own: [OTHER], digests: [{ cluster, kind: 1, points }] };
  /** Release 0.9.0 reads the first line, and ignores the rest. */
  const SAMPLE = [
    '0101070123456789abcdef00000000',
    `2801${cluster}0102`,
    '00000000000000000000',
    'ac0202fedcba9876543210',
  ].join('');

  it('keep their stored form', () => {
    expect(toHex(encodeGenerationRecord(record))).toBe(SAMPLE);
    expect(decodeGenerationRecord(fromHex(SAMPLE))).toEqual(record);
  });

  it('do not cost the generations if they cannot be read', () =>
    expect(decodeGenerationRecord(fromHex(SAMPLE.replace('2801', '2802')))).toEqual({
      ...EMPTY_RECORD,
      own: [OTHER],
    }));
});
