import { failuresOf, registerCases, stateMachineSuite } from '@smalti/compliance';
import { THOROUGH } from '@smalti/config/thorough';
import type { CheckpointView, Snapshot } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { type Addition, type Bug, Database, DatabaseMachine } from './database-machine.ts';

function createSuite(create: () => DatabaseMachine, seeds: number) {
  return stateMachineSuite<Addition, null, number>(
    {
      abilities: ['snapshot'],
      create,
      command(random) {
        const from = random.below(30);
        return [from, from + 1 + random.below(3), random.below(5)];
      },
      query: () => null,
    },
    { seeds },
  );
}

if (THOROUGH)
  registerCases(
    { describe, it },
    'a machine with a database',
    createSuite(() => new DatabaseMachine(), 10),
  );

const withBug = (bug: Bug) => () => new DatabaseMachine(new Database(), bug);

/** Returns machines in which the members that `change` returns replace the correct ones. */
const withMembers = (change: (machine: DatabaseMachine) => object) => () => {
  const machine = new DatabaseMachine();
  return Object.defineProperties(machine, Object.getOwnPropertyDescriptors(change(machine)));
};

/** Like {@link withMembers}, for the results of `createSnapshot`. */
const withSnapshots = (
  change: (snapshot: Required<Snapshot>, machine: DatabaseMachine) => Partial<Snapshot>,
) =>
  withMembers((machine) => ({
    createSnapshot() {
      const snapshot = DatabaseMachine.prototype.createSnapshot.call(machine) as Required<Snapshot>;
      return { ...snapshot, ...change(snapshot, machine) };
    },
  }));

/** Declares that nothing has changed since the last stored snapshot, if the number of items is the same. */
function staleSpans(): DatabaseMachine {
  let last: CheckpointView | undefined;
  return withSnapshots(({ stored, spans, length }) => ({
    stored(view) {
      last = view;
      stored(view);
    },
    spans: () => (last?.length === length ? [last.span(0, length)] : spans()),
  }))();
}

/** Makes the stored snapshot the state, which drops the later changes. */
const revertsInStored = withSnapshots((_, machine) => ({
  stored: (view) => machine.installSnapshot(machine.openSnapshot(view) as Snapshot),
}));

/** Releases the previous view as soon as it gets the next one, although a snapshot may still read it. */
function releasesEarly(): DatabaseMachine {
  let last: CheckpointView | undefined;
  return withSnapshots(({ stored }, { store }) => {
    const captured = store.capture();
    return {
      items: (from, to) => captured.items(from, to),
      stored(view) {
        stored(view);
        last?.release();
        last = view;
      },
    };
  })();
}

/** Refuses all commands once one has thrown, like a database with a transaction that was never ended. */
const staysBroken = withMembers((machine) => {
  let isBusy = false;
  return {
    apply(command: Addition) {
      if (isBusy) throw new Error('a transaction is already open');
      isBusy = true;
      const result = DatabaseMachine.prototype.apply.call(machine, command);
      isBusy = false;
      return result;
    },
  };
});

const noStored = withSnapshots(() => ({ stored: (view) => view.release() }));
const ignoresPrivate = withSnapshots(({ stored }) => ({
  stored: (view, isPrivate) => (isPrivate ? view.release() : stored(view)),
}));
const promisesInStored = withSnapshots(({ stored }) => ({ stored: (view) => Promise.resolve(stored(view)) }));

describe('the state machine suite', () => {
  it.each<[string, string, () => DatabaseMachine, string]>([
    ['installs in openSnapshot', 'paging-open', withBug('installs in openSnapshot'), 'without an install'],
    ['has spans that miss a change', 'paging-spans', staleSpans, 'the root of a cut'],
    ['drops later changes in stored', 'paging-stored', revertsInStored, 'the state after stored'],
    ['releases a view that a snapshot reads', 'paging-held', releasesEarly, 'was released'],
    ['has snapshots that read the live rows', 'paging-held', withBug('reads live rows'), 'snapshot 1'],
    ['frees nothing in stored', 'paging-overlay', noStored, 'after all changes were stored'],
    ['frees nothing for a private checkpoint', 'paging-overlay', ignoresPrivate, 'were stored'],
    ['counts no changes', 'paging-overlay', withMembers(() => ({ overlayBytes: 0 })), 'stays 0'],
    ['leaks its views', 'paging-release', withSnapshots(() => ({ release() {} })), 'can never be deleted'],
    ['keeps the rows written since its root', 'paging-changes', withBug('keeps written rows'), 'an install'],
    ['forgets later writes in stored', 'paging-changes', withBug('forgets later writes'), 'an install'],
    [
      'takes null for no changes',
      'paging-rebuild',
      withBug('takes null for no changes'),
      'must return an array',
    ],
    [
      'releases a view that it declines',
      'paging-rebuild',
      withBug('releases a declined view'),
      'returned null',
    ],
    ['ignores stored after append', 'paging-rebuild', withBug('ignores the view of a rebuild'), 'an install'],
    ['stays broken after a failed read', 'paging-failed-read', staysBroken, 'already open'],
    ['returns a promise from stored', 'paging-stored', promisesInStored, 'returned a promise'],
    [
      'has an async openSnapshot',
      'paging-open',
      withMembers(() => ({ openSnapshot: async () => null })),
      'is async',
    ],
    [
      'needs paging without openSnapshot',
      'deterministic',
      withMembers(() => ({ openSnapshot: undefined })),
      'no openSnapshot',
    ],
    [
      'needs paging, and installs over its rows',
      'snapshot-install',
      withBug('keeps written rows'),
      'after an install',
    ],
  ])('detects a machine that %s', async (_, id, create, text) => {
    const failuresWith = (each: () => DatabaseMachine) =>
      failuresOf(createSuite(each, 1).filter((one) => one.id === `state-machine/${id}`));
    expect((await failuresWith(create)).map(({ error }) => String(error))).toEqual([
      expect.stringContaining(text),
    ]);
  });
});
