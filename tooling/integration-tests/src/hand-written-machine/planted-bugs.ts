import { type Bug, bugsFor } from '@smalti/simulation/bug';

const refusedForwards = async (seed: number) =>
  void (await (await import('./refused-forwards.ts')).runRefusedForwards(seed));

/** Bugs in the refusal of forwarded commands that a hand-written state machine cannot decode. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(refusedForwards, /was applied/, {
    'refusal-overtaken': {
      what: 'A leader accepts a batch that was sent behind a refused one',
      marks: { 'follows-refusal': '0' },
      seed: 2,
    },
  }),
];
