import {
  type Cursor,
  EntryKind,
  type Index,
  toClusterId,
  toGroupId,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import { encodeConfiguration } from '@smalti/core/internal';
import { encodeMachineVersion } from '@smalti/core-internal';
import { encodeGenesis, encodeSkip } from '@smalti/raft/internal';
import { describe, expect, it } from 'vitest';
import { activeVersionIsSupported } from '../src/invariants/active-version-is-supported.ts';
import { checkpointLeasesHold } from '../src/invariants/checkpoint-leases-hold.ts';
import { checkpointQuorum } from '../src/invariants/checkpoint-quorum.ts';
import { checkpointsMatchTheLog } from '../src/invariants/checkpoints-match-the-log.ts';
import { groupTimeNeverGoesBack } from '../src/invariants/group-time-never-goes-back.ts';
import { answersNeedAState, loadingNodesKeepTheirData } from '../src/invariants/no-action-without-state.ts';
import { oneCluster } from '../src/invariants/one-cluster.ts';
import { oneMarkerOpen } from '../src/invariants/one-marker-open.ts';
import { prunedBehindCheckpoints } from '../src/invariants/pruned-behind-checkpoints.ts';
import { replicasApplyEqually } from '../src/invariants/replicas-apply-equally.ts';
import { resetsKeepLogSuffix } from '../src/invariants/resets-keep-log-suffix.ts';
import { rootsAreEqual } from '../src/invariants/roots-are-equal.ts';
import { skipsAreUnanimous } from '../src/invariants/skips-are-unanimous.ts';
import { startsNeedNoPeers } from '../src/invariants/starts-need-no-peers.ts';
import { stateMatchesReplay } from '../src/invariants/state-matches-replay.ts';
import { storageIsDurable } from '../src/invariants/storage-is-durable.ts';
import { timeJumpsNeedQuorum } from '../src/invariants/time-jumps-need-quorum.ts';
import type { CheckerFactory } from '../src/observe/checker.ts';
import { EMPTY_HISTORY, extendHistory } from '../src/world/kv-snapshot.ts';
import { fakeRoot, MEMBERS, Scenario } from './scenario.ts';

const empty = { kind: EntryKind.empty, payload: new Uint8Array(0) };

/** Returns an invariant's verdict on events that follow a healthy history. */
function violationAfter(
  invariant: CheckerFactory,
  happens: (scenario: Scenario, marker: number) => void,
): string | null {
  const scenario = new Scenario(invariant);
  const marker = scenario.checkpoint();
  expect(scenario.violated).toBeNull();
  happens(scenario, marker);
  return scenario.violated;
}

describe('one group has one cluster', () => {
  const genesis = (cluster: string) => {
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
      violationAfter(oneCluster, (scenario) => {
        for (const cluster of clusters) scenario.append(genesis(cluster), ['n1']);
      });
    expect(founded('a', 'a')).toBeNull();
    expect(founded('a', 'b')).toContain('n1 belongs to cluster bbb');
  });
});

it('an entry is superseded only if it contradicts the committed log', () => {
  const scenario = new Scenario(oneCluster);
  const end = scenario.appendMarker();
  const terms = (index: number) => [1, 2, 3].filter((term) => scenario.oracle.isSuperseded({ index, term }));
  expect(terms(end)).toEqual([1, 3]);
  expect(terms(end + 1)).toEqual([1]);
});

