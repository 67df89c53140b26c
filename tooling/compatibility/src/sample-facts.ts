import type { StoredValues } from '../released/0.8.0/library/lossy-values.ts';
import type { Reading } from './record-readings.ts';
import { findRelease, recordedFile, recordedJson, scratchFolder, unpack } from './released.ts';

/** The release with `samples.tar.gz`, which has data that no later release can write. */
const RELEASE = findRelease('0.8.0');

/** The group key of the directory `carts-service`. */
export const CARTS_KEY = 'the key of the carts of 0.8.0';

/** A state in a recorded archive. */
export interface ArchivedState {
  readonly archive: string;
  /** The flags of `smalti restore` that select the state. */
  readonly flags: readonly string[];
  readonly keys: readonly string[];
}

export interface SampleFacts {
  /** When the samples were recorded, in milliseconds since 1970. */
  readonly at: number;
  /** The command of 0.8.0 listed and selected these backups in the archives of layout 1. */
  readonly readings: readonly Reading[];
  readonly states: readonly ArchivedState[];
  /** The maps of the machine in `carts.ts`, after all its calls. */
  readonly carts: object;
  /** The values in the checkpoint, and those in the log after it. */
  readonly values: readonly StoredValues[];
}

export function readSampleFacts(): SampleFacts {
  return JSON.parse(recordedJson(RELEASE, 'facts', 'samples'));
}

/** Unpacks the samples into a temporary folder, which is deleted on disposal. */
export function unpackSamples(): ReturnType<typeof scratchFolder> {
  const scratch = scratchFolder();
  unpack(recordedFile(RELEASE, 'samples.tar.gz'), scratch.path);
  return scratch;
}
