import { type Bug, bugsFor } from '@smalti/simulation/bug';

const UPLOADER = 'packages/backup/src/upload/checkpoint-uploader.ts';
/**
 * An uploader without a log leaves newer checkpoints alone, which would hide some bugs. One whose log
 * confirms them adopts them.
 */
const ADOPTS_NEWER_CLAIMS = { 'ahead-claims': '[]' };

const runUploadSeed = async (seed: number) => (await (await import('./run.ts')).runArchive(seed)).problems;
const runRestoreSeed = async (seed: number) =>
  (await (await import('./restore-run.ts')).runRestores(seed, 1)).problems;

/** Bugs in uploads, restores and retention that `runArchive` or `runRestores` must find. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(runUploadSeed, /a reported backup is lost/, {
    'no-second-listing': {
      what: 'An upload succeeds although a higher generation was started meanwhile',
      seed: 76,
      marks: {
        'highest-generation': 'generations.find((each) => each.generation === generation.generation)',
        ...ADOPTS_NEWER_CLAIMS,
      },
    },
    'indices-not-compared': {
      what: "A deposed leader's older checkpoint supersedes a generation with a newer one",
      seed: 6,
      marks: { 'uploaded-index': 'Infinity', 'day-order': 'checkpoints', ...ADOPTS_NEWER_CLAIMS },
    },
    'stale-listing': {
      what: 'Retention decides on the listing from before the upload',
      seed: 27,
      file: UPLOADER,
      find: 'await this.#sweep(recorded, checkpoint, upload);',
      replace: `before.listing.generations = [...before.listing.generations.filter((each) => each !== generation), highest];
      await this.#sweep({ ...recorded, history: before }, checkpoint, upload);`,
      also: [
        {
          file: UPLOADER,
          find: 'const generation = this.#chooseGeneration(',
          replace: 'const before = history;\nconst generation = this.#chooseGeneration(',
        },
      ],
      symptom: /a reported backup is lost|a manifest lacks a pack/,
    },
    'sweep-before-upload': {
      what: 'A generation counts for retention before it is complete',
      file: UPLOADER,
      find: 'const stored = await this.#storeCheckpoint(',
      replace: `const planned = { ...generation, index: root.anchor.index, time: root.time, root: manifest.root };
      const early = await this.#listHistory(root, upload);
      early.history.listing.generations.push({ ...generation, checkpoints: [planned] });
      await this.#sweep(early, planned, upload);
      const stored = await this.#storeCheckpoint(`,
    },
    'packs-deleted-first': {
      what: 'A generation loses its packs before its manifests',
      marks: { 'deletion-order': '[packs, indexes, manifests]' },
      symptom: /a manifest lacks a pack/,
    },
    'incomplete-generations-kept': {
      what: 'The remains of an interrupted deletion are never removed',
      seed: 2,
      marks: { 'is-expired': '!kept.has(each.generation) && complete.includes(each)' },
      symptom: /expired generations remain/,
    },
    'manifest-before-packs': {
      what: 'The manifest is written while packs are in flight, and nothing probes them',
      marks: { 'packs-in-flight': '[]', 'packs-are-readable': 'true' },
      symptom: /a manifest lacks a pack/,
    },
    'index-before-pack': {
      what: 'An index is written without waiting for its pack',
      file: 'packages/backup/src/archive/pack-writer.ts',
      find: 'await this.#client.put(packKey(this.#generation, id), content, this.#signal);',
      replace: 'this.#client.put(packKey(this.#generation, id), content, this.#signal).catch(() => {});',
      symptom: /an index precedes its pack/,
    },
    'archived-subtree-skipped': {
      what: 'The walk does not descend below a chunk that the archive has',
      seed: 2,
      marks: { 'skips-subtree': 'recent.has(name) || !isWanted(name)' },
      symptom: /is in none of its packs/,
    },
    'skipped-packs-not-listed': {
      what: 'A manifest omits the packs of the subtrees that its upload has skipped',
      marks: { 'skipped-packs-are-listed': '[]' },
      symptom: /is in none of its packs/,
    },
    'deduplicated-across-generations': {
      what: 'A new generation relies on the packs of the previous one',
      marks: { 'packs-are-foreign': 'false' },
      symptom: /a manifest lacks a pack/,
    },
    'packs-not-probed': {
      what: 'An upload relies on a pack that the store lists, but refuses to send',
      seed: 4,
      marks: { 'packs-are-readable': 'true' },
      symptom: /a pack is refused/,
    },
    'first-page-only': {
      what: 'A listing ends after its first page',
      file: 'packages/backup/src/archive/archive-client.ts',
      find: 'if (objects.push(object) <= MAX_LISTED_OBJECTS) continue;',
      replace: 'if (objects.push(object) < 12) continue;\nbreak;',
      symptom: /did not return the data that was written/,
    },
  }),
  ...bugsFor('packages/backup/test/checkpoint-archive.test.ts', /after an upload that stopped at any step/, {
    'unfinished-upload-trusted': {
      what: 'An upload skips the subtrees that an interrupted upload has only begun',
      marks: { 'base-is-finished': 'last' },
    },
    'lost-pack-inherited': {
      what: "An upload takes over the previous manifest's packs although one is lost",
      marks: { 'base-has-its-packs': 'true' },
      symptom: /notices and replaces a lost object/,
    },
  }),
  ...bugsFor('packages/node/test/archive/archiver.test.ts', /the archived log has a gap/, {
    'checkpoint-skipped-without-log': {
      what: 'A checkpoint is skipped although the archived log does not lead to it',
      marks: { 'skip-needs-log': 'false' },
    },
    'new-version-skipped': {
      what: 'The first checkpoint of a new version is skipped',
      marks: { 'version-is-uploaded': 'false' },
      symptom: /another machine version/,
    },
  }),
  ...bugsFor(runRestoreSeed, /another history|a history mixes|restores to a state that no cluster had/, {
    'foreign-names-ignored': {
      what: 'A leader forgets the histories that its predecessors have recognized as foreign',
      seed: 46,
      marks: { 'recorded-as-foreign': '[]' },
    },
    'every-history-adopted': {
      what: 'A leader adopts a history that contradicts its own',
      seed: 6,
      marks: { 'is-foreign': 'false' },
    },
    'exclusion-not-shared': {
      what: 'A claim is adopted although it shares a state with a foreign one',
      seed: 2,
      marks: { 'shared-exclusion': '[]', 'other-owners': '[]' },
    },
    'foreign-future-adopted': {
      what: 'A leader counts all states of another history as the common past',
      seed: 2,
      marks: { 'common-past': 'states.length' },
    },
    'common-past-deleted': {
      what: 'Retention deletes the checkpoints from before a fork, which the other history needs',
      seed: 2,
      marks: { 'shared-index': '0' },
    },
    'shared-packs-deleted': {
      what: 'A generation loses its packs although another history has a checkpoint in it',
      seed: 2,
      marks: { 'generation-is-shared': 'listed?.checkpoints.length' },
      symptom: /is lost/,
    },
  }),
  ...bugsFor('packages/backup/test/archived-log.rest.test.ts', /leaves a path of the original alone/, {
    'stray-path-joined': {
      what: 'A short path joins a history, although only another history has its checkpoint',
      marks: { 'other-owners': '[]' },
    },
    'ambiguous-path-deleted': {
      what: 'Retention deletes a path that continues a shared checkpoint, although a copy may have written it',
      file: 'packages/backup/src/legacy/own-history.ts',
      find: 'newest !== undefined && newest.index <= this.sharedIndex',
      replace: 'false',
      symptom: /keeps a copy's log after a shared checkpoint/,
    },
    'cold-segment-ignored': {
      what: 'The log counts as restorable although a segment before a skipped checkpoint is in cold storage',
      marks: { 'cold-breaks-log': '0' },
      symptom: /reports a gap if a compacted segment is cold/,
    },
    'copy-fills-gap': {
      what: "A copy's log fills a gap of the original, although its term is higher than that of the next checkpoint",
      marks: { 'terms-across-gaps': 'false' },
      symptom: /does not fill a gap of the original, although it fits/,
    },
    'log-not-consulted': {
      what: 'A leader does not compare the archive with its own log',
      marks: { 'own-entries': '[]' },
      symptom: /only the copy's own log shows the fork/,
    },
    'shared-checkpoint-disowned': {
      what: 'A leader names a shared checkpoint as foreign, because its manifest is still on its way',
      marks: { 'recorded-past': '[]' },
      symptom: /records a shared checkpoint long before its manifest/,
    },
    'leader-sides-with-copy': {
      what: "A leader adopts a copy's record, because it ends at a shared checkpoint",
      marks: { 'leader-doubts-record': '[]' },
      symptom: /does not side with a copy/,
    },
    'reader-sides-with-copy': {
      what: "A reader joins a copy's checkpoints to the original, because the copy has recorded a shared one",
      marks: { 'reader-doubts-record': '[]' },
      symptom: /does not side with a copy/,
    },
    'late-manifest-undated': {
      what: 'A record forgets a checkpoint whose manifest is still on its way',
      marks: { 'late-manifest': 'false' },
      symptom: /whose manifest arrives after the next leader/,
    },
    'stale-clock-hides-time': {
      what: 'A restore to a time ends where a stale clock was corrected, and has the later writes',
      marks: { 'is-correction': 'false', 'time-is-certain': 'true' },
      symptom: /and not the correction that jumped over it/,
    },
    'times-not-compared': {
      what: 'Two histories count as one although group time falls from one to the other',
      marks: { 'times-conflict': 'false', 'differing-segments': '[]' },
      symptom: /if the first entries of two segments differ/,
    },
    'fork-inside-segments': {
      what: 'Two logs count as one history if the ends of their segments fit together',
      marks: { 'first-entries': '[]', 'differing-segments': '[]' },
      symptom: /if the logs diverge inside a segment/,
    },
    'step-in-gap-ignored': {
      what: 'A restore by time ignores that the clock was set back in a gap of the archived log',
      marks: { 'repeats-in-gap': 'false' },
      symptom: /may have shown it again in a gap of the log/,
    },
    'step-before-archive-ignored': {
      what: 'A restore by time ignores that the clock was set back before the archive begins',
      marks: { 'begins-stale': 'false' },
      symptom: /the archive begins with a stale clock/,
    },
    'time-before-jump-ignored': {
      what: 'A restore by time ignores that the clock ran on between the last entry and a jump',
      marks: { 'precedes-jump': 'false' },
      symptom: /shown it again just before a jump/,
    },
    'second-correction-ignored': {
      what: 'A restore by time trusts a clock between the two steps of its correction',
      marks: { 'second-step': 'undefined' },
      symptom: /before the second step of a correction/,
    },
    'drop-loses-outcome': {
      what: 'The log that a drop in size keeps names no checkpoint of its own history',
      marks: { 'drop-outcome': 'undefined' },
      symptom: /if a drop in size keeps them/,
    },
    'fork-evidence-deleted': {
      what: 'A failed deletion leaves a path from a shared checkpoint that fits both histories',
      marks: { 'kept-fork': '[]' },
      symptom: /if the store refuses to delete them/,
    },
    'common-past-proves-lineage': {
      what: 'A record that shares only the common past with two histories joins the wrong one',
      marks: { 'common-end': '0' },
      symptom: /whose record shares only the common past/,
    },
    'log-starts-late': {
      what: 'The kept log begins at the first checkpoint of the last 24 hours, instead of the one before',
      marks: { 'log-start': '1 + lastBefore(starts, since(DAY_MS))' },
      symptom: /the last day begins between two checkpoints/,
    },
  }),
  ...bugsFor(runRestoreSeed, /cannot be restored|restores to a state that no cluster had/, {
    'gap-offered': {
      what: 'A range spans a gap in the archived log',
      seed: 10,
      marks: { 'range-end': 'Infinity' },
    },
    'checkpoint-off-path': {
      what: 'A restore joins a checkpoint with a path that does not follow it',
      seed: 12,
      marks: { 'path-checkpoints': 'checkpoints' },
    },
    'time-selects-segment': {
      what: 'A restore to a time includes the later entries of its segment',
      marks: { 'entry-time': 'segment.firstTime' },
      symptom: /a time restores the wrong state/,
    },
    'dated-at-upload': {
      what: 'Entries are dated with the calendar offset at their upload',
      seed: 8,
      marks: { 'lead-at-entry': 'this.leadMs()' },
      symptom: /wrong time|a time restores the wrong state/,
    },
    'previous-lead-ignored': {
      what: 'Entries before a change of the calendar offset are dated with the new offset',
      seed: 120,
      marks: { 'lead-before-tick': 'next.leadMs' },
      symptom: /wrong time|a time restores the wrong state/,
    },
    'lead-from-clock-status': {
      what: 'A leader dates its entries without the calendar offset',
      seed: 129,
      marks: { 'applied-lead': '0' },
      symptom: /wrong time|a time restores the wrong state/,
    },
    'later-skip-dropped': {
      what: 'A restore copies a command without the later entry that skips it',
      marks: { 'later-skips': '[]' },
      symptom: /does not skip the command/,
    },
    'no-last-flush': {
      what: 'A leader that loses its quorum does not upload its last entries',
      seed: 21,
      marks: { 'last-flush': 'null' },
      symptom: /the last committed entry is not archived/,
    },
  }),
  ...bugsFor('packages/backup/test/retention.rest.test.ts', /a later manifest arrives without its packs/, {
    'late-manifest-kept': {
      what: 'A manifest without packs is kept as the last checkpoint of its day',
      marks: { 'has-packs': 'true' },
    },
  }),
  ...bugsFor(runRestoreSeed, /a point of the last day is lost/, {
    'last-day-not-kept': {
      what: 'Retention deletes generations of the last 24 hours',
      seed: 5,
      marks: { 'last-day': '[]' },
    },
    'drops-not-kept': {
      what: 'Retention deletes the state before a mistaken deletion',
      seed: 3,
      marks: { 'kept-drops': '[]' },
      symptom: /the state before a drop in size is lost/,
    },
  }),
].map((bug) => ({ ...bug, maxSeeds: 300 }));
