import { type Bug, bugsFor } from '@smalti/simulation/bug';

const editHandler = async (seed: number) => await (await import('./scenario.ts')).editHandler(seed);

/** Bugs in the check of a replay. */
export const BUGS: readonly Bug[] = bugsFor(editHandler, /has lost acknowledged balances/, {
  'replay-is-not-compared': {
    what: 'A node takes whatever state its replay gives',
    marks: { 'replay-is-compared': 'true' },
  },
  'refused-replay-is-recorded': {
    what: 'A refused start records the replayed state, so the next start takes it',
    marks: { 'replay-keeps-record': 'false' },
  },
  'repair-replays-the-edit': {
    what: 'A node is repaired from a checkpoint that precedes the commands of the edited handler',
    seed: 3,
    marks: { 'repair-follows-replay': 'true' },
  },
  'replay-restarts-the-digest': {
    what: 'A replay from a checkpoint ignores the digest that was recorded there',
    marks: { 'replay-continues-digest': 'undefined' },
    symptom: /same effect is refused|old code is refused|not repaired/,
  },
});