describe('checkpoints at one index are equal', () => {
  it('rejects a different root', () => {
    expect(
      violationAfter(rootsAreEqual, (scenario, at) => scenario.storeCheckpoint('n2', at, fakeRoot(2))),
    ).toContain('n2 has 2222');
  });

  it('tolerates the root of a corrupted state, until it is treated as agreed', () => {
    const changed = (scenario: Scenario, agreed: boolean): void => {
      scenario.oracle.checkpoints.recordFlip('n2', 1);
      const at = scenario.appendMarker();
      scenario.storeCheckpoint('n1', at, fakeRoot(3));
      scenario.storeCheckpoint('n2', at, fakeRoot(2));
      if (agreed) scenario.storeCheckpoint('n2', at, fakeRoot(2), true);
    };
    expect(violationAfter(rootsAreEqual, (scenario) => changed(scenario, false))).toBeNull();
    expect(violationAfter(rootsAreEqual, (scenario) => changed(scenario, true))).toContain('changed state');
  });

  it('tolerates no different root after the state was replaced', () => {
    const happens = (scenario: Scenario): void => {
      scenario.oracle.checkpoints.recordFlip('n2', 1);
      scenario.oracle.processEnded('n2');
      const at = scenario.appendMarker();
      scenario.storeCheckpoint('n1', at, fakeRoot(3));
      scenario.storeCheckpoint('n2', at, fakeRoot(2));
    };
    expect(violationAfter(rootsAreEqual, happens)).toContain('n2 has 2222');
  });
});

describe('one marker is open at a time', () => {
  it('rejects a second one', () => {
    expect(violationAfter(oneMarkerOpen, (scenario) => scenario.appendMarker())).toBeNull();
    const twice = (scenario: Scenario): void => {
      scenario.appendMarker();
      scenario.appendMarker();
    };
    expect(violationAfter(oneMarkerOpen, twice)).toContain('has no outcome');
  });

  it('rejects a second outcome, and the outcome of another marker', () => {
    const again = (scenario: Scenario, marker: number): number =>
      scenario.appendOutcome({ verdict: 'abandoned', marker: marker as Index });
    expect(violationAfter(oneMarkerOpen, again)).toContain('not open');
    const other = (scenario: Scenario): number =>
      scenario.appendOutcome({ verdict: 'disputed', marker: (scenario.appendMarker() - 1) as Index });
    expect(violationAfter(oneMarkerOpen, other)).toContain('not open');
  });

  it('knows that a log which begins at a checkpoint begins at an open marker', () => {
    const happens = (scenario: Scenario): void => {
      const at = scenario.appendMarker();
      const mirror = scenario.oracle.mirror('n1');
      const { key } = mirror;
      mirror.wiped();
      mirror.key = key;
      scenario.resetLog('n1', at, at);
      scenario.oracle.mirror('n1').hard = scenario.storedLog.hard;
      scenario.appendMarker();
    };
    expect(violationAfter(oneMarkerOpen, happens)).toContain('has no outcome');
  });
});

describe('a majority has reported each agreed root', () => {
  it('rejects an outcome whose root only a minority has', () => {
    const happens = (scenario: Scenario): void => {
      const marker = scenario.appendMarker() as Index;
      scenario.storeCheckpoint('n1', marker, fakeRoot(2));
      scenario.appendOutcome({ verdict: 'agreed', marker, root: fakeRoot(2) });
    };
    expect(violationAfter(checkpointQuorum, happens)).toContain('no majority has it');
  });

  it('counts a node that keeps its root with a lease, beside another root of an earlier process', () => {
    const happens = (scenario: Scenario): void => {
      const marker = scenario.appendMarker() as Index;
      scenario.storeCheckpoint('n1', marker, fakeRoot(2));
      scenario.storeCheckpoint('n2', marker, fakeRoot(3));
      scenario.oracle.pinned('n2', fakeRoot(2));
      scenario.appendOutcome({ verdict: 'agreed', marker, root: fakeRoot(2) });
    };
    expect(violationAfter(checkpointQuorum, happens)).toBeNull();
  });

  it('rejects a checkpoint that a node treats as agreed on its own', () => {
    const happens = (scenario: Scenario): void =>
      scenario.storeCheckpoint('n2', scenario.appendMarker(), fakeRoot(2), true);
    expect(violationAfter(checkpointQuorum, happens)).toContain('but the log does not');
  });
});

