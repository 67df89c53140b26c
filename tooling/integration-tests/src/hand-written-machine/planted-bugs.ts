import { type Bug, bugsFor } from '@smalti/simulation/bug';

const refusedForwards = async (seed: number) =>
  void (await (await import('./refused-forwards.ts')).runRefusedForwards(seed));

/** Bugs in the calls of a hand-written state machine. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(
    'packages/smalti/test/machine-mistakes.test.ts',
    /never serves a state that lacks acknowledged writes/,
    {
      'lossy-install-accepted': {
        what: 'A node serves a state from which the install has dropped items',
        marks: { 'item-count': 'null' },
      },
      'promise-taken-for-done': {
        what: 'A node goes on while the promise of installSnapshot is pending',
        file: 'packages/core/src/host/checked-plugins/checked-machine.ts',
        find: 'synchronous(Reflect.apply(inner[method], inner, args), this.#methodLabels[method])',
        replace: 'Reflect.apply(inner[method], inner, args)',
      },
    },
  ),
  ...bugsFor('packages/smalti/test/machine-life-cycle.rest.test.ts', /hold the commands of many callers/, {
    'batch-left-open': {
      what: 'A batch stays open while the node yields to the event loop',
      marks: { 'batch-ends-before-yield': 'undefined' },
    },
  }),
  ...bugsFor(refusedForwards, /was applied/, {
    'refusal-overtaken': {
      what: 'A leader accepts a batch that was sent behind a refused one',
      marks: { 'follows-refusal': '0' },
      seed: 2,
    },
  }),
  ...bugsFor('packages/raft/test/calls/command-pipeline.test.ts', /is not overtaken|has an unknown outcome/, {
    'refusal-ignores-copies': {
      what: 'A refused command counts as not applied, although an earlier leader may have logged it',
      marks: { 'refused-outcome': "'not-applied'" },
    },
    'later-forwards-stay': {
      what: 'A leader appends the queued batches that follow a refused one',
      marks: { 'later-forwards': 'null' },
    },
  }),
];
