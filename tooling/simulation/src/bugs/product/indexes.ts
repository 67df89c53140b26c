import { type Bug, bugsFor } from '../bug.ts';

const UPKEEP_TEST = 'packages/machine/test/index-upkeep.test.ts';
const READS_TEST = 'packages/machine/test/index-reads.test.ts';

/** Bugs in the upkeep of a service's indexes, and in their reads. */
export const INDEX_BUGS: readonly Bug[] = [
  ...bugsFor(UPKEEP_TEST, /by a leader whose code declares nothing/, {
    'only-declared-indexes-are-kept': {
      what: 'A leader maintains only the indexes that its own code declares',
      marks: { 'maintains-catalog': 'this.replica.declared.map((each) => catalog.find(each))' },
    },
    'plain-code-ignores-the-catalog': {
      what: 'A leader whose code declares no index neither maintains nor enforces those of the catalog',
      marks: { 'catalog-in-use': 'undefined' },
    },
  }),
  ...bugsFor(UPKEEP_TEST, /ends with a write of a leader that does not stamp/, {
    'unstamped-write-keeps-trust': {
      what: 'A replica still trusts its indexes after a write of a leader that does not maintain them',
      marks: { 'unstamped-write': 'false' },
    },
    'distrusting-leader-does-not-rebuild': {
      what: 'A leader stamps indexes that it distrusts, and does not rebuild them',
      marks: { 'leader-trusts': 'true' },
    },
  }),
  ...bugsFor(UPKEEP_TEST, /follows an install only if/, {
    'checkpoint-is-always-trusted': {
      what: 'A replica trusts the indexes of every checkpoint that it installs',
      marks: { 'stamp-matches': 'stampOf(cluster, this.#term)' },
    },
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
    'lost-trust-marks-no-query': {
      what: 'A live query keeps its result when the entries that it has read become stale',
      marks: { 'distrust-marks-all': 'undefined' },
    },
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
  ...bugsFor(UPKEEP_TEST, /decides on/, {
    'one-duplicate-passes': {
      what: 'A unique index refuses only the third row with the same values',
      marks: { 'unique-count': '(count(parts) - 1)' },
    },
    'unique-is-unchecked-in-a-build': {
      what: 'A leader looks for a duplicate among the entries of an unfinished index',
      marks: { 'unique-while-building': "'ready'" },
    },
  }),
  ...bugsFor(UPKEEP_TEST, /stays unique until an operator/, {
    'only-declared-uniqueness-is-enforced': {
      what: 'A leader enforces only the uniqueness that its own code declares',
      marks: {
        'enforces-flag':
          'this.replica.declared.some((each) => each.isUnique && each.identity === index.identity)',
      },
    },
  }),
  ...bugsFor(READS_TEST, /equals a scan/, {
    'clear-keeps-entries': {
      what: 'The entries of a map outlive its clear()',
      marks: { 'clears-entries': 'null' },
    },
  }),
  ...bugsFor(READS_TEST, /marks a live query only for/, {
    'entries-are-not-recorded': {
      what: 'A live query does not run again when a row enters its range',
      marks: { 'records-entries': 'undefined' },
    },
    'indexed-rows-are-not-recorded': {
      what: 'A live query does not run again when one of its rows changes in a field without an index',
      marks: { 'records-indexed-row': 'undefined' },
    },
  }),
  ...bugsFor(READS_TEST, /selects no row outside its range/, {
    'cursor-widens-range': {
      what: 'A cursor replaces the start of a range, so a forged one reads the rows before it',
      marks: { 'cursor-narrows': 'edgeOf(lower)' },
    },
  }),
];