describe('only entries that a checkpoint covers are pruned', () => {
  it('lets a log be pruned up to the newest agreed checkpoint, and no further', () => {
    expect(
      violationAfter(prunedBehindCheckpoints, (scenario, at) => scenario.oracle.pruning('n1', at)),
    ).toBeNull();
    expect(
      violationAfter(prunedBehindCheckpoints, (scenario, at) => scenario.oracle.pruning('n1', at + 1)),
    ).toContain('prunes up to');
    const younger = (scenario: Scenario): void => {
      const at = scenario.appendMarker();
      scenario.storeCheckpoint('n1', at, fakeRoot(2));
      scenario.oracle.pruning('n1', at);
    };
    expect(violationAfter(prunedBehindCheckpoints, younger)).toContain('prunes up to');
  });

  it('rejects a log that begins at a checkpoint which is not on disk', () => {
    const happens = (scenario: Scenario): void =>
      scenario.resetLog('n3', scenario.appendMarker(), scenario.storedLog.last);
    expect(violationAfter(prunedBehindCheckpoints, happens)).toContain('has no agreed checkpoint of it');
  });

  it('fails when the checkpoint that a log needs is dropped, or lost in a crash', () => {
    const drops = (scenario: Scenario, at: number): void => {
      scenario.oracle.pruning('n1', at);
      scenario.oracle.dropping('n1', scenario.at(at));
    };
    expect(violationAfter(prunedBehindCheckpoints, drops)).toContain('drops its checkpoint');
    const loses = (scenario: Scenario, at: number): void => {
      scenario.oracle.checkpoints.opened('n1', []);
      scenario.oracle.opened('n1', { ...scenario.storedLog, base: scenario.at(at) });
    };
    expect(violationAfter(prunedBehindCheckpoints, loses)).toContain('comes back with a log');
  });
});

describe('leases hold', () => {
  const lease = (scenario: Scenario, at: number) => ({
    peer: 'n2',
    nonce: 7,
    at: scenario.at(at),
    root: fakeRoot(1),
  });
  const leases = (scenario: Scenario, at: number): void =>
    scenario.oracle.leased('n1', lease(scenario, at), false);

  it('fails when entries that a session needs are pruned before it releases them', () => {
    const prunes = (through: number, release: boolean) => (scenario: Scenario, at: number) => {
      leases(scenario, at);
      if (release) scenario.oracle.leased('n1', lease(scenario, at), true);
      scenario.oracle.pruning('n1', at + through);
    };
    expect(violationAfter(checkpointLeasesHold, prunes(0, false))).toBeNull();
    expect(violationAfter(checkpointLeasesHold, prunes(1, false))).toContain('n2 needs the entries after');
    expect(violationAfter(checkpointLeasesHold, prunes(1, true))).toBeNull();
  });

  it('fails when the checkpoint is gone, unless a damaged disk has lost it', () => {
    const looks = (has: boolean, rotten: boolean) => (scenario: Scenario, at: number) => {
      leases(scenario, at);
      if (rotten) scenario.oracle.checkpoints.corruptNodes.add('n1');
      scenario.oracle.chunksPolled('n1', () => has);
    };
    expect(violationAfter(checkpointLeasesHold, looks(true, false))).toBeNull();
    expect(violationAfter(checkpointLeasesHold, looks(false, false))).toContain(
      'no longer has the checkpoint at',
    );
    expect(violationAfter(checkpointLeasesHold, looks(false, true))).toBeNull();
  });

  it('expects nothing of a node that lacked the requested data, or has stopped since', () => {
    const unknown = (scenario: Scenario, at: number): void => {
      scenario.oracle.leased('n1', { ...lease(scenario, at), root: fakeRoot(2) }, false);
      scenario.oracle.pruning('n1', at + 1);
    };
    expect(violationAfter(checkpointLeasesHold, unknown)).toBeNull();
    const ended = (scenario: Scenario, at: number): void => {
      leases(scenario, at);
      scenario.oracle.processEnded('n1');
      scenario.oracle.pruning('n1', at + 1);
    };
    expect(violationAfter(checkpointLeasesHold, ended)).toBeNull();
  });

  it('expects nothing new of a diverged node, which offers no checkpoints', () => {
    const hides = (before: boolean, repaired: boolean) => (scenario: Scenario, at: number) => {
      if (before) leases(scenario, at);
      scenario.oracle.checkpoints.recordDivergence('n1');
      if (repaired) scenario.oracle.checkpoints.restored('n1');
      leases(scenario, at);
      scenario.oracle.chunksPolled('n1', () => false);
    };
    expect(violationAfter(checkpointLeasesHold, hides(false, false))).toBeNull();
    expect(violationAfter(checkpointLeasesHold, hides(true, false))).toContain(
      'no longer has the checkpoint at',
    );
    expect(violationAfter(checkpointLeasesHold, hides(false, true))).toContain(
      'no longer has the checkpoint at',
    );
  });
});

