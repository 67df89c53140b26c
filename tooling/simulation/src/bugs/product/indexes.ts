import type { DrawnLimits } from '../../limits/limit.ts';
import type { ServiceShape } from '../../product/plan.ts';
import { type Bug, bugsFor } from '../bug.ts';
import { archiveSeed, CLIENTS, forced } from './forced-plan.ts';

const SLOW_BUILDS: DrawnLimits = { 'machine/index-work:MAX_BACKFILL_ROWS': 1 };
const TINY_PAGES: DrawnLimits = { 'machine/page-scan:MAX_REJECTED_ROWS': 1 };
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
const withTinyPages = withIndexes(['leader-change'], TINY_PAGES);
/** The state of this group is older than its secret. */
const withLateSecret = forced([], ['leader-change'], {
  ...CLIENTS,
  credential: 'ticket',
  service: { ...serviceWith(), origin: 'unversioned switch' },
});
const withLists = forced([], ['lost-replies', 'lagging-nodes'], {
  ...CLIENTS,
  service: serviceWith(TINY_PAGES),
});

/** Bugs in the upkeep of a service's indexes, and in their reads. */
export const INDEX_BUGS: readonly Bug[] = [
  ...bugsFor(withEdits, WRONG_RESULT, {
    'only-declared-indexes-are-kept': {
      what: 'A leader maintains only the indexes that its own code declares',
      marks: { 'maintains-catalog': 'this.replica.declared.map((each) => catalog.find(each))' },
    },
    'clear-keeps-entries': {
      what: 'The entries of a map outlive its clear()',
      seed: 5,
      marks: { 'clears-entries': 'null' },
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
      seed: 3,
      marks: { 'records-indexed-row': 'undefined' },
    },
  }),
  ...bugsFor(withTinyPages, WRONG_RESULT, {
    'cursor-lies-on-its-row': {
      what: 'A cursor has the same edge in both directions, so a page repeats the last row of the one before',
      seed: 2,
      marks: { 'cursor-edge': 'stop[0].position' },
    },
    'cursor-is-not-bound-to-where': {
      what: 'A page accepts the cursor of other values of where',
      seed: 2,
      marks: { 'binds-where': "''" },
    },
    'bound-ends-the-list': {
      what: 'A page that has rejected too many rows has no next',
      seed: 2,
      marks: { 'stop-at-bound': '({ rows, stop: null })' },
    },
    'rejected-rows-are-not-recorded': {
      what: 'A live page does not run again when a row that its filter has rejected starts to match',
      seed: 24,
      marks: {
        'reads-candidate':
          '((stored) => accepts?.([entry.rowKey, decodeStored(stored)]) === false ? stored : readStoredRow(access, layout, entry))(readStoredRow({ scope: { store: access.scope.store } }, layout, entry))',
      },
      symptom: /^live-queries-follow.*keeps/,
    },
  }),
  ...bugsFor(withTinyPages, /^cursors-are-opaque/, {
    'cursors-stay-plain': {
      what: 'A state with a secret issues cursors that reveal their rows',
      seed: 2,
      marks: { 'issues-plain': 'undefined' },
    },
    'secret-is-replaced': {
      what: 'Each step of a leader draws a new secret for cursors',
      seed: 2,
      marks: { 'has-secret': 'undefined' },
    },
  }),
  ...bugsFor(withLateSecret, WRONG_RESULT, {
    'ticket-holder-passes-plain-cursor': {
      what: 'The holder of a ticket may pass a plain cursor, and so probe for hidden rows',
      seed: 3,
      marks: { 'limited-call': 'false' },
    },
    'missing-secret-is-not-recorded': {
      what: 'A live page keeps its plain cursors when the secret arrives',
      seed: 8,
      marks: { 'records-missing-secret': 'undefined' },
      symptom: /^live-queries-follow.*keeps/,
    },
  }),
  ...bugsFor(withLists, /^lists-agree/, {
    'list-joins-stale-pages': {
      what: 'A live list joins pages from two connections',
      seed: 16,
      marks: { 'list-has-stale-page': 'pages.some(({ store }) => store.getSnapshot().isLoading)' },
    },
    'list-ignores-an-overflow': {
      what: 'A live list has a gap after a page that no longer reaches its end',
      seed: 2,
      marks: { 'list-has-overflow': '-1' },
    },
  }),
  ...bugsFor(withEdits, /^unique-values-stay-unique.*of another row/, {
    'one-duplicate-passes': {
      what: 'A unique index refuses only the third row with the same values',
      marks: { 'unique-count': '(count(parts) > 2)' },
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
      seed: 12,
      file: 'packages/cli/src/dump/index-stamp.ts',
      find: 'trust.holds(stamp, old.cluster)',
      replace: 'stamp !== undefined',
    },
  }),
];
