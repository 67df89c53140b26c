import type { GroupStatus } from '@smalti/raft';
import { describe, expect, it } from 'vitest';
import { checkpointsAreComplete } from '../src/invariants/checkpoints-are-complete.ts';
import { followersMakeProgress } from '../src/invariants/followers-make-progress.ts';
import { jointConsensusEnds } from '../src/invariants/joint-consensus-ends.ts';
import { noResourceLeaks } from '../src/invariants/no-resource-leaks.ts';
import { onlineMeansCaughtUp } from '../src/invariants/online-means-caught-up.ts';
import { readinessIsAccurate } from '../src/invariants/readiness-is-accurate.ts';
import { statusIsAccurate } from '../src/invariants/status-is-accurate.ts';
import type { CheckerFactory, HealthySince } from '../src/observe/checker.ts';
import { FaultBudget } from '../src/world/fault-budget.ts';
import { fakeRoot, MEMBERS, Scenario } from './scenario.ts';

/** Returns an invariant's verdict on events that follow a healthy history. */
function violationAfter(
  invariant: CheckerFactory,
  happens: (scenario: Scenario, marker: number) => void,
): string | null {
  const scenario = new Scenario(invariant);
  happens(scenario, scenario.checkpoint());
  return scenario.violated;
}

/** Makes a node report its status repeatedly for the given time. */
function reportStatus(
  scenario: Scenario,
  node: string,
  forMs: number,
  says: Partial<GroupStatus>,
  sound: Partial<HealthySince> = {},
): void {
  const sync = { session: null, failure: null, totals: {} };
  const log = { first: 1, last: scenario.storedLog.last, bytes: 0 };
  const status = { term: 2, log, sync, checkpoints: null, ...says } as unknown as GroupStatus;
  for (const end = scenario.time + forMs; scenario.time < end; scenario.time += 100)
    scenario.oracle.statusPolled(node, status, {
      ofNode: () => 0,
      ofLink: () => 0,
      between: () => 0,
      isHonest: true,
      ...sound,
    });
}

describe('joint configurations are left in time', () => {
  it.each([
    ['a leader that stays in one', 4_000, MEMBERS.slice(1), {}, 'has not left it'],
    ['one that has had no time yet', 800, MEMBERS.slice(1), {}, null],
    ['one that has left it', 4_000, [], {}, null],
    ['one whose disk is full', 4_000, MEMBERS.slice(1), { ofNode: () => Number.POSITIVE_INFINITY }, null],
  ] as const)('checks %s', (_what, forMs, outgoing, sound, output) => {
    const happens = (scenario: Scenario): void => {
      scenario.changeMembers(outgoing);
      reportStatus(scenario, 'n1', forMs, { role: 'leader' }, sound);
    };
    if (output === null) expect(violationAfter(jointConsensusEnds, happens)).toBeNull();
    else expect(violationAfter(jointConsensusEnds, happens)).toContain(output);
  });
});

it('a joint configuration may wait to be committed while voters catch up from faulty providers', () => {
  const happens =
    (isHonest: boolean) =>
    (scenario: Scenario): void => {
      scenario.changeMembers(MEMBERS.slice(1), ['n1']);
      reportStatus(scenario, 'n1', 4_000, { role: 'leader' }, { isHonest });
    };
  expect(violationAfter(jointConsensusEnds, happens(true))).toContain('has not left it');
  expect(violationAfter(jointConsensusEnds, happens(false))).toBeNull();
});

describe('a follower makes progress', () => {
  const lacking =
    (forMs: number, has: number, sound: Partial<HealthySince> = {}) =>
    (scenario: Scenario, at: number) => {
      scenario.oracle.leaders.set(2, 'n1');
      reportStatus(scenario, 'n1', 100, { role: 'leader', committed: scenario.at(at + 1) });
      reportStatus(scenario, 'n2', forMs, { committed: scenario.at(at + has) }, sound);
    };

  it('fails when it lags for long although its leader is reachable', () => {
    expect(violationAfter(followersMakeProgress, lacking(7_000, 0))).toContain('it has made no progress');
    expect(violationAfter(followersMakeProgress, lacking(5_000, 0))).toBeNull();
    expect(violationAfter(followersMakeProgress, lacking(7_000, 1))).toBeNull();
    const cut = { between: () => Number.POSITIVE_INFINITY };
    expect(violationAfter(followersMakeProgress, lacking(7_000, 0, cut))).toBeNull();
  });
});

describe('agreed checkpoints are complete', () => {
  const looks =
    (has: boolean, rotten = false) =>
    (scenario: Scenario) => {
      const marker = scenario.checkpoint(fakeRoot(2));
      scenario.time += 5_000;
      if (rotten) scenario.oracle.checkpoints.corruptNodes.add('n1');
      scenario.oracle.chunksPolled('n1', () => has);
      expect(marker).toBeGreaterThan(0);
    };

  it('fails when a chunk is missing, unless a fault has damaged it', () => {
    expect(violationAfter(checkpointsAreComplete, looks(true))).toBeNull();
    expect(violationAfter(checkpointsAreComplete, looks(false))).toContain('lacks its chunk');
    expect(violationAfter(checkpointsAreComplete, looks(false, true))).toBeNull();
  });

  it('excuses only the corrupted chunks after damage on all nodes', () => {
    const rots = (chunk: number) => (scenario: Scenario) => {
      expect(new FaultBudget(scenario.oracle, false).tryCorruptAll(['n1'])).toBe(true);
      scenario.oracle.checkpoints.recordCorruption('n1', fakeRoot(chunk));
      scenario.checkpoint(fakeRoot(2));
      scenario.time += 5_000;
      scenario.oracle.chunksPolled('n1', (name) => name !== fakeRoot(2));
    };
    expect(violationAfter(checkpointsAreComplete, rots(2))).toBeNull();
    expect(violationAfter(checkpointsAreComplete, rots(3))).toContain('lacks its chunk');
  });
});