describe('checkpoints match the log', () => {
  const brings = (version: number) => ({ kind: EntryKind.version, payload: encodeMachineVersion(version) });

  it.each([
    ['correct values', 5, 3, null],
    ['another time', 4, 3, 'with time 4 ms, but that entry has 5 ms'],
    ['another version', 5, 2, 'with version 2, but 3 is in force'],
  ])('checks group time and version: %s', (_what, time, version, output) => {
    const happens = (scenario: Scenario): void => {
      scenario.append(brings(3), scenario.oracle.nodes, 5);
      const at = scenario.append(empty, scenario.oracle.nodes, 5);
      scenario.oracle.checkpoints.headers.set(fakeRoot(3), {
        time,
        machine: { signature: '', version },
      } as never);
      scenario.storeCheckpoint('n2', at, fakeRoot(3));
    };
    if (output === null) expect(violationAfter(checkpointsMatchTheLog, happens)).toBeNull();
    else expect(violationAfter(checkpointsMatchTheLog, happens)).toContain(output);
  });

  it('rejects a version that a member does not support', () => {
    const happens = (known: number) => (scenario: Scenario) => {
      for (const node of scenario.oracle.nodes) scenario.oracle.supportedVersions.set(node, 2);
      scenario.oracle.supportedVersions.set('n3', known);
      scenario.oracle.leaders.set(2, 'n1');
      scenario.append(brings(2));
    };
    expect(violationAfter(activeVersionIsSupported, happens(2))).toBeNull();
    expect(violationAfter(activeVersionIsSupported, happens(1))).toContain('n3 does not support it');
  });
});

describe('a reset keeps what follows', () => {
  it('fails when a log that has the entry loses its tail', () => {
    const kept = (scenario: Scenario, at: number): void =>
      scenario.resetLog('n2', at, scenario.storedLog.last);
    expect(violationAfter(resetsKeepLogSuffix, kept)).toBeNull();
    const lost = (scenario: Scenario, at: number): void => scenario.resetLog('n2', at, at);
    expect(violationAfter(resetsKeepLogSuffix, lost)).toContain('it ended at');
  });

  it('rejects a reset to an uncommitted entry', () => {
    const happens = (scenario: Scenario): void => {
      const at = scenario.append(empty, ['n1']);
      scenario.resetLog('n1', at, at);
    };
    expect(violationAfter(resetsKeepLogSuffix, happens)).toContain('not committed');
  });
});

describe('durable data is kept', () => {
  it('rejects a reset that forgets the term', () => {
    const happens = (scenario: Scenario, at: number): void => {
      const hard = { ...scenario.storedLog.hard, term: 1 as Cursor['term'] };
      scenario.oracle.resetting('n2', scenario.at(at), {
        ...scenario.storedLog,
        base: scenario.at(at),
        hard,
      });
    };
    expect(violationAfter(storageIsDurable, happens)).toContain('writes term 1 over 2');
  });

  it('lets a log be shorter after a truncating reset that a crash interrupted', () => {
    const comesBack = (cut: boolean) => (scenario: Scenario, at: number) => {
      const mirror = scenario.oracle.mirror('n2');
      const last = mirror.last;
      if (cut) {
        mirror.terms[at] = 1;
        scenario.resetLog('n2', at, at);
      }
      scenario.oracle.opened('n2', { ...scenario.storedLog, base: scenario.at(at), last: at, terms: [] });
      expect(last).toBeGreaterThan(at);
    };
    expect(violationAfter(storageIsDurable, comesBack(true))).toBeNull();
    expect(violationAfter(storageIsDurable, comesBack(false))).toContain('had on disk entries up to');
  });
});

