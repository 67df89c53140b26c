import type { GroupStatus } from '@smalti/raft';
import { describe, expect, it } from 'vitest';
import { agreedCheckpointsAreWhole } from '../src/invariants/agreed-checkpoints-are-whole.ts';
import { followersMakeProgress } from '../src/invariants/followers-make-progress.ts';
import { jointIsLeft } from '../src/invariants/joint-is-left.ts';
import { nothingIsLeftOver } from '../src/invariants/nothing-is-left-over.ts';
import { onlineIsComplete } from '../src/invariants/online-is-complete.ts';
import { readyIsTrue } from '../src/invariants/ready-is-true.ts';
import { statusIsTrue } from '../src/invariants/status-is-true.ts';
import type { HealthySince, WatchMaker } from '../src/observe/watch.ts';
import { Budget } from '../src/world/budget.ts';
import { MEMBERS, rootOf, Scene } from './scene.ts';

/** Returns an invariant's verdict on events that follow a healthy history. */
function after(invariant: WatchMaker, happens: (scene: Scene, marker: number) => void): string | null {
  const scene = new Scene(invariant);
  happens(scene, scene.checkpoint());
  return scene.violated;
}

/** Makes a node report its status repeatedly for the given time. */
function stands(
  scene: Scene,
  node: string,
  forMs: number,
  says: Partial<GroupStatus>,
  sound: Partial<HealthySince> = {},
): void {
  const sync = { session: null, failure: null, totals: {} };
  const log = { first: 1, last: scene.now.last, bytes: 0 };
  const status = { term: 2, log, sync, checkpoints: null, ...says } as unknown as GroupStatus;
  for (const end = scene.time + forMs; scene.time < end; scene.time += 100)
    scene.truth.stands(node, status, {
      ofNode: () => 0,
      ofLine: () => 0,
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
    const happens = (scene: Scene): void => {
      scene.change(outgoing);
      stands(scene, 'n1', forMs, { role: 'leader' }, sound);
    };
    if (output === null) expect(after(jointIsLeft, happens)).toBeNull();
    else expect(after(jointIsLeft, happens)).toContain(output);
  });
});

it('a joint configuration may wait to be committed while voters catch up from lying providers', () => {
  const happens =
    (isHonest: boolean) =>
    (scene: Scene): void => {
      scene.change(MEMBERS.slice(1), ['n1']);
      stands(scene, 'n1', 4_000, { role: 'leader' }, { isHonest });
    };
  expect(after(jointIsLeft, happens(true))).toContain('has not left it');
  expect(after(jointIsLeft, happens(false))).toBeNull();
});

describe('a follower makes progress', () => {
  const lacking =
    (forMs: number, has: number, sound: Partial<HealthySince> = {}) =>
    (scene: Scene, at: number) => {
      scene.truth.leaders.set(2, 'n1');
      stands(scene, 'n1', 100, { role: 'leader', committed: scene.at(at + 1) });
      stands(scene, 'n2', forMs, { committed: scene.at(at + has) }, sound);
    };

  it('fails when it lags for long although its leader is reachable', () => {
    expect(after(followersMakeProgress, lacking(7_000, 0))).toContain('it has made no progress');
    expect(after(followersMakeProgress, lacking(5_000, 0))).toBeNull();
    expect(after(followersMakeProgress, lacking(7_000, 1))).toBeNull();
    const cut = { between: () => Number.POSITIVE_INFINITY };
    expect(after(followersMakeProgress, lacking(7_000, 0, cut))).toBeNull();
  });
});

describe('agreed checkpoints are complete', () => {
  const looks =
    (has: boolean, rotten = false) =>
    (scene: Scene) => {
      const marker = scene.checkpoint(rootOf(2));
      scene.time += 5_000;
      if (rotten) scene.truth.checkpoints.rotten.add('n1');
      scene.truth.looked('n1', () => has);
      expect(marker).toBeGreaterThan(0);
    };

  it('fails when a chunk is missing, unless a fault has damaged it', () => {
    expect(after(agreedCheckpointsAreWhole, looks(true))).toBeNull();
    expect(after(agreedCheckpointsAreWhole, looks(false))).toContain('lacks its chunk');
    expect(after(agreedCheckpointsAreWhole, looks(false, true))).toBeNull();
  });

  it('excuses only the corrupted chunks after damage on all nodes', () => {
    const rots = (chunk: number) => (scene: Scene) => {
      expect(new Budget(scene.truth, false).rotAll(['n1'])).toBe(true);
      scene.truth.checkpoints.rotted('n1', rootOf(chunk));
      scene.checkpoint(rootOf(2));
      scene.time += 5_000;
      scene.truth.looked('n1', (name) => name !== rootOf(2));
    };
    expect(after(agreedCheckpointsAreWhole, rots(2))).toBeNull();
    expect(after(agreedCheckpointsAreWhole, rots(3))).toContain('lacks its chunk');
  });
});

