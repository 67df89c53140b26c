import { type Bug, bugsFor } from '../bug.ts';
import { simulatePaged } from './simulate.ts';

/** Paged seeds cost more than the others, and most of these bugs show in one of a few. */
const MAX_SEEDS = 40;

const FORMAT_SWITCH_TESTS = 'tooling/integration-tests/test/paging/format-switch.rest.test.ts';

const pagedSeedBugs = (...args: [RegExp, Parameters<typeof bugsFor>[2]]): Bug[] =>
  bugsFor(simulatePaged, ...args).map((bug) => ({ ...bug, maxSeeds: MAX_SEEDS }));

/** Bugs in the views, the overlay and the repairs of paged nodes. */
export const PAGING_BUGS: readonly Bug[] = [
  ...pagedSeedBugs(/^a view keeps its chunks:/, {
    'view-without-lease': {
      what: 'A view does not lease its checkpoint',
      file: 'packages/core/src/host/paging/checkpoint-views.ts',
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
  ...bugsFor('packages/raft/test/checkpoints/pager.test.ts', /while an install has paused/, {
    'stored-during-install': {
      what: 'A snapshot is stored between openSnapshot and installSnapshot',
      marks: { 'no-stored-in-install': 'false' },
    },
  }),
  ...pagedSeedBugs(/^the checkpoint format advances.* writes a marker of format 2/, {
    'switch-ignores-old-members': {
      what: 'A leader converts the checkpoints although a member reports format 1',
      seed: 313,
      marks: { 'members-read-format': '1' },
    },
  }),
  ...bugsFor(FORMAT_SWITCH_TESTS, /waits for a learner/, {
    'switch-ignores-learners': {
      what: 'A leader asks only the voters whether they support format 2',
      marks: { 'format-members': 'context.consensus.configuration.voters.map(keyOf)' },
    },
  }),
  ...bugsFor(FORMAT_SWITCH_TESTS, /survives a restart of all members/, {
    'format-forgotten-at-install': {
      what: 'A node that starts from a checkpoint does not know how far the conversion has got',
      file: 'packages/raft/src/checkpoints/checkpoints-in-log.ts',
      find: 'from?.root.format ?? null',
      replace: 'null',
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
      file: 'packages/core/src/host/paging/checkpoint-views.ts',
      find: 'checkHeap, (error) => this.report(error))',
      replace: 'checkHeap, () => {})',
    },
  }),
  ...bugsFor(
    'tooling/integration-tests/test/paging/large-command.rest.test.ts',
    /only the node with the small heap/,
    {
      'caught-heap-stop': {
        what: 'A handler that catches the error of a full heap leaves its command half applied',
        marks: { 'caught-heap-stop': 'null' },
      },
    },
  ),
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
  ...bugsFor('tooling/integration-tests/test/paging/repairs.rest.test.ts', /only a dropped version is left/, {
    'fallback-to-dropped-version': {
      what: 'A start with a damaged checkpoint falls back to one of a dropped machine version',
      file: 'packages/raft/src/checkpoints/start/restore.ts',
      find: '      if (damage !== null && isUnsupported(error)) break;',
      replace: '',
    },
  }),
  ...bugsFor('tooling/integration-tests/test/paging/interrupted-repairs.rest.test.ts', /also mends a leaf/, {
    'mended-checkpoint-unverified': {
      what: 'A checkpoint that a replay has written again keeps its other corrupt chunks',
      marks: { 'mended-is-verified': 'false' },
    },
  }),
  ...bugsFor(
    'tooling/integration-tests/test/paging/paged-nodes.rest.test.ts',
    /from before the gap in the log/,
    {
      'repair-behind-the-log': {
        what: 'A repair takes a checkpoint that the log does not continue',
        marks: { 'repair-joins-log': 'term' },
      },
    },
  ),
  ...bugsFor('tooling/integration-tests/test/paging/own-database.rest.test.ts', /delays the vote/, {
    'vote-before-full-pass': {
      what: "A node votes for a root without comparing it with the machine's own data",
      marks: { 'check-before-vote': 'Number.NEGATIVE_INFINITY' },
    },
  }),
  ...bugsFor('tooling/integration-tests/test/paging/lagging-member.rest.test.ts', /comes online/, {
    'lagging-member-only-replays': {
      what: 'A member that does not gain on its leader never fetches a checkpoint',
      marks: { 'lag-starts-fetch': 'false' },
    },
  }),
  ...bugsFor('packages/raft/test/checkpoints/checkpointer.test.ts', /that a healthy node has applied/, {
    'install-behind-applied': {
      what: 'A node that serves reads installs a checkpoint that its replay has passed',
      marks: { 'install-is-ahead': 'false' },
    },
  }),
  ...bugsFor('packages/raft/test/checkpoints/replay-lag.test.ts', /leaves its session to a repair/, {
    'lag-cancels-repair': {
      what: 'The fetch of a lagging member cancels a session that a repair has taken over',
      marks: { 'repair-keeps-session': 'false' },
    },
  }),
  ...bugsFor('packages/core/test/checkpoint/views.test.ts', /an inner node that overflowed/, {
    'overflowed-node-reused': {
      what: 'A stored inner node that overflowed is reused although the next child has changed',
      marks: { 'inner-lookahead': '0' },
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