describe('group time never goes back', () => {
  it('rejects an entry with an earlier time than its predecessor', () => {
    const happens = (stamp: number) => (scenario: Scenario) => {
      scenario.append(empty, ['n1'], 7);
      scenario.append(empty, ['n1'], stamp);
    };
    expect(violationAfter(groupTimeNeverGoesBack, happens(7))).toBeNull();
    expect(violationAfter(groupTimeNeverGoesBack, happens(6))).toContain('after one with 7 ms');
  });

  it('advances no faster than real time, measured by the node that has seen the most of it', () => {
    const happens =
      (stamp: number) =>
      (scenario: Scenario): void => {
        // The second entry is written long after its timestamp, as if its node had been suspended.
        for (const [at, written] of [
          [1_000, 1_000],
          [30_000, 1_500],
          [30_100, stamp],
        ] as const) {
          scenario.time = at;
          scenario.append(empty, ['n1'], written);
        }
      };
    expect(violationAfter(timeJumpsNeedQuorum, happens(30_100))).toBeNull();
    expect(violationAfter(timeJumpsNeedQuorum, happens(50_000))).toContain(
      'of 50000 ms, and others are at 40100 ms',
    );
  });
});

it('is checked during a membership change against the clocks of the previous members', () => {
  const happens = (reported: number) => (scenario: Scenario) => {
    scenario.time = 1_000;
    scenario.append(empty, ['n1'], 1_000);
    const body = { type: 'heartbeat-reply', clock: reported } as never;
    scenario.oracle.sent({ from: 'n2', to: toPeerId('n1'), lane: 'control', body, bytes: 0, queued: 0 });
    // The third member leaves without having reported.
    const configuration = { voters: MEMBERS, outgoing: MEMBERS.slice(2), learners: [] };
    const payload = encodeConfiguration(configuration);
    scenario.append({ kind: EntryKind.configuration, payload }, ['n1'], 900_000);
  };
  expect(violationAfter(timeJumpsNeedQuorum, happens(900_000))).toBeNull();
  expect(violationAfter(timeJumpsNeedQuorum, happens(2_000))).toContain('of 900000 ms');
});