describe('an idle node holds no resources', () => {
  it.each([
    ['nothing', {}, 0, null],
    ['a read', { reads: 1 }, 0, 'reads that wait: 1'],
    ['a lease', {}, 1, 'leases of its store: 1'],
  ] as const)('checks for leftovers: %s', (_what, left, leases, output) => {
    const happens = (scene: Scene): void => {
      const pending = { commands: 0, commandBytes: 0, reads: 0, ...left };
      const status = { pending, members: [], sync: null, checkpoints: null } as unknown as GroupStatus;
      scene.truth.rests('n1', { status, leases, read: () => {} });
    };
    if (output === null) expect(after(nothingIsLeftOver, happens)).toBeNull();
    else expect(after(nothingIsLeftOver, happens)).toContain(output);
  });
});

describe('the status of a node is accurate', () => {
  const says = (lie: Partial<GroupStatus>) => (scene: Scene) => {
    scene.truth.leaders.set(2, 'n1');
    const { key, configuration } = scene.truth.mirror('n2');
    const [id = '', incarnation = ''] = String(key).split('@');
    const last = scene.now.last;
    scene.truth.programs.set('n2', 1);
    const truth = {
      id,
      incarnation,
      role: 'follower',
      leader: 'n1',
      committed: scene.at(last),
      applied: scene.at(last),
      log: { first: 1, last, bytes: 0 },
      members: configuration?.voters ?? [],
      voter: true,
      machineVersion: { inForce: 1, newest: 1 },
      trouble: null,
    } as unknown as GroupStatus;
    stands(scene, 'n2', 100, { ...truth, ...lie });
  };

  it.each([
    ['the truth', {}, null],
    ['that it leads', { role: 'leader' }, 'which n1 leads'],
    ['another leader', { leader: 'n3' }, 'n3 leads term 2'],
    ['that it has no vote', { voter: false }, 'it is no voter'],
    ['that nothing is committed', { committed: { index: 0, term: 0 } }, 'is applied, and 0 committed'],
  ] as [string, Partial<GroupStatus>, string | null][])('checks %s', (_what, lie, output) => {
    if (output === null) expect(after(statusIsTrue, says(lie))).toBeNull();
    else expect(after(statusIsTrue, says(lie))).toContain(output);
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
    const happens = (scene: Scene): void => {
      const sound = { ofNode: () => 0, ofLine: () => 0, between: () => 0, isHonest: true };
      for (; scene.time < 3_000; scene.time += 100) {
        // n2's leader keeps appending entries meanwhile.
        const applied = scene.at(scene.marker() - lacks);
        const status = { leader, term: 2, trouble: null, applied } as unknown as GroupStatus;
        scene.truth.stands('n2', status, sound, ready);
      }
    };
    if (output === null) expect(after(readyIsTrue, happens)).toBeNull();
    else expect(after(readyIsTrue, happens)).toContain(output);
  });

  it('unless its leader has committed nothing of its own term', () => {
    const happens = (scene: Scene, marker: number): void => {
      const applied = scene.at(marker);
      const status = { leader: 'n1', term: 3, trouble: null, applied } as unknown as GroupStatus;
      const sound = { ofNode: () => 0, ofLine: () => 0, between: () => 0, isHonest: true };
      for (; scene.time < 3_000; scene.time += 100) scene.truth.stands('n2', status, sound, false);
    };
    expect(after(readyIsTrue, happens)).toBeNull();
  });

  it('unless its leader is gone and it is waiting to start an election', () => {
    const happens = (scene: Scene): void => {
      scene.truth.ended('n1');
      const status = { leader: 'n1', term: 2, trouble: null, applied: scene.at(1) } as unknown as GroupStatus;
      const sound = { ofNode: () => 0, ofLine: () => 0, between: () => 0, isHonest: true };
      for (; scene.time < 3_000; scene.time += 100) scene.truth.stands('n2', status, sound, false);
    };
    expect(after(readyIsTrue, happens)).toBeNull();
  });
});

describe('a node that comes online has all committed entries', () => {
  it.each([
    [3, 0, null],
    [3, 1, 'n2 is online in term 3 with'],
    [2, 1, null],
  ] as const)('in term %s, with missing entries of term 2: %s', (term, lacks, output) => {
    const happens = (scene: Scene): void => {
      const applied = scene.at(scene.marker() - lacks);
      scene.truth.online('n2', { term, applied } as unknown as GroupStatus);
    };
    if (output === null) expect(after(onlineIsComplete, happens)).toBeNull();
    else expect(after(onlineIsComplete, happens)).toContain(output);
  });
});
