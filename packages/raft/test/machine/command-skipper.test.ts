import {
  type Configuration,
  type Entry,
  EntryKind,
  type Index,
  type SmaltiError,
  type Term,
} from '@smalti/core';
import { toChunkName } from '@smalti/core/checkpoint';
import { encodeOutcome } from '@smalti/core-internal';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { GroupError } from '../../src/api/errors.ts';
import type { SkipOptions, SkippedCommand } from '../../src/api/skips.ts';
import { type Consensus, UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import type { PeerView } from '../../src/engine/view.ts';
import { type EntryName, nameOfEntry } from '../../src/formats/skip.ts';
import type { MachineFailure } from '../../src/machine/applier.ts';
import { CommandSkipper } from '../../src/machine/command-skipper.ts';
import { SkipsInLog } from '../../src/machine/skips-in-log.ts';
import { MemberReports } from '../../src/members/member-reports.ts';
import { configuration, key } from '../engine/support/members.ts';
import { ScriptedLog } from './support/applier-harness.ts';

/** Returns n1's view of its group. */
function createConsensus(world: World): Consensus {
  return {
    ...UNINITIALIZED_CONSENSUS,
    get leads() {
      return world.leads;
    },
    get leader() {
      return world.leads ? null : key('n2');
    },
    get term() {
      return world.term;
    },
    get configuration() {
      return world.members;
    },
    get changing() {
      return world.changing;
    },
    get commit() {
      return world.commit;
    },
    termAt: (index) => world.script.entries[index - 1]?.term,
    peerOf: (member) => ({ responsive: member !== key(world.unresponsive) }) as PeerView,
  };
}

/** The command skipper of the leader n1, whose state machine has failed on the command in the log. */
class World {
  readonly sim = new Simulation();
  readonly ports = this.sim.node('n1').ports;
  readonly script = new ScriptedLog(this.ports.hasher);
  readonly poison = this.script.addCommand('poison');
  readonly name = nameOfEntry(this.poison);
  leads = true;
  accepts = true;
  changing = false;
  unresponsive = 'n9';
  term = 2 as Term;
  commit = this.poison.index;
  members: Configuration = configuration(['n1', 'n2'], ['n3']);
  failure: MachineFailure | null = {
    at: { index: this.name.index, term: this.name.term },
    command: this.name,
  };
  readonly reportedSkips: SkippedCommand[] = [];
  readonly outcomes: (SkippedCommand | string)[] = [];
  readonly consensus: Consensus = createConsensus(this);
  readonly skipsInLog = new SkipsInLog(this.consensus);
  readonly reports = new MemberReports(
    { consensus: this.consensus, send: () => true, wake: () => {} },
    1_000,
  );
  readonly skipper = new CommandSkipper(
    this.skipsInLog,
    {
      self: key('n1'),
      platform: this.ports as never,
      consensus: this.consensus,
      propose: (drafts) => {
        if (!this.accepts) return null;
        const [draft] = drafts;
        const entry = this.script.add(EntryKind.skip, draft?.payload ?? new Uint8Array());
        this.skipsInLog.written([entry]);
        return [entry];
      },
    },
    this,
    this.reports,
    (skipped) => this.reportedSkips.push(skipped),
  );

  constructor() {
    this.receiveReport('n2', 'n3');
  }

  receiveReport(...names: string[]): void {
    for (const name of names) this.failed(name, this.name);
  }

  /** The member reports the entry on which its state machine has failed. */
  failed(name: string, failed: EntryName | null): void {
    this.reports.received(key(name), { cut: null, format: 0, machine: 1, wanted: 0 as Index, failed });
  }

  ask(options: Partial<SkipOptions> = {}, index: number = this.name.index): void {
    this.skipper.skip(index, { reason: 'why', ...options }).then(
      (skipped) => this.outcomes.push(skipped),
      ({ code, details }: SmaltiError) =>
        this.outcomes.push(code === 'SKIP_REFUSED' ? String(details.reason) : code),
    );
  }

  /** Requests a skip and returns the immediate outcome. */
  async asked(options: Partial<SkipOptions> = {}, index?: number): Promise<unknown> {
    this.ask(options, index);
    await this.sim.runFor(1);
    return this.outcomes.shift() ?? null;
  }

  commitTo(index: number): void {
    this.commit = index as Index;
    this.skipper.committed(this.commit);
  }

  get written(): readonly Entry[] {
    return this.script.entries.filter(({ kind }) => kind === EntryKind.skip);
  }
}

describe('a request that the leader skip a command', () => {
  it('is written once, and answered when it is committed', async () => {
    const world = new World();
    expect(await world.asked()).toBeNull();
    expect(await world.asked({ reason: 'again' })).toBeNull();
    expect(world.written.length).toBe(1);
    expect(world.skipper.holdsReads).toBe(true);
    const at = { index: 3, term: 2 };
    world.commitTo(3);
    await world.sim.runFor(1);
    const skipped = { entry: { index: 2, term: 2 }, at, by: 'n1', reason: 'why' };
    expect(world.outcomes).toEqual([skipped, skipped]);
    expect(world.reportedSkips).toEqual([skipped]);
    expect(world.skipper.skipped).toEqual([skipped]);
    expect(world.skipper.failure).toMatchObject({ skippable: true, skippedBy: at });
    expect(world.skipper.holdsReads).toBe(false);
    world.commitTo(4);
    expect(world.reportedSkips.length).toBe(1);
    // The skip completes regardless of which node leads by then.
    world.leads = false;
    world.outcomes.length = 0;
    expect(await world.asked()).toEqual(skipped);
  });

  it.each<[string, string, (world: World) => void]>([
    ['a voter has not reported', 'not-all-failed', (world) => world.reports.bonded(key('n2'))],
    ['a learner has not reported', 'not-all-failed', (world) => world.reports.bonded(key('n3'))],
    ['a member reports that its machine works', 'not-all-failed', (world) => world.failed('n2', null)],
    ['a member has been silent lately', 'not-all-failed', (world) => (world.unresponsive = 'n3')],
    ['the reports are of another term', 'not-all-failed', (world) => (world.term = 3 as Term)],
    [
      'a member has failed at an entry of another term',
      'not-all-failed',
      (world) => world.failed('n2', { ...world.name, term: 1 as Term }),
    ],
    [
      'a member has failed at another command at that index',
      'not-all-failed',
      (world) => world.failed('n2', { ...world.name, checksum: world.name.checksum ^ 1 }),
    ],
    [
      'a member has failed at another index',
      'not-all-failed',
      (world) => world.failed('n3', { ...world.name, index: 9 as Index }),
    ],
    [
      'an incoming member has not reported',
      'not-all-failed',
      (world) => (world.members = configuration(['n1', 'n2', 'n4'], ['n3'], ['n1', 'n2'])),
    ],
    [
      'an outgoing member has not reported',
      'not-all-failed',
      (world) => (world.members = configuration(['n1', 'n2'], ['n3'], ['n1', 'n2', 'n4'])),
    ],
    ['a membership change is in progress', 'changing', (world) => (world.changing = true)],
    [
      'the log shows that a majority had applied it',
      'applied',
      (world) => {
        const payload = encodeOutcome({
          verdict: 'agreed',
          marker: 2 as Index,
          root: toChunkName('ab'.repeat(32)),
        });
        world.skipsInLog.written([world.script.add(EntryKind.outcome, payload)]);
      },
    ],
    ['the leader’s machine works', 'not-failed', (world) => (world.failure = null)],
    [
      'the leader’s machine needs another program',
      'not-a-command',
      (world) => (world.failure = { at: { index: world.name.index, term: world.name.term }, command: null }),
    ],
    ['the node does not lead', 'not-leader', (world) => (world.leads = false)],
    ['the leader is transferring leadership', 'not-leader', (world) => (world.accepts = false)],
  ])('is refused if %s', async (_, reason, change) => {
    const world = new World();
    change(world);
    expect(await world.asked()).toBe(reason);
    expect(world.written).toEqual([]);
  });

  it.each([0, -1, 1.5, Number.NaN])(
    'is refused for %s, which is not the index of any entry',
    async (index) => {
      expect(await new World().asked({}, index)).toBe('BAD_OPTION');
    },
  );

  it('ignores reports received while the node does not lead', async () => {
    const world = new World();
    world.reports.bonded(key('n2'));
    world.leads = false;
    world.receiveReport('n2');
    world.leads = true;
    expect(await world.asked()).toBe('not-all-failed');
    world.receiveReport('n2');
    expect(await world.asked()).toBeNull();
    expect(world.written.length).toBe(1);
  });

  it('reports if another leader replaced the skip before the commit', async () => {
    const world = new World();
    world.ask();
    const [entry] = world.script.entries.splice(2, 1) as [Entry];
    world.script.entries.push({ ...entry, term: 3 as Term });
    world.commitTo(3);
    await world.sim.runFor(1);
    expect(world.outcomes).toEqual(['overtaken']);
    expect(world.skipper.skipped).toEqual([]);
  });

  it('ends at the deadline, on abort, and when the group ends', async () => {
    const world = new World();
    world.ask({ timeoutMs: 50 });
    await world.sim.runFor(51);
    const stop = new AbortController();
    world.ask({ signal: stop.signal });
    stop.abort();
    world.ask();
    world.skipper.close(new GroupError('GROUP_CLOSED', 'closed'));
    world.ask();
    await world.sim.runFor(1);
    expect(world.outcomes).toEqual(['TIMEOUT', 'ABORTED', 'GROUP_CLOSED', 'GROUP_CLOSED']);
  });
});
