import {
  type ChunkName,
  compareBytes,
  cursor,
  payloadOf,
  readFrames,
  type SnapshotItem,
  toClusterId,
  toGroupId,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import {
  type CheckpointRoot,
  DEFAULT_CHECKPOINT_FORMAT,
  decodeRoot,
  toChunkName,
  walkTree,
} from '@smalti/core/checkpoint';
import { Framer } from '@smalti/core/internal';
import { simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { SessionTableReader } from '../../src/client-sessions/session-table-reader.ts';
import { decodeGenesis } from '../../src/formats/genesis.ts';
import { bootstrapFromCheckpoint, type Founder } from '../../src/index.ts';

const MACHINE = { name: 'machine', top: toChunkName('ab'.repeat(32)), items: 3, bytes: 300 };
const OLD: CheckpointRoot = {
  format: DEFAULT_CHECKPOINT_FORMAT,
  cluster: toClusterId('c3'.repeat(16)),
  group: toGroupId('a1'.repeat(32)),
  anchor: cursor(9, 77),
  time: 123_456,
  machine: { signature: 'test/items/1', version: 4 },
  configuration: Uint8Array.of(1),
  sections: [
    { name: 'birth', top: toChunkName('01'.repeat(32)), items: 1, bytes: 10 },
    MACHINE,
    { name: 'sessions', top: toChunkName('02'.repeat(32)), items: 5, bytes: 50 },
  ],
};
const FOUNDER: Founder = {
  cluster: toClusterId('d4'.repeat(16)),
  group: toGroupId('b2'.repeat(32)),
  member: {
    id: toPeerId('n7'),
    incarnation: toIncarnation('0f'.repeat(16)),
    address: '10.0.0.7:9001',
    preference: 'normal',
  },
};

function readItems(
  root: CheckpointRoot,
  name: string,
  chunks: ReadonlyMap<ChunkName, Uint8Array>,
): SnapshotItem[] {
  const section = root.sections.find((each) => each.name === name);
  if (section === undefined) throw new Error(`there is a section ${name}`);
  const items: SnapshotItem[] = [];
  const walk = walkTree(section, root.format, simHasher);
  for (let step = walk.next(); step.done !== true;) {
    if ('items' in step.value) items.push(...step.value.items);
    step = walk.next(
      'get' in step.value ? step.value.get.map((chunk) => chunks.get(chunk) ?? null) : undefined,
    );
  }
  return items;
}

describe('a cluster created from another cluster’s checkpoint', () => {
  const created = bootstrapFromCheckpoint(OLD, FOUNDER, simHasher);
  const root = decodeRoot(created.parts.get(created.manifest.root) as Uint8Array);

  it('keeps the state, index and time, and has a new cluster id', () => {
    expect(root.sections.find(({ name }) => name === 'machine')).toEqual(MACHINE);
    expect(root).toMatchObject({ time: 123_456, machine: OLD.machine, format: OLD.format });
    expect(root).toMatchObject({ cluster: FOUNDER.cluster, group: FOUNDER.group, anchor: cursor(1, 77) });
    expect(created.manifest).toMatchObject({ anchor: cursor(1, 77), agreed: true, format: 1 });
    const below = root.sections.reduce((sum, { bytes }) => sum + bytes, 0);
    const own = (created.parts.get(created.manifest.root) as Uint8Array).length;
    expect(created.manifest.bytes).toBe(below + own);
  });

  it('starts with one member, which is the configuration at the checkpoint', () => {
    const { birth, hardState } = created;
    expect([birth.index, birth.term, birth.stamp]).toEqual([1, 1, 123_456]);
    expect(new Framer(FOUNDER.cluster, simHasher).verify(birth)).toBe(true);
    expect(new Framer(OLD.cluster, simHasher).verify(birth)).toBe(false);
    expect(decodeGenesis(payloadOf(birth))).toEqual({
      cluster: FOUNDER.cluster,
      group: FOUNDER.group,
      configuration: { voters: [FOUNDER.member], outgoing: [], learners: [] },
      machineVersion: OLD.machine.version,
    });
    const frames = [root.configuration, ...readItems(root, 'birth', created.parts).map(({ value }) => value)];
    for (const frame of frames) expect(compareBytes(frame, birth.frame)).toBe(0);
    expect(readFrames(root.configuration)).toHaveLength(1);
    expect(hardState).toEqual({ term: 1, vote: null, commit: 77, doubt: false });
  });

  it('has no client sessions, and those of the other cluster never begin again', () => {
    const reader = new SessionTableReader();
    reader.add(readItems(root, 'sessions', created.parts));
    const table = reader.finish();
    expect(table.size).toBe(0);
    expect(table.head).toEqual({ time: 0, stamp: 123_456, floor: 77 });
  });

  it('keeps its genesis entry, even if that is too long for one chunk', () => {
    const format = { ...DEFAULT_CHECKPOINT_FORMAT, minBytes: 256, targetBytes: 257, maxBytes: 258 };
    const founder = { ...FOUNDER, member: { ...FOUNDER.member, address: 'n'.repeat(250) } };
    const {
      birth,
      parts: chunks,
      manifest,
    } = bootstrapFromCheckpoint({ ...OLD, format }, founder, simHasher);
    const small = decodeRoot(chunks.get(manifest.root) as Uint8Array);
    const [item] = readItems(small, 'birth', chunks);
    expect(item?.value).toEqual(birth.frame);
    expect(chunks.size).toBeGreaterThan(created.parts.size);
  });

  it('needs the state of a machine', () => {
    const sections = OLD.sections.filter(({ name }) => name !== 'machine');
    expect(() => bootstrapFromCheckpoint({ ...OLD, sections }, FOUNDER, simHasher)).toThrow(
      /no state machine state/,
    );
  });
});