describe('a state equals the result of replay', () => {
  const set = (id: number) =>
    ({ id, op: 'set', key: 'k', value: `${id}.`, expected: null, more: 0 }) as const;
  const apply = (scenario: Scenario, node: string, ...indices: number[]): void => {
    for (const index of indices)
      scenario.oracle.applied(node, { index, term: 2, version: 1 }, set(index), {
        before: null,
        value: `${index}.`,
      });
  };
  const trail = (...indices: number[]) =>
    indices.reduce((before, index) => extendHistory(before, index, index), EMPTY_HISTORY);

  it('rejects a command that is omitted or applied twice', () => {
    const happens = (index: number) => (scenario: Scenario) => {
      apply(scenario, 'n1', 1, 2, 3);
      apply(scenario, 'n2', 1, index);
    };
    expect(violationAfter(stateMatchesReplay, happens(2))).toBeNull();
    expect(violationAfter(stateMatchesReplay, happens(3))).toContain('2 comes next');
    expect(violationAfter(stateMatchesReplay, happens(1))).toContain('2 comes next');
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
    (_what, values, strategy, output) => {
      const happens = (scenario: Scenario): void => {
        apply(scenario, 'n1', 1, 2, 3);
        scenario.oracle.restored('n2', values, strategy);
      };
      if (output === null) expect(violationAfter(stateMatchesReplay, happens)).toBeNull();
      else expect(violationAfter(stateMatchesReplay, happens)).toContain(output);
    },
  );

  it('continues after a restored state', () => {
    const happens = (next: number) => (scenario: Scenario) => {
      apply(scenario, 'n1', 1, 2, 5);
      scenario.oracle.restored('n2', [['k', '2.']], trail(1, 2));
      apply(scenario, 'n2', next);
    };
    expect(violationAfter(stateMatchesReplay, happens(5))).toBeNull();
    expect(violationAfter(stateMatchesReplay, happens(2))).toContain('5 comes next');
  });

  it('rejects a state that was not agreed', () => {
    const happens = (scenario: Scenario): void => {
      apply(scenario, 'n1', 1, 2, 5);
      scenario.storeCheckpoint('n2', scenario.appendMarker(), fakeRoot(2));
      scenario.oracle.restored('n2', [['k', '5.']], trail(1, 2, 5));
    };
    expect(violationAfter(stateMatchesReplay, happens)).toContain('no agreed checkpoint there');
  });
});

describe('no node has applied a skipped command', () => {
  const poison = (id: number) =>
    ({ id, op: 'poison', key: 'k', value: `${id}.`, expected: null, more: 0 }) as const;
  const result = { before: null, value: '1.' };
  const place = (index: number) => ({ index, term: 2, version: 1 });
  const fails = (scenario: Scenario, ...nodes: string[]): void => {
    for (const node of nodes) scenario.oracle.machineFails(node, place(1), poison(1));
  };
  const skip = (scenario: Scenario, nodes?: string[]): number => {
    const entry = { ...scenario.at(1), checksum: 7 };
    const payload = encodeSkip({ entry, by: toPeerId('n1'), reason: 'chokes' });
    scenario.oracle.leaders.set(2, 'n1');
    return scenario.append({ kind: EntryKind.skip, payload }, nodes);
  };

  it('rejects a skip unless every machine has failed at that command', () => {
    const happens =
      (...nodes: string[]) =>
      (scenario: Scenario) => {
        fails(scenario, ...nodes);
        skip(scenario);
      };
    expect(violationAfter(skipsAreUnanimous, happens('n1', 'n2', 'n3'))).toBeNull();
    expect(violationAfter(skipsAreUnanimous, happens('n1', 'n2'))).toContain('n3 has not failed there');
  });

  it('rejects a machine that is given a command which its log skips', () => {
    const happens = (knows: boolean) => (scenario: Scenario) => {
      fails(scenario, 'n1', 'n2', 'n3');
      skip(scenario, knows ? undefined : ['n1', 'n2']);
      scenario.oracle.applied('n3', place(1), poison(1), result);
    };
    expect(violationAfter(skipsAreUnanimous, happens(false))).toBeNull();
    expect(violationAfter(skipsAreUnanimous, happens(true))).toContain(
      'n3 is given entry 1, which its log skips',
    );
  });

  it('lets a node that applied it continue up to the skip, and no further', () => {
    const happens = (next: number) => (scenario: Scenario, at: number) => {
      fails(scenario, 'n1', 'n2', 'n3');
      skip(scenario, ['n1', 'n2']);
      scenario.oracle.applied('n3', place(1), poison(1), result);
      scenario.oracle.applied('n3', place(at + next), { ...poison(2), op: 'set' }, result);
    };
    expect(violationAfter(skipsAreUnanimous, happens(1))).toBeNull();
    expect(violationAfter(skipsAreUnanimous, happens(3))).toContain('which skips what it has applied');
  });

  it('fails when a state that includes it is relied on, before or after the skip', () => {
    const happens = (order: 'first' | 'last' | 'never') => (scenario: Scenario) => {
      fails(scenario, 'n1', 'n2', 'n3');
      scenario.oracle.applied('n3', place(1), poison(1), result);
      if (order === 'first') scenario.oracle.recordReliance('n3');
      skip(scenario, ['n1', 'n2']);
      if (order === 'last') scenario.oracle.recordReliance('n3');
    };
    expect(violationAfter(skipsAreUnanimous, happens('never'))).toBeNull();
    expect(violationAfter(skipsAreUnanimous, happens('first'))).toContain('is relied on');
    expect(violationAfter(skipsAreUnanimous, happens('last'))).toContain('n3 is relied on with entry 1');
  });

  it('reports the results of such a process only once they are relied on', () => {
    const happens = (relied: boolean) => (scenario: Scenario) => {
      for (const node of ['n1', 'n2']) {
        scenario.oracle.applied(node, place(1), poison(1), result);
        scenario.oracle.applied(node, place(2), { ...poison(node === 'n1' ? 2 : 3), op: 'set' }, result);
      }
      if (relied) scenario.oracle.recordReliance('n1');
    };
    expect(violationAfter(replicasApplyEqually, happens(false))).toBeNull();
    expect(violationAfter(replicasApplyEqually, happens(true))).toContain('and others');
  });

  it('tolerates checkpoints that include it, until they are agreed', () => {
    const happens = (skipped: boolean, agreed: boolean) => (scenario: Scenario) => {
      scenario.oracle.applied('n3', place(1), poison(1), result);
      if (skipped) skip(scenario, ['n1', 'n2']);
      const marker = scenario.appendMarker();
      scenario.storeCheckpoint('n1', marker, fakeRoot(3));
      scenario.storeCheckpoint('n3', marker, fakeRoot(4));
      if (agreed) scenario.storeCheckpoint('n3', marker, fakeRoot(4), true);
    };
    expect(violationAfter(rootsAreEqual, happens(true, false))).toBeNull();
    expect(violationAfter(rootsAreEqual, happens(true, true))).toContain('which is skipped');
    expect(violationAfter(rootsAreEqual, happens(false, true))).toContain('n3 has 4444');
  });
});

describe('a member that loads its state', () => {
  const sample = { source: 'disk', loadMs: 0, hasSyncDataArrived: false, isHealthy: true } as const;

  it('keeps its checkpoints and its log until its load has ended', () => {
    const happens =
      (action: 'prunes' | 'drops', hasEnded: boolean) => (scenario: Scenario, marker: number) => {
        const { oracle } = scenario;
        oracle.loading('n2', sample);
        if (action === 'prunes') oracle.pruning('n2', marker);
        else oracle.dropping('n2', scenario.at(marker));
        if (hasEnded) oracle.joinSettled('n2');
        else oracle.loading('n2', sample);
      };
    expect(violationAfter(loadingNodesKeepTheirData, happens('prunes', false))).toContain('n2 prunes');
    expect(violationAfter(loadingNodesKeepTheirData, happens('drops', false))).toContain('n2 drops');
    expect(violationAfter(loadingNodesKeepTheirData, happens('prunes', true))).toBeNull();
  });

  it('answers after a failed load only if it can replay its whole log', () => {
    const happens = (isCompacted: boolean) => (scenario: Scenario, marker: number) => {
      const { oracle } = scenario;
      if (isCompacted) oracle.pruning('n2', marker);
      oracle.loading('n2', sample);
      oracle.joinSettled('n2');
      oracle.answered('n2');
    };
    expect(violationAfter(answersNeedAState, happens(false))).toBeNull();
    expect(violationAfter(answersNeedAState, happens(true))).toContain('n2 answers');
  });

  it('waits long only for a fetch that receives data', () => {
    const waits = (source: 'disk' | 'peers', hasSyncDataArrived: boolean) => (scenario: Scenario) => {
      for (let i = 0; i < 100; i++) scenario.oracle.loading('n2', { ...sample, source, hasSyncDataArrived });
    };
    expect(violationAfter(startsNeedNoPeers, waits('peers', true))).toBeNull();
    expect(violationAfter(startsNeedNoPeers, waits('peers', false))).toContain('receives nothing');
    expect(violationAfter(startsNeedNoPeers, waits('disk', true))).toContain('on a load that takes');
  });
});
