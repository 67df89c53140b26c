import type { SnapshotItem } from '@smalti/core';
import {
  type CheckpointHeader,
  decodeRoot,
  encodeRoot,
  MAX_ROOT_BYTES,
  MAX_SECTIONS,
  nameOfChunk,
  toChunkName,
} from '@smalti/core/checkpoint';
import { NEWEST_CHECKPOINT_VERSION } from '@smalti/core/internal';
import { nodeHasher } from '@smalti/platform-node';
import { CheckpointCutter, encodeMarker, itemSource } from '@smalti/raft/internal';

/** Returns requests for checkpoints that cannot exist. */
export function invalidRequests(header: CheckpointHeader): Readonly<Record<string, () => unknown>> {
  const { format } = header;
  const chunk = new Uint8Array(1);
  const top = nameOfChunk(chunk, nodeHasher);
  const section = { name: 'machine', top, items: 1, bytes: 1 };
  const cut = (...items: readonly SnapshotItem[]): unknown =>
    new CheckpointCutter({
      header,
      sections: new Map([['machine', itemSource(items)]]),
      hasher: nodeHasher,
    }).step(Number.POSITIVE_INFINITY);
  return {
    'a name in capitals': () => toChunkName(top.toUpperCase()),
    'a format of a later release': () =>
      encodeMarker({ format: { ...format, version: NEWEST_CHECKPOINT_VERSION + 1 } }),
    'a format without room': () => encodeMarker({ format: { ...format, maxBytes: format.minBytes } }),
    'too many sections': () => encodeRoot({ ...header, sections: new Array(MAX_SECTIONS + 1).fill(section) }),
    'a section twice': () => encodeRoot({ ...header, sections: [section, section] }),
    'a section without a name': () => encodeRoot({ ...header, sections: [{ ...section, name: '' }] }),
    'a section that lacks its items': () => encodeRoot({ ...header, sections: [{ ...section, top: null }] }),
    'a root that is too long': () =>
      encodeRoot({ ...header, configuration: new Uint8Array(MAX_ROOT_BYTES), sections: [] }),
    'bytes that are too many for a root': () => decodeRoot(new Uint8Array(MAX_ROOT_BYTES + 1)),
    'an item twice': () => cut({ key: chunk, value: chunk }, { key: chunk, value: chunk }),
  };
}
