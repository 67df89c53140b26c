import { type Bug, bugsFor } from '../bug.ts';
import { simulatePaged } from './simulate.ts';

/** Paged seeds cost more than the others, and most of these bugs show in one of a few. */
const MAX_SEEDS = 40;

const pagedSeedBugs = (...args: [RegExp, Parameters<typeof bugsFor>[2]]): Bug[] =>
  bugsFor(simulatePaged, ...args).map((bug) => ({ ...bug, maxSeeds: MAX_SEEDS }));

/** Bugs in the views, the overlay and the repairs of paged nodes. */
export const PAGING_BUGS: readonly Bug[] = [
  ...pagedSeedBugs(/^a view keeps its chunks:/, {
    'view-without-lease': {
      what: 'A view does not lease its checkpoint',
      file: 'packages/raft/src/paging/checkpoint-views.ts',
      find: '    this.#takeLease(this.root);',
      replace: '',
    },
  }),
  ...pagedSeedBugs(
    /^(checkpoints at one index are equal|a paged checkpoint equals a full cut of the model):/,
    {
      'leaf-without-lookahead': {
        what: 'A stored leaf is reused although the item after it has changed',
        seed: 2,
        marks: { 'leaf-lookahead': '0' },
      },
      'boundary-proves-too-much': {
        what: 'A small stored node counts as proof that a larger one has no boundary',
        seed: 6,
        marks: { 'boundary-proof': 'Number.POSITIVE_INFINITY' },
      },
    },
  ),
  ...pagedSeedBugs(/^(every replica applies the same commands|checkpoints at one index are equal):/, {
    'stored-drops-later-changes': {
      what: 'A stored snapshot also drops the changes that came after it',
      marks: { 'keeps-later-changes': 'serial' },
    },
  }),
  ...pagedSeedBugs(/^the checkpoint format advances.* writes a marker of format 2/, {
    'switch-ignores-old-members': {
      what: 'A leader converts the checkpoints although a member reports format 1',
      seed: 315,
      marks: { 'members-read-format': '1' },
    },
  }),
  ...pagedSeedBugs(/^the overlay is bounded:/, {
    'overlay-never-pauses': {
      what: 'Applying goes on however large the overlay is',
      marks: { 'overlay-pause': 'false' },
    },
  }),
  ...pagedSeedBugs(/a read error|^an unverified state is never used:/, {
    'caught-read-error': {
      what: 'A handler that catches a failed read hides it',
      seed: 14,
      marks: { 'damage-flag': 'null' },
    },
    'caught-initial-read-error': {
      what: 'A failed read of a large initial state is no damage, so a handler that catches it loses its write',
      seed: 294,
      symptom: /^answers are honest:|^an unverified state is never used:/,
      file: 'packages/raft/src/paging/checkpoint-views.ts',
      find: 'checkHeap, (error) => this.report(error))',
      replace: 'checkHeap, () => {})',
    },
  }),
  ...pagedSeedBugs(/^no machine fails:/, {
    'read-error-fails-command': {
      what: 'A failed read counts as a failure of the command, which becomes skippable',
      seed: 3,
      marks: { 'damage-is-no-failure': 'false' },
    },
  }),
  ...pagedSeedBugs(/^an agreed checkpoint is dropped only for a newer one:/, {
    'repair-drops-damaged-checkpoint': {
      what: 'A local repair deletes a damaged checkpoint, whose other chunks the peers may need',
      seed: 13,
      file: 'packages/raft/src/checkpoints/local-repair.ts',
      find: '    if (lost.length > 0) continue;',
      replace: '    if (lost.length > 0) { store.drop(at, () => {}); continue; }',
    },
  }),
  ...pagedSeedBugs(/^agreed checkpoints are complete:/, {
    'read-error-loses-chunk': {
      what: 'The store forgets a chunk after an I/O error',
      seed: 12,
      marks: { 'read-error-is-no-damage': 'true' },
    },
  }),
  ...pagedSeedBugs(/^an unverified state is never used: .* after it had reached/, {
    'reads-during-replay': {
      what: 'A repaired node answers weak reads before it has applied as much as before',
      seed: 14,
      marks: { 'serves-from': 'Number.POSITIVE_INFINITY' },
    },
  }),
];
