import { jsonCodec, noopMachine, RejectCommand, type SnapshotStateMachine } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { failuresOf, registerCases, type StateMachineFactory, stateMachineSuite } from '../src/index.ts';
import type { Bugs } from './shelf-machine.ts';
import { ABILITIES, shelves } from './shelves.ts';
import { type VersionBugs, versionedShelves } from './versioned-shelves.ts';

registerCases({ describe, it }, 'shelves', stateMachineSuite(shelves()));
registerCases({ describe, it }, 'shelves of two versions', stateMachineSuite(versionedShelves()));

const nothing: StateMachineFactory<void, void, void> = {
  abilities: [],
  create: noopMachine,
  command: () => {},
  query: () => {},
};
registerCases({ describe, it }, 'the no-op machine', stateMachineSuite(nothing));

/**
 * A state machine that trusts `jsonCodec` never to give it `undefined` as a command. Its query and its
 * command results are `void`.
 */
const jsonTotal: StateMachineFactory<{ add: number }, void, number | undefined> = {
  abilities: [],
  create() {
    let total = 0;
    return {
      descriptor: { name: 'total', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
      signature: 'example.com/total/1',
      commands: jsonCodec(),
      queries: jsonCodec(),
      results: jsonCodec(),
      apply(command) {
        if (command === null || !Number.isInteger(command.add))
          throw new RejectCommand('INVALID', 'not an addition');
        total += command.add;
        return undefined;
      },
      query: () => total,
    };
  },
  command: (random) => ({ add: random.below(100) }),
  query: () => {},
};
registerCases({ describe, it }, 'a machine with jsonCodec', stateMachineSuite(jsonTotal, { seeds: 2 }));

describe('the state machine suite, on a machine with a life cycle', () => {
  type Shelves = ReturnType<ReturnType<typeof shelves>['create']> &
    SnapshotStateMachine<unknown, unknown, unknown>;
  const failures = async (change: (machine: Shelves) => object, abilities = ABILITIES) => {
    const factory = shelves({}, abilities);
    const create = () => {
      const machine = factory.create() as Shelves;
      return Object.assign(machine, change(machine));
    };
    const found = await failuresOf(stateMachineSuite({ ...factory, create }, { seeds: 1 }));
    return found.map(({ error }) => String(error)).join('\n');
  };

  it('closes every machine, and accepts batches that change nothing', async () => {
    let open = 0;
    const change = () => {
      open += 1;
      return { beginBatch() {}, endBatch() {}, close: async () => open-- };
    };
    expect([await failures(change, [...ABILITIES, 'group-commit']), open]).toEqual(['', 0]);
  });

  it('detects a state that depends on the borders of batches', async () => {
    const change = (machine: Shelves) => ({
      endBatch: () => machine.installSnapshot(machine.emptySnapshot(1)),
    });
    expect(await failures(change, [...ABILITIES, 'group-commit'])).toContain(
      'state-machine/group-commit, seed 1',
    );
  });

  it('names a method that returns a promise', async () => {
    expect(await failures(() => ({ installSnapshot: () => Promise.resolve() }))).toMatch(
      /installSnapshot of .* returned a promise/,
    );
  });
});

describe('the state machine suite', () => {
  const failure = async (bugs: Bugs, id: string, abilities = ABILITIES): Promise<string | null> => {
    const cases = stateMachineSuite(shelves(bugs, abilities), { seeds: 3 });
    const [failed] = await failuresOf(cases.filter((each) => each.id === `state-machine/${id}`));
    return failed === undefined ? null : String(failed.error);
  };

  it.each<[string, Bugs, string]>([
    ['uses its own randomness', { ownRandomness: true }, 'deterministic'],
    ['uses it only in a large state', { driftsLate: true }, 'long-history'],
    ['has too few bits in its snapshot', { narrowsCount: true }, 'snapshot-long-history'],
    ['reads the wall clock', { wallClock: true }, 'deterministic'],
    ['shares state between instances', { shared: true }, 'isolated'],
    ['leaks the insertion order', { leaksOrder: true }, 'snapshot-order'],
    ['leaks it after an install', { leaksOrder: true }, 'snapshot-canonical'],
    ['changes its state before it rejects', { changesOnReject: true }, 'rejects'],
    ['keeps the bytes of its commands', { keepsBytes: true }, 'own-copies'],
    ['is changed by queries', { countsQueries: true }, 'queries-change-nothing'],
    ['behaves differently in batches', { batchesStop: true }, 'batches'],
    ['decodes any bytes as a command', { readsAnything: true }, 'codecs-garbage'],
    ['throws an error other than RejectCommand', { throwsOtherError: true }, 'poison'],
    ['has snapshots that change', { snapshotsMove: true }, 'snapshot-held'],
    ['installs over its existing state', { installsOver: true }, 'snapshot-install'],
    ['keeps the bytes of a cursor', { keepsCursorBytes: true }, 'snapshot-install'],
    ['ignores the byteOffset of a cursor', { ignoresByteOffset: true }, 'snapshot-install'],
    ['forgets a part of its state', { forgetsCount: true }, 'snapshot-install'],
  ])('detects a machine that %s', async (_, bugs, id) => {
    expect(await failure(bugs, id)).toMatch(new RegExp(`^ComplianceError: state-machine/${id}, seed \\d: `));
  });

  it.each<[string, VersionBugs, string]>([
    ['enables new behaviour too early', { actsAtOnce: true }, 'versions-alike'],
    ['writes the new item format too early', { writesAtOnce: true }, 'versions-alike'],
    ['misreads the items of older code', { misreadsOld: true }, 'versions-take-over'],
    ['is of another family than older code', { signature: 'other' }, 'versions-overlap'],
    ['supports no version of older code', { oldestVersion: 2 }, 'versions-overlap'],
  ])('detects a two-version machine that %s', async (_, bugs, id) => {
    const cases = stateMachineSuite(versionedShelves(bugs), { seeds: 3 });
    const [failed] = await failuresOf(cases.filter((each) => each.id === `state-machine/${id}`));
    expect(String(failed?.error)).toMatch(new RegExp(`state-machine/${id}, seed \\d: `));
  });

  it('rejects undeclared versions, and versions without an older release', async () => {
    const { older: _, ...alone } = versionedShelves();
    const failures = await failuresOf(stateMachineSuite(alone, { seeds: 1 }));
    expect(failures.map(({ id }) => id)).toContain('state-machine/versions-alike');
    const hidden = stateMachineSuite({ ...versionedShelves(), abilities: ABILITIES }, { seeds: 1 });
    const [failed] = await failuresOf(hidden.filter(({ id }) => id === 'state-machine/declared'));
    expect(String(failed?.error)).toMatch(/it has versions: declare it/);
  });

  it('rejects undeclared features and unknown abilities', async () => {
    expect(await failure({}, 'declared', ['rejects', 'batches'])).toMatch(/it has snapshot: declare it/);
    expect(await failure({}, 'declared', ['rejects', 'batches', 'snapshot', 'time'])).toMatch(
      /declares time/,
    );
    expect(await failure({}, 'undeclared-rejects', ['batches', 'snapshot'])).toMatch(/declare `rejects`/);
    expect(await failure({}, 'abilities', ['snapshots' as never])).toMatch(/unknown abilities: snapshots/);
  });

  it('restores the global clocks', async () => {
    const clock = Date;
    expect(await failure({}, 'deterministic')).toBeNull();
    expect(Date).toBe(clock);
  });
});
