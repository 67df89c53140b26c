import {
  type Cursor,
  EntryKind,
  type Index,
  toClusterId,
  toGroupId,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import { encodeConfiguration, encodeGenesis, encodeMachineVersion, encodeSkip } from '@smalti/core/internal';
import { describe, expect, it } from 'vitest';
import { agreedByAMajority } from '../src/invariants/agreed-by-a-majority.ts';
import { appliedAlike } from '../src/invariants/applied-alike.ts';
import { checkpointsSayWhatTheLogSays } from '../src/invariants/checkpoints-say-what-the-log-says.ts';
import { groupTimeNeverGoesBack } from '../src/invariants/group-time-never-goes-back.ts';
import { leasesHold } from '../src/invariants/leases-hold.ts';
import { oneClockMovesNothing } from '../src/invariants/one-clock-moves-nothing.ts';
import { oneCluster } from '../src/invariants/one-cluster.ts';
import { oneMarkerOpen } from '../src/invariants/one-marker-open.ts';
import { prunedBehindCheckpoints } from '../src/invariants/pruned-behind-checkpoints.ts';
import { resetsKeepWhatFollows } from '../src/invariants/resets-keep-what-follows.ts';
import { rootsAreEqual } from '../src/invariants/roots-are-equal.ts';
import { skippedByAll } from '../src/invariants/skipped-by-all.ts';
import { stateIsReplayed } from '../src/invariants/state-is-replayed.ts';
import { storageKeeps } from '../src/invariants/storage-keeps.ts';
import { versionsThatAllKnow } from '../src/invariants/versions-that-all-know.ts';
import type { WatchMaker } from '../src/observe/watch.ts';
import { NO_TRAIL, trailAfter } from '../src/world/kv-snapshot.ts';
import { MEMBERS, rootOf, Scene } from './scene.ts';

const empty = { kind: EntryKind.empty, payload: new Uint8Array(0) };

/** Returns an invariant's verdict on events that follow a healthy history. */
function after(invariant: WatchMaker, happens: (scene: Scene, marker: number) => void): string | null {
  const scene = new Scene(invariant);
  const marker = scene.checkpoint();
  expect(scene.violated).toBeNull();
  happens(scene, marker);
  return scene.violated;
}

describe('one group has one cluster', () => {
  const birth = (cluster: string) => {
    const id = toPeerId('n1');
    const member = {
      id,
      incarnation: toIncarnation('1'.repeat(32)),
      address: '',
      preference: 'normal',
    } as const;
    const configuration = { voters: [member], outgoing: [], learners: [] };
    const names = { cluster: toClusterId(cluster.repeat(32)), group: toGroupId('1'.repeat(64)) };
    return {
      kind: EntryKind.genesis,
      payload: encodeGenesis({ ...names, configuration, machineVersion: 1 }),
    };
  };

  it('rejects a second cluster', () => {
    const founded = (...clusters: readonly string[]) =>
      after(oneCluster, (scene) => {
        for (const cluster of clusters) scene.append(birth(cluster), ['n1']);
      });
    expect(founded('a', 'a')).toBeNull();
    expect(founded('a', 'b')).toContain('n1 belongs to cluster bbb');
  });
});

it('an entry is superseded only if it contradicts the committed log', () => {
  const scene = new Scene(oneCluster);
  const end = scene.marker();
  const terms = (index: number) => [1, 2, 3].filter((term) => scene.truth.isSuperseded({ index, term }));
  expect(terms(end)).toEqual([1, 3]);
  expect(terms(end + 1)).toEqual([1]);
});

describe('checkpoints at one index are equal', () => {
  it('rejects a different root', () => {
    expect(after(rootsAreEqual, (scene, at) => scene.keeps('n2', at, rootOf(2)))).toContain('n2 has 2222');
  });

  it('tolerates the root of a corrupted state, until it is treated as agreed', () => {
    const changed = (scene: Scene, agreed: boolean): void => {
      scene.truth.checkpoints.flip('n2', 1);
      const at = scene.marker();
      scene.keeps('n1', at, rootOf(3));
      scene.keeps('n2', at, rootOf(2));
      if (agreed) scene.keeps('n2', at, rootOf(2), true);
    };
    expect(after(rootsAreEqual, (scene) => changed(scene, false))).toBeNull();
    expect(after(rootsAreEqual, (scene) => changed(scene, true))).toContain('changed state');
  });

  it('tolerates no different root after the state was replaced', () => {
    const happens = (scene: Scene): void => {
      scene.truth.checkpoints.flip('n2', 1);
      scene.truth.ended('n2');
      const at = scene.marker();
      scene.keeps('n1', at, rootOf(3));
      scene.keeps('n2', at, rootOf(2));
    };
    expect(after(rootsAreEqual, happens)).toContain('n2 has 2222');
  });
});

describe('one marker is open at a time', () => {
  it('rejects a second one', () => {
    expect(after(oneMarkerOpen, (scene) => scene.marker())).toBeNull();
    const twice = (scene: Scene): void => {
      scene.marker();
      scene.marker();
    };
    expect(after(oneMarkerOpen, twice)).toContain('has no outcome');
  });

  it('rejects a second outcome, and the outcome of another marker', () => {
    const again = (scene: Scene, marker: number): number =>
      scene.outcome({ verdict: 'abandoned', marker: marker as Index });
    expect(after(oneMarkerOpen, again)).toContain('not open');
    const other = (scene: Scene): number =>
      scene.outcome({ verdict: 'disputed', marker: (scene.marker() - 1) as Index });
    expect(after(oneMarkerOpen, other)).toContain('not open');
  });

  it('knows that a log which begins at a checkpoint begins at an open marker', () => {
    const happens = (scene: Scene): void => {
      const at = scene.marker();
      const mirror = scene.truth.mirror('n1');
      const { key } = mirror;
      mirror.wiped();
      mirror.key = key;
      scene.resets('n1', at, at);
      scene.truth.mirror('n1').hard = scene.now.hard;
      scene.marker();
    };
    expect(after(oneMarkerOpen, happens)).toContain('has no outcome');
  });
});

describe('a majority has reported each agreed root', () => {
  it('rejects an outcome whose root only a minority has', () => {
    const happens = (scene: Scene): void => {
      const marker = scene.marker() as Index;
      scene.keeps('n1', marker, rootOf(2));
      scene.outcome({ verdict: 'agreed', marker, root: rootOf(2) });
    };
    expect(after(agreedByAMajority, happens)).toContain('no majority has it');
  });

  it('counts a node that keeps its root with a lease, beside another root of an earlier process', () => {
    const happens = (scene: Scene): void => {
      const marker = scene.marker() as Index;
      scene.keeps('n1', marker, rootOf(2));
      scene.keeps('n2', marker, rootOf(3));
      scene.truth.pins('n2', rootOf(2));
      scene.outcome({ verdict: 'agreed', marker, root: rootOf(2) });
    };
    expect(after(agreedByAMajority, happens)).toBeNull();
  });

  it('rejects a checkpoint that a node treats as agreed on its own', () => {
    const happens = (scene: Scene): void => scene.keeps('n2', scene.marker(), rootOf(2), true);
    expect(after(agreedByAMajority, happens)).toContain('but the log does not');
  });
});

describe('only entries that a checkpoint covers are pruned', () => {
  it('lets a log be pruned up to the newest agreed checkpoint, and no further', () => {
    expect(after(prunedBehindCheckpoints, (scene, at) => scene.truth.prunes('n1', at))).toBeNull();
    expect(after(prunedBehindCheckpoints, (scene, at) => scene.truth.prunes('n1', at + 1))).toContain(
      'prunes up to',
    );
    const younger = (scene: Scene): void => {
      const at = scene.marker();
      scene.keeps('n1', at, rootOf(2));
      scene.truth.prunes('n1', at);
    };
    expect(after(prunedBehindCheckpoints, younger)).toContain('prunes up to');
  });

  it('rejects a log that begins at a checkpoint which is not on disk', () => {
    const happens = (scene: Scene): void => scene.resets('n3', scene.marker(), scene.now.last);
    expect(after(prunedBehindCheckpoints, happens)).toContain('has no agreed checkpoint of it');
  });

  it('fails when the checkpoint that a log needs is dropped, or lost in a crash', () => {
    const drops = (scene: Scene, at: number): void => {
      scene.truth.prunes('n1', at);
      scene.truth.drops('n1', scene.at(at));
    };
    expect(after(prunedBehindCheckpoints, drops)).toContain('drops its checkpoint');
    const loses = (scene: Scene, at: number): void => {
      scene.truth.checkpoints.opened('n1', []);
      scene.truth.opened('n1', { ...scene.now, base: scene.at(at) });
    };
    expect(after(prunedBehindCheckpoints, loses)).toContain('comes back with a log');
  });
});

describe('leases hold', () => {
  const lease = (scene: Scene, at: number) => ({ peer: 'n2', nonce: 7, at: scene.at(at), root: rootOf(1) });
  const leases = (scene: Scene, at: number): void => scene.truth.leased('n1', lease(scene, at), false);

  it('fails when entries that a session needs are pruned before it releases them', () => {
    const prunes = (through: number, release: boolean) => (scene: Scene, at: number) => {
      leases(scene, at);
      if (release) scene.truth.leased('n1', lease(scene, at), true);
      scene.truth.prunes('n1', at + through);
    };
    expect(after(leasesHold, prunes(0, false))).toBeNull();
    expect(after(leasesHold, prunes(1, false))).toContain('n2 needs the entries after');
    expect(after(leasesHold, prunes(1, true))).toBeNull();
  });

  it('fails when the checkpoint is gone, unless a damaged disk has lost it', () => {
    const looks = (has: boolean, rotten: boolean) => (scene: Scene, at: number) => {
      leases(scene, at);
      if (rotten) scene.truth.checkpoints.rotten.add('n1');
      scene.truth.looked('n1', () => has);
    };
    expect(after(leasesHold, looks(true, false))).toBeNull();
    expect(after(leasesHold, looks(false, false))).toContain('no longer has the checkpoint at');
    expect(after(leasesHold, looks(false, true))).toBeNull();
  });

  it('expects nothing of a node that lacked the requested data, or has stopped since', () => {
    const unknown = (scene: Scene, at: number): void => {
      scene.truth.leased('n1', { ...lease(scene, at), root: rootOf(2) }, false);
      scene.truth.prunes('n1', at + 1);
    };
    expect(after(leasesHold, unknown)).toBeNull();
    const ended = (scene: Scene, at: number): void => {
      leases(scene, at);
      scene.truth.ended('n1');
      scene.truth.prunes('n1', at + 1);
    };
    expect(after(leasesHold, ended)).toBeNull();
  });

  it('expects nothing new of a diverged node, which offers no checkpoints', () => {
    const hides = (before: boolean, repaired: boolean) => (scene: Scene, at: number) => {
      if (before) leases(scene, at);
      scene.truth.checkpoints.hides('n1');
      if (repaired) scene.truth.checkpoints.restored('n1');
      leases(scene, at);
      scene.truth.looked('n1', () => false);
    };
    expect(after(leasesHold, hides(false, false))).toBeNull();
    expect(after(leasesHold, hides(true, false))).toContain('no longer has the checkpoint at');
    expect(after(leasesHold, hides(false, true))).toContain('no longer has the checkpoint at');
  });
});

describe('checkpoints match the log', () => {
  const brings = (version: number) => ({ kind: EntryKind.version, payload: encodeMachineVersion(version) });

  it.each([
    ['correct values', 5, 3, null],
    ['another time', 4, 3, 'with time 4 ms, but that entry has 5 ms'],
    ['another version', 5, 2, 'with version 2, but 3 is in force'],
  ])('checks group time and version: %s', (_what, time, version, output) => {
    const happens = (scene: Scene): void => {
      scene.append(brings(3), scene.truth.nodes, 5);
      const at = scene.append(empty, scene.truth.nodes, 5);
      scene.truth.checkpoints.headers.set(rootOf(3), { time, machine: { signature: '', version } } as never);
      scene.keeps('n2', at, rootOf(3));
    };
    if (output === null) expect(after(checkpointsSayWhatTheLogSays, happens)).toBeNull();
    else expect(after(checkpointsSayWhatTheLogSays, happens)).toContain(output);
  });

  it('rejects a version that a member does not support', () => {
    const happens = (known: number) => (scene: Scene) => {
      for (const node of scene.truth.nodes) scene.truth.programs.set(node, 2);
      scene.truth.programs.set('n3', known);
      scene.truth.leaders.set(2, 'n1');
      scene.append(brings(2));
    };
    expect(after(versionsThatAllKnow, happens(2))).toBeNull();
    expect(after(versionsThatAllKnow, happens(1))).toContain('n3 does not support it');
  });
});

describe('a reset keeps what follows', () => {
  it('fails when a log that has the entry loses its tail', () => {
    const kept = (scene: Scene, at: number): void => scene.resets('n2', at, scene.now.last);
    expect(after(resetsKeepWhatFollows, kept)).toBeNull();
    const lost = (scene: Scene, at: number): void => scene.resets('n2', at, at);
    expect(after(resetsKeepWhatFollows, lost)).toContain('it ended at');
  });

  it('rejects a reset to an uncommitted entry', () => {
    const happens = (scene: Scene): void => {
      const at = scene.append(empty, ['n1']);
      scene.resets('n1', at, at);
    };
    expect(after(resetsKeepWhatFollows, happens)).toContain('not committed');
  });
});

describe('durable data is kept', () => {
  it('rejects a reset that forgets the term', () => {
    const happens = (scene: Scene, at: number): void => {
      const hard = { ...scene.now.hard, term: 1 as Cursor['term'] };
      scene.truth.resets('n2', scene.at(at), { ...scene.now, base: scene.at(at), hard });
    };
    expect(after(storageKeeps, happens)).toContain('writes term 1 over 2');
  });

  it('lets a log be shorter after a truncating reset that a crash interrupted', () => {
    const comesBack = (cut: boolean) => (scene: Scene, at: number) => {
      const mirror = scene.truth.mirror('n2');
      const last = mirror.last;
      if (cut) {
        mirror.terms[at] = 1;
        scene.resets('n2', at, at);
      }
      scene.truth.opened('n2', { ...scene.now, base: scene.at(at), last: at, terms: [] });
      expect(last).toBeGreaterThan(at);
    };
    expect(after(storageKeeps, comesBack(true))).toBeNull();
    expect(after(storageKeeps, comesBack(false))).toContain('had on disk entries up to');
  });
});

describe('group time never goes back', () => {
  it('rejects an entry with an earlier time than its predecessor', () => {
    const happens = (stamp: number) => (scene: Scene) => {
      scene.append(empty, ['n1'], 7);
      scene.append(empty, ['n1'], stamp);
    };
    expect(after(groupTimeNeverGoesBack, happens(7))).toBeNull();
    expect(after(groupTimeNeverGoesBack, happens(6))).toContain('after one with 7 ms');
  });

  it('advances no faster than real time, measured by the node that has seen the most of it', () => {
    const happens =
      (stamp: number) =>
      (scene: Scene): void => {
        // The second entry is written long after its timestamp, as if its node had been suspended.
        for (const [at, written] of [
          [1_000, 1_000],
          [30_000, 1_500],
          [30_100, stamp],
        ] as const) {
          scene.time = at;
          scene.append(empty, ['n1'], written);
        }
      };
    expect(after(oneClockMovesNothing, happens(30_100))).toBeNull();
    expect(after(oneClockMovesNothing, happens(50_000))).toContain('of 50000 ms, and others are at 40100 ms');
  });
});

it('is checked during a membership change against the clocks of the previous members', () => {
  const happens = (reported: number) => (scene: Scene) => {
    scene.time = 1_000;
    scene.append(empty, ['n1'], 1_000);
    const body = { type: 'heartbeat-reply', clock: reported } as never;
    scene.truth.sent({ from: 'n2', to: toPeerId('n1'), lane: 'control', body, bytes: 0, queued: 0 });
    // The third member leaves without having reported.
    const configuration = { voters: MEMBERS, outgoing: MEMBERS.slice(2), learners: [] };
    const payload = encodeConfiguration(configuration);
    scene.append({ kind: EntryKind.configuration, payload }, ['n1'], 900_000);
  };
  expect(after(oneClockMovesNothing, happens(900_000))).toBeNull();
  expect(after(oneClockMovesNothing, happens(2_000))).toContain('of 900000 ms');
});

describe('a state equals the result of replay', () => {
  const set = (id: number) =>
    ({ id, op: 'set', key: 'k', value: `${id}.`, expected: null, more: 0 }) as const;
  const apply = (scene: Scene, node: string, ...indices: number[]): void => {
    for (const index of indices)
      scene.truth.applied(node, { index, term: 2, version: 1 }, set(index), {
        before: null,
        value: `${index}.`,
      });
  };
  const trail = (...indices: number[]) =>
    indices.reduce((before, index) => trailAfter(before, index, index), NO_TRAIL);

  it('rejects a command that is omitted or applied twice', () => {
    const happens = (index: number) => (scene: Scene) => {
      apply(scene, 'n1', 1, 2, 3);
      apply(scene, 'n2', 1, index);
    };
    expect(after(stateIsReplayed, happens(2))).toBeNull();
    expect(after(stateIsReplayed, happens(3))).toContain('2 comes next');
    expect(after(stateIsReplayed, happens(1))).toContain('2 comes next');
  });

  it.each([
    ['the right state', [['k', '2.']], trail(1, 2), null],
    ['another value', [['k', '3.']], trail(1, 2), 'with 3. at k'],
    [
      'a key too many',
      [
        ['k', '2.'],
        ['l', '1.'],
      ],
      trail(1, 2),
      'with 1. at l',
    ],
    ['a key too few', [], trail(1, 2), 'with null at k'],
    ['a different history', [['k', '2.']], trail(2), 'not the state after 2'],
  ] as [string, [string, string][], ReturnType<typeof trail>, string | null][])(
    'checks a restored state: %s',
    (_what, values, way, output) => {
      const happens = (scene: Scene): void => {
        apply(scene, 'n1', 1, 2, 3);
        scene.truth.restored('n2', values, way);
      };
      if (output === null) expect(after(stateIsReplayed, happens)).toBeNull();
      else expect(after(stateIsReplayed, happens)).toContain(output);
    },
  );

  it('continues after a restored state', () => {
    const happens = (next: number) => (scene: Scene) => {
      apply(scene, 'n1', 1, 2, 5);
      scene.truth.restored('n2', [['k', '2.']], trail(1, 2));
      apply(scene, 'n2', next);
    };
    expect(after(stateIsReplayed, happens(5))).toBeNull();
    expect(after(stateIsReplayed, happens(2))).toContain('5 comes next');
  });

  it('rejects a state that was not agreed', () => {
    const happens = (scene: Scene): void => {
      apply(scene, 'n1', 1, 2, 5);
      scene.keeps('n2', scene.marker(), rootOf(2));
      scene.truth.restored('n2', [['k', '5.']], trail(1, 2, 5));
    };
    expect(after(stateIsReplayed, happens)).toContain('no agreed checkpoint there');
  });
});

describe('no node has applied a skipped command', () => {
  const poison = (id: number) =>
    ({ id, op: 'poison', key: 'k', value: `${id}.`, expected: null, more: 0 }) as const;
  const result = { before: null, value: '1.' };
  const place = (index: number) => ({ index, term: 2, version: 1 });
  const fails = (scene: Scene, ...nodes: string[]): void => {
    for (const node of nodes) scene.truth.machineFails(node, place(1), poison(1));
  };
  const skip = (scene: Scene, nodes?: string[]): number => {
    const entry = { ...scene.at(1), checksum: 7 };
    const payload = encodeSkip({ entry, by: toPeerId('n1'), reason: 'chokes' });
    scene.truth.leaders.set(2, 'n1');
    return scene.append({ kind: EntryKind.skip, payload }, nodes);
  };

  it('rejects a skip unless every machine has failed at that command', () => {
    const happens =
      (...nodes: string[]) =>
      (scene: Scene) => {
        fails(scene, ...nodes);
        skip(scene);
      };
    expect(after(skippedByAll, happens('n1', 'n2', 'n3'))).toBeNull();
    expect(after(skippedByAll, happens('n1', 'n2'))).toContain('n3 has not failed there');
  });

  it('rejects a machine that is given a command which its log skips', () => {
    const happens = (knows: boolean) => (scene: Scene) => {
      fails(scene, 'n1', 'n2', 'n3');
      skip(scene, knows ? undefined : ['n1', 'n2']);
      scene.truth.applied('n3', place(1), poison(1), result);
    };
    expect(after(skippedByAll, happens(false))).toBeNull();
    expect(after(skippedByAll, happens(true))).toContain('n3 is given entry 1, which its log skips');
  });

  it('lets a node that applied it continue up to the skip, and no further', () => {
    const happens = (next: number) => (scene: Scene, at: number) => {
      fails(scene, 'n1', 'n2', 'n3');
      skip(scene, ['n1', 'n2']);
      scene.truth.applied('n3', place(1), poison(1), result);
      scene.truth.applied('n3', place(at + next), { ...poison(2), op: 'set' }, result);
    };
    expect(after(skippedByAll, happens(1))).toBeNull();
    expect(after(skippedByAll, happens(3))).toContain('which skips what it has applied');
  });

  it('fails when a state that includes it is relied on, before or after the skip', () => {
    const happens = (order: 'first' | 'last' | 'never') => (scene: Scene) => {
      fails(scene, 'n1', 'n2', 'n3');
      scene.truth.applied('n3', place(1), poison(1), result);
      if (order === 'first') scene.truth.reliesOn('n3');
      skip(scene, ['n1', 'n2']);
      if (order === 'last') scene.truth.reliesOn('n3');
    };
    expect(after(skippedByAll, happens('never'))).toBeNull();
    expect(after(skippedByAll, happens('first'))).toContain('is relied on');
    expect(after(skippedByAll, happens('last'))).toContain('n3 is relied on with entry 1');
  });

  it('reports the results of such a process only once they are relied on', () => {
    const happens = (relied: boolean) => (scene: Scene) => {
      for (const node of ['n1', 'n2']) {
        scene.truth.applied(node, place(1), poison(1), result);
        scene.truth.applied(node, place(2), { ...poison(node === 'n1' ? 2 : 3), op: 'set' }, result);
      }
      if (relied) scene.truth.reliesOn('n1');
    };
    expect(after(appliedAlike, happens(false))).toBeNull();
    expect(after(appliedAlike, happens(true))).toContain('and others');
  });

  it('tolerates checkpoints that include it, until they are agreed', () => {
    const happens = (skipped: boolean, agreed: boolean) => (scene: Scene) => {
      scene.truth.applied('n3', place(1), poison(1), result);
      if (skipped) skip(scene, ['n1', 'n2']);
      const marker = scene.marker();
      scene.keeps('n1', marker, rootOf(3));
      scene.keeps('n3', marker, rootOf(4));
      if (agreed) scene.keeps('n3', marker, rootOf(4), true);
    };
    expect(after(rootsAreEqual, happens(true, false))).toBeNull();
    expect(after(rootsAreEqual, happens(true, true))).toContain('which is skipped');
    expect(after(rootsAreEqual, happens(false, true))).toContain('n3 has 4444');
  });
});
