import {
  ByteWriter,
  cursor,
  type Entry,
  EntryKind,
  toGroupId,
  toIndex,
  toPeerId,
  toTerm,
} from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { type EntryDraft, Framer } from '@smalti/core/internal';
import { encodeActivation, encodeMachineVersion, sessionKeyAt } from '@smalti/core-internal';
import { OLD_CLUSTER } from '@smalti/fixtures/checkpoints';
import { defineMachine, defineService, mapOf } from '@smalti/machine';
import { Form, orderedValueCodec } from '@smalti/machine/internal';
import { ENTRY_KEY_RANGE, STAMP_KEY, toJsonRow } from '@smalti/machine/internal/offline';
import { nodeHasher } from '@smalti/platform-node';
import {
  CheckpointCutter,
  encodeEnvelope,
  encodeSkip,
  type ItemSource,
  itemSource,
  nameOfEntry,
  SessionTable,
} from '@smalti/raft/internal';
import { describe, expect, it } from 'vitest';
import {
  type ReplayedState,
  replayHandlers,
  replayWrites,
  type StoredState,
} from '../../src/dump/stored-state.ts';

const name = 'example.com/sums';
const service = defineService({ name, version: 2, state: {}, commands: {} });
const machine = defineMachine({
  name,
  state: { a: mapOf<number>() },
  commands: {
    add({ a }, amount: number) {
      if (amount < 0) throw new Error('negative');
      a.update('x', (sum = 0) => sum + amount);
    },
    empty: ({ a }, prefix: string) => Reflect.apply(a.clear, a, [{ prefix }]),
  },
});
const seal = (first: number, drafts: EntryDraft[]) =>
  new Framer(OLD_CLUSTER, nodeHasher).seal(drafts, toIndex(first), toTerm(1), 2_000);

/**
 * Returns a checkpoint at index 10, in which the maps `a` and `b` have the value 0 under `x` and `y`, and the
 * entries after it.
 */
function stateWith(entries: readonly Entry[], version = 1, hiddenKeys: string[] = []): StoredState {
  const items = [...hiddenKeys, 'a\0x', 'a\0y', 'b\0x', 'b\0y'].sort().map((key) => ({
    key: Buffer.from(key),
    value: orderedValueCodec.encode(0),
  }));
  const cutter = new CheckpointCutter({
    header: {
      format: { ...DEFAULT_CHECKPOINT_FORMAT, version },
      cluster: OLD_CLUSTER,
      group: toGroupId('a1'.repeat(32)),
      anchor: cursor(1, 10),
      time: 1_000,
      machine: { signature: service.signature, version: 1 },
      configuration: Uint8Array.of(1),
    },
    sections: new Map<string, ItemSource>([
      ['machine', itemSource(items)],
      ['sessions', new SessionTable().capture()],
    ]),
    hasher: nodeHasher,
  });
  const stored = new Map<string, Uint8Array>();
  while (cutter.result === null) for (const chunk of cutter.step(65_536)) stored.set(chunk.name, chunk.bytes);
  return {
    root: cutter.result.root,
    chunks: { get: async (names) => names.map((each) => stored.get(each) ?? null) },
    skips: [],
    entries: () => [entries.slice(0, 2), entries.slice(2)],
  };
}

function inSession(sequence: number, command: Uint8Array, of = 1): EntryDraft {
  const place = {
    session: sessionKeyAt(new Uint8Array(16), 0),
    sequence,
    through: 0,
    opening: sequence === 1 ? 10 : null,
  };
  return {
    kind: EntryKind.command,
    payload: encodeEnvelope({ type: 'command', ...place, part: 0, of, command }),
  };
}

/** Encodes logged writes, in which null deletes a key. */
function writes(values: Record<string, number | null>, cleared: string[] = []): Uint8Array {
  const writer = new ByteWriter()
    .u8(0)
    .u8(0)
    .u8(Form.writes)
    .text('set')
    .u8(0)
    .bytes(orderedValueCodec.encode(null));
  writer.varint(cleared.length);
  for (const map of cleared) writer.text(`${map}\0`).bytes(Buffer.from(`${map}\0\xff`, 'latin1'));
  writer.varint(Object.keys(values).length);
  for (const [key, value] of Object.entries(values))
    writer
      .text(key.replace('.', '\0'))
      .bytes(value === null ? new Uint8Array(0) : orderedValueCodec.encode(value));
  return writer.finish();
}

