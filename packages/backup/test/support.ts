import {
  type ChunkName,
  cursor,
  type Manifest,
  SmaltiError,
  type SnapshotItem,
  textCodec,
  toClusterId,
  toGroupId,
} from '@smalti/core';
import type { CheckpointFormat, CheckpointHeader } from '@smalti/core/checkpoint';
import { nodeHasher } from '@smalti/platform-node';
import { CheckpointCutter, itemSource } from '@smalti/raft/internal';
import { SimRandom } from '@smalti/simulator';
import type { MemoryArchive } from '@smalti/storage-memory';
import { EpochKeeper } from '../src/ancestry/epoch-keeper.ts';
import { GroupAccess } from '../src/ancestry/group-access.ts';
import { type ArchiveClient, type ByteSource, type ChunkSource, writeBackup } from '../src/index.ts';
import { CheckpointUploader, type UploaderOptions } from '../src/upload/checkpoint-uploader.ts';

export const hasher = nodeHasher;
export const SMALL_FORMAT: CheckpointFormat = { version: 1, minBytes: 256, targetBytes: 384, maxBytes: 512 };

export interface Checkpoint {
  readonly manifest: Manifest;
  readonly chunks: Map<ChunkName, Uint8Array>;
}

export function header(index: number, format = SMALL_FORMAT): CheckpointHeader {
  return {
    format,
    cluster: toClusterId('c3'.repeat(16)),
    group: toGroupId('a1'.repeat(32)),
    anchor: cursor(7, index),
    time: index * 10,
    machine: { signature: 'test/items/1', version: 1 },
    configuration: Uint8Array.of(1, 2, 3),
  };
}

/** Returns `count` items. Every tenth item is long, and the long items of one kind are equal. */
export function items(count: number, seed = 'a'): SnapshotItem[] {
  return Array.from({ length: count }, (_, i) => {
    const random = new SimRandom(i % 10 === 9 ? `long ${i % 20}` : `${seed} ${i}`);
    return {
      key: textCodec.encode(`key ${String(i).padStart(7, '0')}`),
      value: random.bytes(i % 10 === 9 ? 3000 : 60),
    };
  });
}

export function buildCheckpoint(
  sections: Readonly<Record<string, readonly SnapshotItem[]>>,
  head = header(42),
): Checkpoint {
  const cutter = new CheckpointCutter({
    header: head,
    sections: new Map(Object.entries(sections).map(([name, all]) => [name, itemSource(all)])),
    hasher,
  });
  const chunks = new Map<ChunkName, Uint8Array>();
  while (cutter.result === null) for (const { name, bytes } of cutter.step(65_536)) chunks.set(name, bytes);
  const { name, bytes } = cutter.result;
  const format = head.format.version;
  return { manifest: { anchor: head.anchor, root: name, format, bytes, agreed: true }, chunks };
}

export function toChunkSource(chunks: ReadonlyMap<ChunkName, Uint8Array>): ChunkSource {
  return { get: (names) => Promise.resolve(names.map((name) => chunks.get(name) ?? null)) };
}

export async function createBackup({ manifest, chunks }: Checkpoint): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  for await (const piece of writeBackup({ manifest, parts: toChunkSource(chunks), hasher }))
    pieces.push(piece);
  return Buffer.concat(pieces);
}

export function toByteSource(bytes: Uint8Array): ByteSource {
  return {
    name: 'test.backup',
    length: bytes.length,
    read: (offset, length) => Promise.resolve(bytes.slice(offset, offset + length)),
  };
}

/** Makes the archive list an object as cold, and refuse to read it. */
export function moveToColdStorage(archive: MemoryArchive, coldKey: string): void {
  const [list, get] = [archive.list.bind(archive), archive.get.bind(archive)];
  const refusal = new SmaltiError('ARCHIVE_FAILED', 'cold storage', { details: { isCold: true } });
  archive.get = (key, ...rest) => (key === coldKey ? Promise.reject(refusal) : get(key, ...rest));
  archive.list = async function* (...args) {
    for await (const object of list(...args)) yield { ...object, isCold: object.key === coldKey };
  };
}

/** Returns an uploader for a group whose log has a single epoch, and has applied every checkpoint. */
export function createUploader(client: ArchiveClient, options: UploaderOptions = {}): CheckpointUploader {
  const offsets = { leadMs: 0, previousLeadMs: 0, jumpMs: 0 };
  const epoch = { id: 'e'.repeat(16), parent: null, first: 1, time: 0, host: 'h', ...offsets };
  const ancestry = {
    current: () => ({ index: 1_000_000, time: 0, leadMs: 0, epochs: [epoch], origin: null }),
    noteRecorded: () => {},
  };
  const source = { cluster: header(1).cluster, log: { read: async () => [] } };
  const group = new GroupAccess(source as never, ancestry as never, 0, client.ports.clock);
  group.announcedAt = 0;
  return new CheckpointUploader(client, new EpochKeeper(client, group, 0), options);
}
