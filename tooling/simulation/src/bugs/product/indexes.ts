import type { DrawnLimits } from '../../limits/limit.ts';
import type { ServiceShape } from '../../product/plan.ts';
import { type Bug, bugsFor } from '../bug.ts';
import { archiveSeed, forced } from './forced-plan.ts';

const UPKEEP_TEST = 'packages/machine/test/index-upkeep.test.ts';
const READS_TEST = 'packages/machine/test/index-reads.test.ts';
const SLOW_BUILDS: DrawnLimits = { 'machine/index-work:MAX_BACKFILL_ROWS': 1 };
/** Either check may be the first to see wrong entries. */
const WRONG_RESULT = /^(indexes-equal-scans|live-queries-follow).*but a scan has/;

function serviceWith(limits: DrawnLimits = {}): ServiceShape {
  return { isPaged: false, origin: 'new', indexLimits: { ...SLOW_BUILDS, ...limits } };
}

function withIndexes(faults: string[], limits?: DrawnLimits) {
  return forced([], faults, { service: serviceWith(limits) });
}

const withEdits = withIndexes(['edit', 'leader-change']);
const withOlderLeaders = withIndexes(['older-leader']);

/** Bugs in the upkeep of a service's indexes, and in their reads. */
export const INDEX_BUGS: readonly Bug[] = [
  ...bugsFor(withEdits, WRONG_RESULT, {
    'only-declared-indexes-are-kept': {
      what: 'A leader maintains only the indexes that its own code declares',
      marks: { 'maintains-catalog': 'this.replica.declared.map((each) => catalog.find(each))' },
    },
    'clear-keeps-entries': {
      what: 'The entries of a map outlive its clear()',
      seed: 4,
      marks: { 'clears-entries': 'null' },
    },
  }),
  ...bugsFor('packages/smalti/test/service-indexes.rest.test.ts', /keeps its indexes usable/, {
    'checkpoint-is-never-trusted': {
      what: 'A replica distrusts the indexes of every checkpoint that it installs',
      marks: { 'installed-term': '0' },
    },
    'every-leader-rebuilds': {
      what: 'Each new leader rebuilds the indexes',
      marks: { 'leader-trusts': 'false' },
    },
  }),
  ...bugsFor(withOlderLeaders, WRONG_RESULT, {
    'unstamped-write-keeps-trust': {
      what: 'A replica still trusts its indexes after a write of a leader that does not maintain them',
      marks: { 'unstamped-write': 'false' },
    },
    'checkpoint-is-always-trusted': {
      what: 'A replica trusts the indexes of every checkpoint that it installs',
      marks: { 'stamp-matches': 'stampOf(cluster, this.#term)' },
    },
    'distrusting-leader-does-not-rebuild': {
      what: 'A leader stamps indexes that it distrusts, and does not rebuild them',
      marks: { 'leader-trusts': 'true' },
    },
    'lost-trust-marks-no-query': {
      what: 'A live query keeps its result when the entries that it has read become stale',
      marks: { 'distrust-marks-all': 'undefined' },
      symptom: /^live-queries-follow.*keeps/,
    },
  }),
  ...bugsFor(withEdits, /^live-queries-follow.*keeps/, {
    'entries-are-not-recorded': {
      what: 'A live query does not run again when a row enters its range',
      marks: { 'records-entries': 'undefined' },
    },
    'indexed-rows-are-not-recorded': {
      what: 'A live query does not run again when one of its rows changes in a field without an index',
      marks: { 'records-indexed-row': 'undefined' },
    },
  }),
  ...bugsFor(withEdits, /^unique-values-stay-unique.*of another row/, {
    'one-duplicate-passes': {
      what: 'A unique index refuses only the third row with the same values',
      marks: { 'unique-count': '(count(parts) - 1)' },
    },
    'only-declared-uniqueness-is-enforced': {
      what: 'A leader enforces only the uniqueness that its own code declares',
      marks: {
        'enforces-flag':
          'this.replica.declared.some((each) => each.isUnique && each.identity === index.identity)',
      },
    },
  }),
  ...bugsFor(withOlderLeaders, /^unique-values-stay-unique.*is building/, {
    'unique-is-unchecked-in-a-build': {
      what: 'A leader looks for a duplicate among the entries of an unfinished index',
      marks: { 'unique-while-building': "'ready'" },
    },
  }),
  ...bugsFor(withOlderLeaders, /^indexes-recover.*keys for its indexes/, {
    'old-entries-stay': {
      what: 'A rebuild forgets the old id of an index without deleting its last entries',
      file: 'packages/machine/src/indexes/index-work.ts',
      find: 'scope.clear(prefix, prefix + PREFIX_END);',
      replace: '',
    },
  }),
  ...bugsFor(withIndexes(['older-leader'], { 'machine/entry-reads:MAX_SORTED_ROWS': 0 }), /used an attempt/, {
    'waiting-task-fails': {
      what: 'A scheduled command fails if its index is not ready',
      file: 'packages/machine/src/service/command-runner.ts',
      find: 'if (awaitsIndex) return AWAITS_INDEX;',
      replace: '',
    },
  }),
  ...bugsFor(archiveSeed('rollback', serviceWith()), /^indexes-(equal-scans|recover)/, {
    'restore-stamps-stale-indexes': {
      what: 'A restore stamps indexes that an older leader has bypassed',
      seed: 6,
      file: 'packages/cli/src/dump/index-stamp.ts',
      find: 'trust.holds(stamp, old.cluster)',
      replace: 'stamp !== undefined',
    },
  }),
  ...bugsFor(UPKEEP_TEST, /by a leader whose code declares nothing/, {
    'plain-code-ignores-the-catalog': {
      what: 'A leader whose code declares no index neither maintains nor enforces those of the catalog',
      marks: { 'catalog-in-use': 'undefined' },
    },
  }),
  ...bugsFor(UPKEEP_TEST, /follows an install only if/, {
    'stamp-lacks-cluster': {
      what: 'A restored cluster takes a stamp of the original for its own, because their terms are equal',
      marks: { 'stamp-cluster': "''" },
    },
  }),
  ...bugsFor(UPKEEP_TEST, /belongs to the state that a queued query reads/, {
    'queued-query-has-current-trust': {
      what: 'A query of an earlier state uses the trust in the current one',
      marks: { 'snapshot-trust': 'undefined' },
    },
  }),
  ...bugsFor(UPKEEP_TEST, /marks live queries when it ends/, {
    'catalog-is-not-recorded': {
      what: 'A live query does not run again when its index becomes ready',
      marks: { 'records-catalog': 'undefined' },
    },
  }),
  ...bugsFor(UPKEEP_TEST, /is run by a leader while the tasks are on hold/, {
    'idle-leader-does-not-stamp': {
      what: 'A leader adds its indexes only with its first write',
      marks: { 'stamps-at-once': 'indexes.stampFor(host.applied().term)' },
    },
  }),
  ...bugsFor(UPKEEP_TEST, /a handler that sorts small maps/, {
    'each-read-sorts': {
      what: 'Each read of an unusable index sorts its map again, until the handler times out',
      marks: { 'sorts-once': 'undefined' },
    },
    'slow-sort-fails-task': {
      what: 'A task fails for good if its sorts exceed the time limit',
      marks: { 'slow-sort-waits': 'false' },
    },
    'slow-sort-starves-tasks': {
      what: 'A task that times out during a build keeps the other tasks of its command from running',
      marks: { 'slow-task-yields': '0' },
    },
  }),
  ...bugsFor(READS_TEST, /after each write of a command that has sorted/, {
    'sorted-map-misses-writes': {
      what: 'A command that has sorted a map does not see its own later writes',
      marks: { 'sorted-follows-writes': 'undefined' },
    },
  }),
  ...bugsFor(READS_TEST, /selects no row outside its range/, {
    'cursor-widens-range': {
      what: 'A cursor replaces the start of a range, so a forged one reads the rows before it',
      marks: { 'cursor-narrows': 'edgeOf(lower)' },
    },
  }),
];