describe('an idle node holds no resources', () => {
  it.each([
    ['nothing', {}, 0, null],
    ['a read', { reads: 1 }, 0, 'reads that wait: 1'],
    ['a lease', {}, 1, 'leases of its store: 1'],
  ] as const)('checks for leftovers: %s', (_what, left, leases, output) => {
    const happens = (scenario: Scenario): void => {
      const pending = { commands: 0, commandBytes: 0, reads: 0, ...left };
      const status = { pending, members: [], sync: null, checkpoints: null } as unknown as GroupStatus;
      scenario.oracle.runEnded('n1', { status, leases, read: () => {} });
    };
    if (output === null) expect(violationAfter(noResourceLeaks, happens)).toBeNull();
    else expect(violationAfter(noResourceLeaks, happens)).toContain(output);
  });
});

describe('the status of a node is accurate', () => {
  const says = (lie: Partial<GroupStatus>) => (scenario: Scenario) => {
    scenario.oracle.leaders.set(2, 'n1');
    const { key, configuration } = scenario.oracle.mirror('n2');
    const [id = '', incarnation = ''] = String(key).split('@');
    const last = scenario.storedLog.last;
    scenario.oracle.supportedVersions.set('n2', 1);
    const accurate = {
      id,
      incarnation,
      role: 'follower',
      leader: 'n1',
      committed: scenario.at(last),
      applied: scenario.at(last),
      log: { first: 1, last, bytes: 0 },
      members: configuration?.voters ?? [],
      voter: true,
      machineVersion: { inForce: 1, newest: 1 },
      trouble: null,
    } as unknown as GroupStatus;
    reportStatus(scenario, 'n2', 100, { ...accurate, ...lie });
  };

  it.each([
    ['an accurate status', {}, null],
    ['that it leads', { role: 'leader' }, 'which n1 leads'],
    ['another leader', { leader: 'n3' }, 'n3 leads term 2'],
    ['that it has no vote', { voter: false }, 'it is no voter'],
    ['that nothing is committed', { committed: { index: 0, term: 0 } }, 'is applied, and 0 committed'],
  ] as [string, Partial<GroupStatus>, string | null][])('checks %s', (_what, lie, output) => {
    if (output === null) expect(violationAfter(statusIsAccurate, says(lie))).toBeNull();
    else expect(violationAfter(statusIsAccurate, says(lie))).toContain(output);
  });
});

describe('a ready node reports that it is ready', () => {
  it.each([
    [true, 'n1', 0, null],
    [false, null, 0, null],
    [true, null, 0, 'n2 is ready, and its leader is null'],
    [false, 'n1', 0, 'n2 is not ready, and its leader is n1'],
    [false, 'n1', 1, null],
  ] as const)('ready: %s, leader: %s, missing entries: %s', (ready, leader, lacks, output) => {
    const happens = (scenario: Scenario): void => {
      const sound = { ofNode: () => 0, ofLink: () => 0, between: () => 0, isHonest: true };
      for (; scenario.time < 3_000; scenario.time += 100) {
        // n2's leader keeps appending entries meanwhile.
        const applied = scenario.at(scenario.appendMarker() - lacks);
        const status = { leader, term: 2, trouble: null, applied } as unknown as GroupStatus;
        scenario.oracle.statusPolled('n2', status, sound, ready);
      }
    };
    if (output === null) expect(violationAfter(readinessIsAccurate, happens)).toBeNull();
    else expect(violationAfter(readinessIsAccurate, happens)).toContain(output);
  });

  it('unless its leader has committed nothing of its own term', () => {
    const happens = (scenario: Scenario, marker: number): void => {
      const applied = scenario.at(marker);
      const status = { leader: 'n1', term: 3, trouble: null, applied } as unknown as GroupStatus;
      const sound = { ofNode: () => 0, ofLink: () => 0, between: () => 0, isHonest: true };
      for (; scenario.time < 3_000; scenario.time += 100)
        scenario.oracle.statusPolled('n2', status, sound, false);
    };
    expect(violationAfter(readinessIsAccurate, happens)).toBeNull();
  });

  it('unless its leader is gone and it is waiting to start an election', () => {
    const happens = (scenario: Scenario): void => {
      scenario.oracle.processEnded('n1');
      const status = {
        leader: 'n1',
        term: 2,
        trouble: null,
        applied: scenario.at(1),
      } as unknown as GroupStatus;
      const sound = { ofNode: () => 0, ofLink: () => 0, between: () => 0, isHonest: true };
      for (; scenario.time < 3_000; scenario.time += 100)
        scenario.oracle.statusPolled('n2', status, sound, false);
    };
    expect(violationAfter(readinessIsAccurate, happens)).toBeNull();
  });
});

describe('a node that comes online has all committed entries', () => {
  it.each([
    [3, 0, null],
    [3, 1, 'n2 is online in term 3 with'],
    [2, 1, null],
  ] as const)('in term %s, with missing entries of term 2: %s', (term, lacks, output) => {
    const happens = (scenario: Scenario): void => {
      const applied = scenario.at(scenario.appendMarker() - lacks);
      scenario.oracle.online('n2', { term, applied } as unknown as GroupStatus);
    };
    if (output === null) expect(violationAfter(onlineMeansCaughtUp, happens)).toBeNull();
    else expect(violationAfter(onlineMeansCaughtUp, happens)).toContain(output);
  });
});