async function collect(state: ReplayedState) {
  const rows: string[] = [];
  for await (const batch of state.rows)
    for (const row of batch) rows.push(Object.values(toJsonRow(row)).join(' '));
  return { ...state, rows };
}

describe('the replay of a stored state', () => {
  it.each([1, 2])(
    'equals a replica after duplicates, clears and an unfinished run, in format %i',
    async (format) => {
      const first = inSession(1, writes({ 'a.x': 1, 'a.w': 1, 'b.w': 1, 'c.x': 1 }));
      const entries = seal(11, [
        first,
        inSession(2, writes({ 'a.x': 2, 'c.x': null, 'b.y': 2 }, ['b'])),
        first,
        { kind: EntryKind.version, payload: encodeMachineVersion(2) },
        inSession(3, writes({ 'a.x': 3 }), 2),
      ]);
      const state = stateWith(entries, format);
      const rows = ['@service  true', 'a w 1', 'a x 2', 'a y 0', 'b y 2'];
      const expected = { index: 15, time: 2_000, version: 2, activation: 0, unappliedCommand: null, rows };
      expect(await replayWrites(state, '', collect)).toEqual(expected);
      expect(await collect(await replayHandlers(state, service()))).toEqual(expected);
      expect((await replayWrites(state, '@', collect)).rows).toEqual(['@service  true']);
    },
  );

  it('keeps the catalog, but not the entries or the stamp, with the handlers of --config', async () => {
    const add = inSession(1, machine.codecs.commands.encode(machine.command('add', 5)));
    const state = stateWith(seal(11, [add]), 1, ['@index\0catalog', STAMP_KEY, `${ENTRY_KEY_RANGE[0]}x`]);
    const { rows } = await collect(await replayHandlers(state, machine()));
    expect(rows).toEqual(['@index catalog 0', 'a x 5', 'a y 0', 'b x 0', 'b y 0']);
  });

  it('runs a handler by the rules of its position, whether the checkpoint or the log has the activation', async () => {
    const empty = inSession(1, machine.codecs.commands.encode(machine.command('empty', 'x')));
    const activate = { kind: EntryKind.activation, payload: encodeActivation(6) };
    const replayed = async (drafts: EntryDraft[], activation = 0) => {
      const { root, ...state } = stateWith(seal(11, drafts));
      return collect(await replayHandlers({ ...state, root: { ...root, activation } }, machine()));
    };
    const rejected = { activation: 6, rows: ['a x 0', 'a y 0', 'b x 0', 'b y 0'] };
    expect(await replayed([empty], 6)).toMatchObject(rejected);
    expect(await replayed([activate, empty])).toMatchObject(rejected);
    expect(await replayed([empty, activate])).toMatchObject({ activation: 6, rows: ['b x 0', 'b y 0'] });
  });

  it('needs the handlers of defineMachine, and honours a skip after the last entry', async () => {
    const add = (amount: number, i: number) =>
      inSession(i + 1, machine.codecs.commands.encode(machine.command('add', amount)));
    const entries = seal(11, [5, -1, 2].map(add));
    const state = stateWith(entries);
    expect((await replayWrites(state, '', collect)).unappliedCommand).toBe('add');
    await expect(replayHandlers(state, machine())).rejects.toThrow(/entry 12 cannot be applied: .*negative/);
    const payload = encodeSkip({
      entry: nameOfEntry(entries[1] as Entry),
      by: toPeerId('n1'),
      reason: 'a bug',
    });
    const skips = seal(20, [{ kind: EntryKind.skip, payload }]);
    expect((await collect(await replayHandlers({ ...state, skips }, machine()))).rows).toContain('a x 7');
  });
});
