import {
  type Configuration,
  type Cursor,
  cursor,
  type Entry,
  EntryKind,
  type Index,
  type Term,
} from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import { decodeMachineVersion } from '@smalti/core-internal';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { Retry } from '../../src/async/retry.ts';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import { VersionRaiser } from '../../src/machine/version-raiser.ts';
import { MemberReports } from '../../src/members/member-reports.ts';
import { configuration, key } from '../engine/support/members.ts';

const REPEAT_MS = 200;

/** The version raiser of n1, and its view of the group. */
class World {
  readonly sim = new Simulation();
  leads = true;
  term = 2 as Term;
  leader: string | null = null;
  activeVersion = 1;
  applied: Cursor = cursor(2, 10);
  members: Configuration = configuration(['n1', 'n2', 'n3']);
  accepts = true;
  readonly written: number[] = [];
  readonly notes: string[] = [];
  readonly reports: MemberReports;
  readonly raiser: VersionRaiser;

  constructor(newest = 3, base = 0) {
    const world = this;
    const consensus = {
      ...UNINITIALIZED_CONSENSUS,
      get leads() {
        return world.leads;
      },
      get term() {
        return world.term;
      },
      get leader() {
        return world.leader === null ? null : key(world.leader);
      },
      get configuration() {
        return world.members;
      },
    };
    const version = {
      supported: { newest, oldest: 1 },
      base,
      get current() {
        return world.activeVersion;
      },
    };
    const context = {
      self: key('n1'),
      consensus,
      applied: () => this.applied,
      send: () => true,
      propose: (drafts: readonly EntryDraft[]) => this.#propose(drafts),
      note: (_: string, text: string) => this.notes.push(text),
      wake: () => this.raiser.poll(),
    };
    const again = new Retry(this.sim.node('n1').ports.clock, REPEAT_MS, () => this.raiser.poll());
    this.reports = new MemberReports(context, REPEAT_MS);
    this.raiser = new VersionRaiser(context, version, this.reports, again);
  }

  receiveReport(name: string, machine: number): void {
    this.reports.received(key(name), { cut: null, format: 0, machine, wanted: 0 as Index, failed: null });
  }

  #propose(drafts: readonly EntryDraft[]): readonly Entry[] | null {
    if (!this.accepts) return null;
    const [draft] = drafts;
    expect(draft?.kind).toBe(EntryKind.version);
    this.written.push(decodeMachineVersion(draft?.payload ?? new Uint8Array()));
    return [{ index: (this.applied.index + 1) as Index, term: this.term } as Entry];
  }
}

describe('a leader', () => {
  it('raises the version to what every member supports, once all have reported', () => {
    const world = new World();
    world.receiveReport('n2', 3);
    expect(world.written).toEqual([]);
    world.receiveReport('n3', 2);
    expect(world.written).toEqual([2]);
    expect(world.notes).toEqual(['every member supports version 2 of the state machine: activating it']);
  });

  it('raises the version to the base at once, and waits for every member before it goes further', () => {
    const world = new World(8, 7);
    world.raiser.poll();
    expect(world.written).toEqual([7]);
    [world.applied, world.activeVersion] = [cursor(2, 11), 7];
    world.receiveReport('n2', 8);
    expect([world.written, world.raiser.blockers()]).toEqual([[7], [key('n3')]]);
    world.receiveReport('n3', 8);
    expect(world.written).toEqual([7, 8]);
  });

  it('does not overrule a member that reports a version below the base', () => {
    const world = new World(7, 7);
    world.receiveReport('n2', 6);
    expect([world.written, world.raiser.blockers()]).toEqual([[6], [key('n2')]]);
  });

  it('writes no second entry while one is unapplied, and none for the version in force', () => {
    const world = new World();
    for (const name of ['n2', 'n3']) world.receiveReport(name, 2);
    world.receiveReport('n3', 3);
    world.receiveReport('n2', 3);
    expect(world.written).toEqual([2]);
    [world.applied, world.activeVersion] = [cursor(2, 11), 2];
    world.raiser.poll();
    world.raiser.poll();
    expect(world.written).toEqual([2, 3]);
    [world.applied, world.activeVersion] = [cursor(2, 12), 3];
    world.raiser.poll();
    expect(world.written).toEqual([2, 3]);
  });

  it('waits for learners and outgoing voters, and for no other node', () => {
    const world = new World();
    world.members = configuration(['n1', 'n2'], ['n4'], ['n1', 'n3']);
    for (const name of ['n2', 'n3', 'n5']) world.receiveReport(name, 2);
    expect(world.written).toEqual([]);
    world.receiveReport('n4', 1);
    expect(world.written).toEqual([]);
    world.receiveReport('n4', 2);
    expect(world.written).toEqual([2]);
    const joint = new World();
    joint.members = configuration(['n1', 'n2'], [], ['n1', 'n3']);
    joint.receiveReport('n2', 2);
    expect(joint.written).toEqual([]);
  });

  it.each(['bonded', 'unbonded'] as const)(
    'forgets a member’s report when it is %s, as it may run another program now',
    (change) => {
      const world = new World();
      world.receiveReport('n2', 2);
      world.reports[change](key('n2'));
      world.receiveReport('n3', 2);
      expect(world.written).toEqual([]);
      world.receiveReport('n2', 2);
      expect(world.written).toEqual([2]);
    },
  );

  it('ignores reports of another term, and waits until it has applied an entry of its own', () => {
    const world = new World();
    world.receiveReport('n2', 2);
    world.term = 3 as Term;
    world.receiveReport('n3', 2);
    expect(world.written).toEqual([]);
    world.receiveReport('n2', 2);
    expect(world.written).toEqual([]);
    world.applied = cursor(3, 11);
    world.raiser.poll();
    expect(world.written).toEqual([2]);
  });

  it('ignores reports while it does not lead', () => {
    const world = new World();
    world.leads = false;
    for (const name of ['n2', 'n3']) world.receiveReport(name, 2);
    world.leads = true;
    world.raiser.poll();
    expect(world.written).toEqual([]);
  });

  it('retries a proposal that failed', async () => {
    const world = new World();
    world.accepts = false;
    for (const name of ['n2', 'n3']) world.receiveReport(name, 2);
    world.accepts = true;
    expect(world.written).toEqual([]);
    await world.sim.runFor(REPEAT_MS + 1);
    expect(world.written).toEqual([2]);
  });
});
