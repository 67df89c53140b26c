import type { ChunkName } from '@smalti/core';
import { ByteReader, ByteWriter, DecodeError, type Index, toIndex } from '@smalti/core';
import { NAME_BYTES, nameFromBytes, nameToBytes } from '@smalti/core/internal';

/**
 * The payload of an outcome entry, which records the result of the checkpoint taken at a checkpoint marker
 * entry.
 *
 * - `agreed`: a majority of the configuration at the marker entry (of both halves, if the configuration is
 *   joint) reported this root hash.
 * - `disputed`: no root hash can reach a majority any more.
 * - `abandoned`: agreement timed out.
 *
 * At most one checkpoint awaits its outcome at a time. Any outcome allows the leader to write the next marker
 * entry.
 */
export type CheckpointOutcome =
  | { readonly verdict: 'agreed'; readonly marker: Index; readonly root: ChunkName }
  | { readonly verdict: 'disputed' | 'abandoned'; readonly marker: Index };

const FORMAT_VERSION = 1;
const VERDICTS = ['agreed', 'disputed', 'abandoned'] as const;

/** Encodes the payload of the log entry that records whether a checkpoint was agreed. */
export function encodeOutcome(outcome: CheckpointOutcome): Uint8Array {
  const writer = new ByteWriter(48)
    .u8(FORMAT_VERSION)
    .u8(VERDICTS.indexOf(outcome.verdict))
    .varint(outcome.marker);
  if (outcome.verdict === 'agreed') writer.raw(nameToBytes(outcome.root));
  return writer.finish();
}

/**
 * Decodes the payload of the log entry that records whether a checkpoint was agreed.
 *
 * @throws DecodeError if the bytes are not an outcome.
 */
export function decodeOutcome(bytes: Uint8Array): CheckpointOutcome {
  const reader = new ByteReader(bytes);
  const layout = reader.u8();
  if (layout !== FORMAT_VERSION)
    throw new DecodeError(`unsupported outcome layout ${layout}; expected ${FORMAT_VERSION}`, 0);
  const at = reader.offset;
  const verdict = VERDICTS[reader.u8()];
  if (verdict === undefined) throw new DecodeError('invalid checkpoint outcome', at);
  const marker = toIndex(reader.varint());
  const outcome: CheckpointOutcome =
    verdict === 'agreed'
      ? { verdict, marker, root: nameFromBytes(reader.raw(NAME_BYTES)) }
      : { verdict, marker };
  reader.end();
  return outcome;
}
