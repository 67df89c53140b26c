import { findRelease, recordedFile, recordedJson, scratchFolder, unpack } from './released.ts';

/**
 * The `samples.tar.gz` of this release has data from before activation 6, which no later release can write.
 */
const RELEASE = findRelease('0.9.0');

/** The group key of the ledgers. */
export const LEDGER_KEY = 'the key of the ledgers of 0.9.0';

/** The rows of the machine or the service in `ledger.ts`, at three points of its log. */
export interface LedgerFacts {
  /** The state of the checkpoint, the backup and the dump, which have no activation. */
  readonly checkpoint: Readonly<Record<string, string>>;
  /** The state of the directory without the activation. */
  readonly without: Readonly<Record<string, string>>;
  /** The state of the directory and the archive whose logs continue after activation 6. */
  readonly across: Readonly<Record<string, string>>;
  /** The index of the checkpoint. */
  readonly index: number;
  /** The calls that the release rejected before activation 6, and after it. */
  readonly rejected: Readonly<Record<'before' | 'sixth', readonly string[]>>;
}

export interface ActivationFacts {
  /** When the samples were recorded, in milliseconds since 1970. */
  readonly at: number;
  readonly machine: LedgerFacts;
  readonly service: LedgerFacts;
}

export function readActivationFacts(): ActivationFacts {
  return JSON.parse(recordedJson(RELEASE, 'facts', 'samples'));
}

/** Unpacks the samples into a temporary folder, which is deleted on disposal. */
export function unpackActivationSamples(): ReturnType<typeof scratchFolder> {
  const scratch = scratchFolder();
  unpack(recordedFile(RELEASE, 'samples.tar.gz'), scratch.path);
  return scratch;
}
