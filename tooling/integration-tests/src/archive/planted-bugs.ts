import { type Bug, bugsFor } from '@smalti/simulation/bug';

const UPLOADER = 'packages/backup/src/upload/checkpoint-uploader.ts';

const runUploadSeed = async (seed: number) => (await (await import('./run.ts')).runArchive(seed)).problems;
const runRestoreSeed = async (seed: number) =>
  (await (await import('./restore-run.ts')).runRestores(seed)).problems;

/** Bugs in uploads, restores and retention that `runArchive` or `runRestores` must find. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(runUploadSeed, /a reported backup is lost/, {
    'no-second-listing': {
      what: 'An upload succeeds although a higher generation was started meanwhile',
      seed: 137,
      marks: {
        'highest-generation': 'generations.find((each) => each.generation === generation.generation)',
      },
    },
    'indices-not-compared': {
      what: "A deposed leader's older checkpoint supersedes a generation with a newer one",
      seed: 6,
      marks: { 'uploaded-index': 'Infinity', 'day-order': 'checkpoints' },
    },
    'stale-listing': {
      what: 'Retention decides on the listing from before the upload',
      seed: 35,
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
      seed: 13,
      symptom: /a reported backup is lost|a manifest lacks a pack/,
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
      seed: 26,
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
      seed: 3,
      marks: { 'skips-subtree': 'recent.has(name) || !isWanted(name)' },
      symptom: /is in none of its packs/,
    },
    'skipped-packs-not-listed': {
      what: 'A manifest omits the packs of the subtrees that its upload has skipped',
      seed: 8,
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
      seed: 6,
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
  ...bugsFor(runRestoreSeed, /another history|a history mixes|restores to a state that no cluster had/, {
    'shared-packs-deleted': {
      what: 'A generation loses its packs although another history has a checkpoint in it',
      seed: 2,
      marks: { 'generation-is-shared': 'listed?.checkpoints.length' },
      symptom: /is lost/,
    },
  }),
  ...bugsFor(runRestoreSeed, /cannot be restored|restores to a state that no cluster had/, {
    'gap-offered': {
      what: 'A range spans a gap in the archived log',
      seed: 11,
      marks: { 'range-end': 'Infinity' },
    },
    'dated-at-upload': {
      what: 'Entries are dated with the calendar offset at their upload',
      seed: 13,
      marks: { 'lead-at-entry': 'this.leadMs()' },
      symptom: /wrong time|a time restores the wrong state/,
    },
    'previous-lead-ignored': {
      what: 'Entries before a change of the calendar offset are dated with the new offset',
      seed: 121,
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
      seed: 22,
      marks: { 'last-flush': 'null' },
      symptom: /the last committed entry is not archived/,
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
