import { type Bug, bugsFor } from '../bug.ts';
import { archiveSeed, CLIENTS, forced, SLOW_COMMAND_SHAPE } from './forced-plan.ts';

const ITERATOR_FILE = 'packages/core-internal/src/calls/closable-iterator.ts';
const TURN_FILE = 'packages/collections/src/locks/contention-turn.ts';
const CHANGES_FILE = 'packages/keyspace/src/storage/changes/changes.ts';
const TEXT_RUN_FILE = 'packages/keyspace/src/storage/values/text-run.ts';
const SUBSCRIPTIONS_FILE = 'packages/client/src/subscriptions.ts';

/** Bugs in transactions, watches, scripts, archives and restores. */
export const DATA_BUGS: readonly Bug[] = [
  ...bugsFor(forced(['transactions'], ['stampede']), /attempts|without a fault/, {
    'conflicts-take-no-lock': {
      what: 'A process that keeps losing a conflict never takes the fair lock',
      marks: { 'conflict-count': '0' },
    },
    'conflicts-do-not-queue': {
      what: 'Transactions of one process that conflict do not take turns',
      file: TURN_FILE,
      find: '    await place.untilFirst(this.deadline);\n',
      replace: '',
    },
  }),
  ...bugsFor(forced(['watches'], ['compaction', 'compaction', 'partition']), /the next change in the log/, {
    'at-skips-the-rest': {
      what: 'Resuming from at skips the rest of a write with several changes',
      marks: { 'resumed-write': 'changes.placeAfter(index)' },
    },
    'ordinals-restart': {
      what: 'All changes of one write have the same position',
      file: CHANGES_FILE,
      find: 'index === this.#lastPosition.index ? this.#lastPosition.ordinal + 1 : 0',
      replace: '0',
    },
    'snapshot-goes-unnoticed': {
      what: 'A running watch does not notice that a snapshot has replaced the state',
      marks: { 'first-kept-change': '-Infinity' },
    },
    'resumes-on-a-stale-node': {
      what: 'A watch resumes before its process has applied the position',
      marks: { 'applied-at-resume': 'Infinity' },
      symptom: /the next change in the log|older state/,
    },
    'return-hangs': {
      what: 'The return() of a watch waits for the next change',
      file: ITERATOR_FILE,
      find: '    this.close();\n    await this.#cleanupPromise;',
      replace: '    await this.#source?.return?.(undefined);\n    this.close();',
      symptom: /return\(\) of a watch/,
    },
  }),
  ...bugsFor(
    forced(['watches'], ['lost-replies'], CLIENTS),
    /the next change in the log is|the log implies/,
    {
      'watch-resumes-now': {
        what: 'A watch continues from the present after a reconnect',
        marks: { 'watch-starts-now': 'subscriptions.link.isUp' },
      },
      'watch-resumes-at-its-start': {
        what: 'A watch does not record the changes that it has received',
        file: SUBSCRIPTIONS_FILE,
        find: 'this.position = { index, ordinal };',
        replace: '',
        also: [
          {
            file: SUBSCRIPTIONS_FILE,
            find: 'if (index >= this.position.index) this',
            replace: 'if (false) this',
          },
        ],
        symptom: /the next change in the log is/,
      },
    },
  ),
  ...bugsFor(
    forced(['watches'], ['pause'], { hasArchive: true }, { restores: true }),
    /^watches-miss-nothing:/,
    {
      'watch-resumes-in-other-history': {
        what: 'A watch resumes after a restore at a position of the old cluster',
        seed: 2,
        marks: { 'position-is-foreign': 'false' },
      },
    },
  ),
  ...bugsFor(archiveSeed('twins'), /mixes the states of two clusters/, {
    'terms-are-not-random': {
      what: 'The leaders of a cluster and of its copy begin the same epoch, because a term has no random bytes',
      seed: 3,
      marks: { 'term-is-random': 'new Uint8Array(length)' },
    },
  }),
  ...bugsFor(archiveSeed('in a gap'), /mixes the states of two clusters/, {
    'epochs-are-not-compared': {
      what: 'A history includes every object up to its last index, whichever epoch the object names',
      marks: { 'epoch-matches': 'true' },
    },
    'jump-counts-as-shown': {
      what: 'A restore takes the times that the clock has jumped over for times that it has shown',
      seed: 3,
      file: 'packages/backup/src/ancestry/time-search.ts',
      find: 'time - jumpMs - previousLeadMs',
      replace: 'time - previousLeadMs',
      symptom: /has not shown it twice|without a warning/,
    },
  }),
  ...bugsFor(archiveSeed('beside', { isPaged: false, origin: 'new' }), /ms off the clocks of a majority/, {
    'service-logs-no-lead': {
      what: 'A service logs no calendar offset, so its backups are dated by group time',
      file: 'packages/raft/src/driver/driver.ts',
      find: 'if (leadMs !== null) return { leadMs, previousMs };',
      replace: '',
    },
  }),
  ...bugsFor(archiveSeed('idle original'), /the copy deletes a state that it shares with the original/, {
    'shared-ancestors-deleted': {
      what: 'Retention deletes ancestors that another history contains too',
      marks: { 'object-is-exclusive': 'true' },
    },
    'copy-deletes-shared-packs': {
      what: 'A copy deletes the packs of a generation in which the original has a checkpoint',
      seed: 2,
      marks: { 'generation-is-shared': 'listed?.checkpoints.length' },
      symptom: /deletes chunks of a generation that has a checkpoint/,
    },
    'idle-original-stays-hidden': {
      what: 'An idle leader archives no entry when it sees the epoch of a copy',
      seed: 2,
      file: 'packages/backup/src/ancestry/epoch-keeper.ts',
      find: "await this.group.propose('appendEntry', signal);",
      replace: ';',
    },
  }),
  ...bugsFor(archiveSeed('beside'), /a restore of history .* silently gives .* lost only .*epochs/, {
    'lost-epoch-silenced': {
      what: 'The name of a history hides the states behind its lost epoch',
      seed: 7,
      marks: { 'behind-lost-epoch': '[]' },
    },
    'lost-epoch-counts-as-unfinished': {
      what: 'A lost epoch is reported as an unfinished upload, which lets a verification pass',
      seed: 6,
      marks: { 'lost-epoch-cause': "'unfinished'" },
      symptom: /reports no lost epoch/,
    },
    'upload-is-always-unfinished': {
      what: 'A restore is refused for an unfinished upload, although the archive has the whole log',
      marks: { 'announced-states': '[end]' },
      symptom: /reports an unfinished upload, although the log ends/,
    },
  }),
  ...bugsFor(forced(['imports'], ['crash'], { tuning: 'default' }), /^watches-miss-nothing:/, {
    'watch-resumes-in-dropped-entry': {
      what: 'A watch resumes in the middle of an entry whose first changes the node has dropped',
      seed: 7,
      marks: { 'lost-moves-forward': 'true' },
    },
  }),
  ...bugsFor(forced(['imports'], ['compaction', 'crash']), /cannot be read|fewer entries than its header/, {
    'loaded-value-refers-to-chunk': {
      what: 'An undecoded value keeps referring to its chunk, and is read from it after the append has returned',
      seed: 7,
      file: TEXT_RUN_FILE,
      find: 'this.#usedBytes += to - from;',
      replace:
        '(this.late ??= []).push([bytes, from, to, this.#buffer, this.#usedBytes]); this.#usedBytes += to - from;',
      also: [
        {
          file: TEXT_RUN_FILE,
          find: '    TextRun.share(',
          replace:
            '    for (const copy of this.late?.splice(0) ?? []) copyBytes(...copy);\n    TextRun.share(',
        },
      ],
    },
  }),
  ...bugsFor(forced(['slow-commands'], ['leader-change'], SLOW_COMMAND_SHAPE), /^linearizable:/, {
    'slow-script-misses-writes': {
      what: 'Other writes commit while a slow script runs, and its effects overwrite them',
      marks: { 'holds-log': 'null', 'fork-is-useless': 'false' },
      also: [
        {
          file: 'packages/raft/src/engine/engine.ts',
          find: ' || isStalePosition(core, input.position)',
          replace: '',
        },
        { file: 'packages/keyspace/src/machine/machine.ts', find: 'return MISPLACED_EFFECTS;', replace: ';' },
      ],
    },
  }),
  ...bugsFor(forced(['slow-commands'], ['interrupted-split'], SLOW_COMMAND_SHAPE), /state machine failed/, {
    'split-command-outlives-leader': {
      what: "The first entries of a deposed leader's split command are joined with those of the next leader",
      file: 'packages/raft/src/machine/run-assembly.ts',
      find: 'if (goesOn) return null;',
      replace: 'return null;',
    },
  }),
];
