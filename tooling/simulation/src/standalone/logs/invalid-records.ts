import { ByteWriter, fromHex } from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import type { SimRandom } from '@smalti/simulator';
import { drawEntries } from './draw-change.ts';
import { encodeBatch, endOfLog, type HeaderOverrides, SECTOR_BYTES, segmentPath } from './log-bytes.ts';
import { groupOf, ModelledLogs, openStore } from './modelled-logs.ts';
import { check, type LogScenario, type StandaloneProgram } from './standalone-program.ts';

const HARD_STATE_FILE = 'hard-state';
const RECORD_KINDS = { segment: 1, group: 2, open: 3, write: 4, prune: 5, reset: 6, copy: 7 } as const;

/** Starts a record for the log with the number `group`. */
function beginRecord(kind: keyof typeof RECORD_KINDS, group = 1): ByteWriter {
  return new ByteWriter().u8(RECORD_KINDS[kind]).raw(fromHex(groupOf(group)));
}

/** A batch written by a buggy program. */
interface InvalidBatch {
  readonly table: Uint8Array;
  readonly frames?: Uint8Array;
}

function drawFrames(random: SimRandom, first: number, count: number): Uint8Array {
  const writer = new ByteWriter();
  for (const { frame } of drawEntries(random, first, count, 1, 8)) writer.raw(frame);
  return writer.finish();
}

/** An index far beyond the end of any log in these scenarios. */
const FAR_INDEX = 1_000_000;

const INVALID_BATCHES: readonly ((random: SimRandom) => InvalidBatch)[] = [
  () => ({
    table: new ByteWriter()
      .u8(99)
      .raw(fromHex(groupOf(1)))
      .finish(),
  }),
  // The record claims more term table rows than it has bytes.
  () => ({ table: beginRecord('group').raw(new Uint8Array(7)).varint(FAR_INDEX).finish() }),
  () => ({ table: beginRecord('group').raw(new Uint8Array(9)).finish() }),
  // The record has two entries where a single configuration entry belongs.
  (random) => ({
    table: beginRecord('reset')
      .raw(new Uint8Array(6))
      .bytes(drawFrames(random, 1, 2))
      .finish(),
  }),
  () => ({ table: beginRecord('prune').varint(FAR_INDEX).finish() }),
  () => ({ table: beginRecord('prune', 77).varint(1).finish() }),
  (random) => {
    const frames = drawFrames(random, FAR_INDEX, 2);
    return {
      table: beginRecord('write').varint(0).varint(FAR_INDEX).varint(2).varint(frames.length).u8(0).finish(),
      frames,
    };
  },
  (random) => {
    const frames = drawFrames(random, FAR_INDEX, 2);
    return { table: beginRecord('copy').varint(FAR_INDEX).varint(3).varint(frames.length).finish(), frames };
  },
  (random) => ({ table: beginRecord('open', 8).finish(), frames: drawFrames(random, 1, 1) }),
];

/** Creates and closes some logs, and returns where they end. */
function createClosedLogs(program: StandaloneProgram) {
  const logs = new ModelledLogs(program);
  logs.applyRandomChanges(2 + program.random.below(4));
  const { identity } = logs.store;
  logs.close();
  return { logs, identity, end: endOfLog(program.node.disk) };
}

/** Checks that opening the store fails with an error that names the file. */
function expectOpenToFail(program: StandaloneProgram, segment: number, at: number): void {
  const before = program.diskFingerprint;
  const { details } = program.expectError('a log that makes no sense', 'STORAGE_CORRUPT', openStore(program));
  const named = `${details.file} ${details.offset}`;
  check(named === `${segmentPath(segment)} ${SECTOR_BYTES * at}`, `the invalid data is reported at ${named}`);
  check(program.diskFingerprint === before, 'a refused log is unchanged');
}

