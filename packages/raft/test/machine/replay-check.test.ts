import { cursor, type Entry, EntryKind, toClusterId } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { StateDigests } from '../../src/formats/state-digests.ts';
import { ReplayCheck } from '../../src/machine/replay-check.ts';

/** A number is a command that changes the machine's sum by that much. */
type Step = number | 'marker';

/** Holds the record of one node across its processes. */
class Directory {
  digests: StateDigests | undefined;

  /** Starts a process, from the checkpoint at the index `from`. */
  start({ from = 0, term = 1, isPaged = false, hasSkip = false, accepts = false } = {}) {
    const digest = { runs: 0, sum: 0n };
    const mismatches: number[] = [];
    let [index, onTimer] = [from, (): void => {}];
    const check = new ReplayCheck({
      digest,
      isPaged,
      cluster: toClusterId('c3'.repeat(16)),
      clock: {
        setTimer(_, fire) {
          onTimer = fire;
          return { cancel() {} };
        },
      },
      record: {
        digestsOf: () => this.digests,
        storeDigests: (digests) => {
          this.digests = digests;
        },
      },
      skipsInLog: { skipsAcross: () => hasSkip },
      onMismatch: (at) => mismatches.push(at.index) > 0 && accepts,
    });
    const install = (at: number): void => {
      index = at;
      check.onInstalled(cursor(term, at));
    };
    if (from > 0) install(from);
    const apply = (...steps: Step[]): number[] => {
      for (const step of steps) {
        const at = cursor(term, ++index);
        if (step !== 'marker')
          Object.assign(digest, { runs: digest.runs + 1, sum: digest.sum + BigInt(step) });
        check.onEntryApplied({
          ...at,
          kind: step === 'marker' ? EntryKind.marker : EntryKind.command,
        } as Entry);
        check.onApplied(at);
      }
      return mismatches;
    };
    return { check, apply, install, fireTimer: () => onTimer() };
  }

  /** Runs a process that closes cleanly, and returns the indexes of its mismatches. */
  run(steps: Step[], options?: Parameters<Directory['start']>[0]): number[] {
    const { check, apply } = this.start(options);
    const mismatches = apply(...steps);
    check.close();
    return mismatches;
  }
}

function recorded(...steps: Step[]): Directory {
  const directory = new Directory();
  directory.run(steps);
  return directory;
}

describe('a replay', () => {
  it.each<[string, Step[], number, number[]]>([
    ['of the same commands', [1, 2, 'marker', 3, -4], 0, []],
    ['that reaches the same states on another way', [3, 0, 'marker', -9, 8], 0, []],
    ['that ends in another state', [1, 2, 'marker', 3, 4], 0, [5]],
    ['that has another state only at a marker', [1, 1, 'marker', 4, -4], 0, [3]],
    ['of the same commands after a checkpoint', [3, -4], 3, []],
    ['of other commands after a checkpoint', [3, 4], 3, [5]],
    ['of the same commands after an unrecorded checkpoint', [2, 'marker', 3, -4], 1, []],
    ['of other commands after an unrecorded checkpoint', [2, 'marker', 3, 4], 1, [5]],
    ['after a later checkpoint', [7], 6, []],
  ])('%s', (_, steps, from, mismatches) =>
    expect(recorded(1, 2, 'marker', 3, -4).run(steps, { from })).toEqual(mismatches),
  );

  it('differs if a command that changed nothing now does', () => expect(recorded(0).run([1])).toEqual([1]));

  it.each([{ hasSkip: true }, { isPaged: true }, { term: 2 }])(
    'is not compared with %o, but the next one is',
    (options) => {
      const directory = recorded(1);
      expect(directory.run([2], options)).toEqual([]);
      expect(directory.run([1], { ...options, hasSkip: false })).toEqual([1]);
    },
  );
});

describe('the record', () => {
  it('outlasts a refused replay, and one that ends early', () => {
    const directory = recorded(1, 2);
    expect([
      directory.run([5]),
      directory.run([5, 5, 5]),
      directory.run([5, 5]),
      directory.run([1, 2]),
    ]).toEqual([[], [2], [2], []]);
  });

  it('takes an accepted state', () => {
    const directory = recorded(1);
    expect([directory.run([2], { accepts: true }), directory.run([2]), directory.run([1])]).toEqual([
      [1],
      [],
      [1],
    ]);
  });

  it('has the last command of a burst before a crash', () => {
    const directory = new Directory();
    const { apply, fireTimer } = directory.start();
    apply(1, 2);
    fireTimer();
    expect(directory.run([1, 3])).toEqual([2]);
  });

  it('is dropped after a divergence, and begins again with the repair', () => {
    const directory = recorded(1, 'marker', 2);
    const { check, apply, install, fireTimer } = directory.start();
    apply(1, 'marker', 2);
    check.onDiverged();
    apply(3);
    fireTimer();
    expect(directory.digests?.points).toEqual([]);
    install(2);
    apply(7);
    check.close();
    expect([directory.run([8], { from: 2 }), directory.run([5, 'marker', 7])]).toEqual([[3], []]);
  });

  it('stays consistent if a repair installs an older checkpoint', () => {
    const directory = new Directory();
    const { check, apply, install } = directory.start();
    apply(1, 'marker', 2, 'marker', 3);
    install(2);
    apply(2, 'marker', 3);
    check.close();
    expect(directory.run([1, 'marker', 2, 'marker', 3])).toEqual([]);
  });

  it('is not written unless a handler has run', () => expect(recorded('marker').digests).toBeUndefined());
});
