import { endOfLog, type LogEnd, SECTOR_BYTES, segmentPath } from './log-bytes.ts';
import { ModelledLogs } from './modelled-logs.ts';
import { check, type LogScenario, type StandaloneProgram } from './standalone-program.ts';

const HARD_STATE_FILE = 'hard-state';
const NODE_RECORD_FILE = 'node-record';
const IDENTITY_FILE = 'identity';
/** The header size, in bytes, of each of the two copies of the hard state. */
const COPY_HEADER_BYTES = 12;

/** The expected result of opening the store. `kept` means that all data survives. */
type Outcome = 'refused' | 'kept' | 'either';

/** Corrupts something in a closed directory. */
type Corruption = (program: StandaloneProgram, end: LogEnd) => Outcome;

function flipBits({ node, random }: StandaloneProgram, path: string, from: number, bytes: number): void {
  node.disk.corrupt(path, from + random.below(bytes), 1 + random.below(255));
}

function fileLength({ node }: StandaloneProgram, path: string): number {
  return node.disk.contents(path).length;
}

/** Returns the offsets of the two copies of the hard state. */
function hardStateOffsets(program: StandaloneProgram): readonly [number, number] {
  return [0, fileLength(program, HARD_STATE_FILE) / 2];
}

const CORRUPTIONS: Readonly<Record<string, Corruption>> = {
  'any byte': (program) => {
    const path = program.random.pick(program.node.disk.paths().filter((each) => each !== 'lock'));
    flipBits(program, path, 0, Math.min(fileLength(program, path), 8 * SECTOR_BYTES));
    return 'either';
  },
  'the last batch': (program, { segment, at, lastAt }) => {
    flipBits(program, segmentPath(segment), SECTOR_BYTES * lastAt, SECTOR_BYTES * (at - lastAt));
    return 'either';
  },
  'the end of the last batch, and what was never written': (program, { segment, at, lastAt }) => {
    flipBits(program, segmentPath(segment), SECTOR_BYTES * (at - 1), SECTOR_BYTES);
    flipBits(program, segmentPath(segment), SECTOR_BYTES * at + 8, SECTOR_BYTES - 8);
    // If the batch has only one sector, its start is damaged too. The store then cannot know the batch's
    // length, so either outcome is acceptable.
    return at - lastAt > 1 ? 'refused' : 'either';
  },
  'one copy of the promises': (program) => {
    flipBits(program, HARD_STATE_FILE, program.random.pick(hardStateOffsets(program)), COPY_HEADER_BYTES);
    return 'kept';
  },
  'both copies of the promises': (program) => {
    for (const copy of hardStateOffsets(program)) flipBits(program, HARD_STATE_FILE, copy, COPY_HEADER_BYTES);
    return 'refused';
  },
  'the length of the promises': (program) => {
    program.truncate(HARD_STATE_FILE, program.random.below(2 * COPY_HEADER_BYTES));
    return 'refused';
  },
  'the length of the record': (program) => {
    program.truncate(NODE_RECORD_FILE, program.random.below(20));
    return 'kept';
  },
  'the length of the identity': (program) => {
    program.truncate(IDENTITY_FILE, program.random.pick([0, 10, 60]));
    return 'refused';
  },
  'a letter of the identity': (program) => {
    // Setting the high bit makes the file invalid text.
    program.node.disk.corrupt(IDENTITY_FILE, program.random.below(60), 0x80);
    return 'refused';
  },
  'the length of the last segment': (program, { segment, at }) => {
    program.truncate(segmentPath(segment), SECTOR_BYTES * at);
    return 'refused';
  },
  'a whole file': (program, { segment }) => {
    program.node.disk.remove(program.random.pick([IDENTITY_FILE, HARD_STATE_FILE, segmentPath(segment)]));
    return 'refused';
  },
};

/** Corrupts a closed log directory. The store must reject it, or return only data that was acknowledged. */
export const damagedLogs: LogScenario = {
  name: 'logs that are damaged',
  run: (program) => {
    const { random, node } = program;
    const logs = new ModelledLogs(program);
    logs.applyRandomChanges(random.below(6));
    program.call((done) => logs.store.record?.replace(random.bytes(20), done));
    // Write a batch that spans several sectors.
    logs.append(1_500, random.chance(0.3));
    logs.close();
    const [what, aim] = random.pick(Object.entries(CORRUPTIONS));
    const outcome = aim(program, endOfLog(node.disk));
    const refusal = logs.openDamaged();
    const became = refusal === null ? 'kept' : 'refused';
    const isRight = outcome === 'either' || outcome === became;
    check(isRight, `a log is ${became}, but should be ${outcome}, after damage to: ${what}`);
  },
};