/** A buggy program has appended invalid records with valid checksums. */
export const invalidRecords: LogScenario = {
  name: 'a log that makes no sense',
  run: (program) => {
    const { identity, end } = createClosedLogs(program);
    const nonsense = program.random.pick(INVALID_BATCHES)(program.random);
    const bytes = encodeBatch(identity, end, end.segment, nonsense);
    program.overwrite(segmentPath(end.segment), SECTOR_BYTES * end.at, bytes);
    expectOpenToFail(program, end.segment, end.at);
  },
};

/** A segment claims to continue the previous one, but does not. */
export const invalidSegment: LogScenario = {
  name: 'a segment that does not go on from the one before',
  run: (program) => {
    const { logs, identity, end } = createClosedLogs(program);
    const segment = end.segment + 1;
    const length = 8 * 1024;
    const table = new ByteWriter().u8(RECORD_KINDS.segment).text(identity.node).text(identity.incarnation);
    table.varint(segment).varint(length).varint(end.segment).varint(end.at);
    // Either misstate where one log ends, or list no logs at all.
    const { term, index } = logs.logs[0]?.last ?? { term: 0, index: 0 };
    if (program.random.chance(0.5)) {
      const bases = new ByteWriter()
        .varint(term)
        .varint(index)
        .varint(term)
        .varint(index + 1);
      table.raw(beginRecord('group').raw(bases.finish()).raw(new Uint8Array(5)).finish());
    }
    program.overwrite(segmentPath(segment), 0, new Uint8Array(length));
    const bytes = encodeBatch(identity, end, segment, { table: table.finish() });
    program.overwrite(segmentPath(segment), 0, bytes);
    expectOpenToFail(program, segment, 0);
  },
};

const INVALID_HEADERS: readonly ((sequence: number) => HeaderOverrides)[] = [
  () => ({ magic: 1 }),
  () => ({ sectors: 7 }),
  (sequence) => ({ sequence: sequence + 9 }),
];

/**
 * The last batch is invalid or truncated. It may have been acknowledged, so the logs keep the earlier batches
 * and report that entries may be lost (doubt).
 */
export const invalidLastBatch: LogScenario = {
  name: 'a log whose end is in doubt',
  run: (program) => {
    const { random } = program;
    const { logs, identity, end } = createClosedLogs(program);
    const isWhole = random.chance(0.5);
    const claims = isWhole ? random.pick(INVALID_HEADERS)(end.sequence) : {};
    const tables = [
      beginRecord('open').finish(),
      new ByteWriter().u8(RECORD_KINDS.segment).text('x').text('y').raw(new Uint8Array(4)).finish(),
      new Uint8Array([99]),
    ];
    const batch = { table: random.pick(tables), frames: random.bytes(900) };
    const bytes = encodeBatch(identity, end, end.segment, batch, claims);
    if (!isWhole) bytes[bytes.length - 1] = (bytes.at(-1) ?? 0) ^ 1;
    program.overwrite(segmentPath(end.segment), SECTOR_BYTES * end.at, bytes);
    check(logs.openDamaged() === null, 'a log whose last batch alone is damaged is opened');
  },
};

/**
 * A hard state is invalid but has a valid checksum. The store uses the other copy, and trusts neither if both
 * are bad.
 */
export const invalidHardState: LogScenario = {
  name: 'promises that make no sense',
  run: (program) => {
    const { logs } = createClosedLogs(program);
    const body = program.random.bytes(program.random.below(20));
    const head = new ByteWriter().u32(0x616d_5332).u32(body.length).finish();
    const sum = nodeHasher.crc32(body, nodeHasher.crc32(head));
    const bytes = new ByteWriter().raw(head).u32(sum).raw(body).finish();
    const copies = [0, program.node.disk.contents(HARD_STATE_FILE).length / 2];
    const changed = program.random.pick([copies, copies.slice(0, 1), copies.slice(1)]);
    for (const at of changed) program.overwrite(HARD_STATE_FILE, at, bytes);
    const refusal = logs.openDamaged();
    const isRight = changed.length === 2 ? refusal?.details.file === HARD_STATE_FILE : refusal === null;
    check(isRight, `with ${changed.length} invalid copies of its hard state a log gets ${refusal?.message}`);
  },
};
