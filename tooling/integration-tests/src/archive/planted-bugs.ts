import type { Bug } from '@smalti/simulation/plant';
import { foundBy } from '../found-by.ts';

const UPLOADER = 'packages/backup/src/archive/archive-uploader.ts';

const uploads = async (seed: number) => (await (await import('./run.ts')).runArchive(seed)).problems;

/** Bugs in uploads and retention that `runArchive` must find. */
export const BUGS: readonly Bug[] = [
  ...foundBy(uploads, /a reported backup is lost/, {
    'no-second-listing': {
      what: 'An upload succeeds although a higher generation was started meanwhile',
      seed: 78,
      marks: {
        'highest-generation': 'generations.find((each) => each.generation === generation.generation)',
      },
    },
    'indices-not-compared': {
      what: "A deposed leader's older checkpoint supersedes a generation with a newer one",
      marks: { 'uploaded-index': 'Infinity' },
    },
    'stale-listing': {
      what: 'Retention decides on the listing from before the upload',
      seed: 3,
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
      find: 'const stored = await this.#store(',
      replace: `const planned = { ...generation, index: root.anchor.index, time: root.time, root: manifest.root };
      const early = await this.#list(root, upload);
      early.history.listing.generations.push({ ...generation, checkpoints: [planned] });
      await this.#sweep(early, planned, upload);
      const stored = await this.#store(`,
    },
    'packs-deleted-first': {
      what: 'A generation loses its packs before its manifests',
      marks: { 'deletion-order': '[packs, indexes, manifests]' },
      symptom: /a manifest lacks a pack/,
    },
    'incomplete-generations-kept': {
      what: 'The remains of an interrupted deletion are never removed',
      marks: { 'is-expired': '!kept.has(each.generation) && complete.includes(each)' },
      symptom: /expired generations remain/,
    },
    'manifest-before-packs': {
      what: 'The manifest is written while packs are in flight',
      marks: { 'packs-in-flight': '[]' },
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
      what: 'The walk does not descend below a part that the archive has',
      marks: { 'skips-subtree': 'recent.has(name) || !isWanted(name)' },
      symptom: /is in none of its packs/,
    },
    'deduplicated-across-generations': {
      what: 'A new generation relies on the packs of the previous one',
      marks: { 'packs-are-foreign': 'false' },
      symptom: /a manifest lacks a pack/,
    },
    'packs-not-probed': {
      what: 'An upload relies on a pack that the store lists, but refuses to send',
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
].map((bug) => ({ ...bug, maxSeeds: 300 }));
