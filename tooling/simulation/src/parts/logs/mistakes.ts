import { type GroupLog, type Index, InvariantError, type LogStore } from '@smalti/core';
import type { WalOptions } from '@smalti/storage-wal';
import type { ComponentScenario } from '../component-scenario.ts';
import { check } from '../standalone-program.ts';
import { drawEntries } from './draw-change.ts';
import { groupOf, KeptLogs, opening } from './kept-logs.ts';

const BAD_OPTIONS: readonly WalOptions[] = [
  { segmentBytes: 4_096 },
  { segmentBytes: 2 ** 30 },
  { segmentBytes: 8_192.5 },
  { maxBatchBytes: 0 },
  { maxBatchBytes: Number.NaN },
];

/** Invalid calls to a log store are rejected and change nothing. */
export const logMistakes: ComponentScenario = {
  name: 'mistakes of whoever keeps logs',
  run: (program) => {
    const { random } = program;
    const options = random.pick(BAD_OPTIONS);
    program.refused(`a store with ${JSON.stringify(options)}`, 'BAD_OPTION', opening(program, options));
    check(program.files === '', 'a store that is refused for its options creates nothing');
    const logs = new KeptLogs(program);
    logs.grow(3 + random.below(5));
    const log = random.pick(logs.logs);
    const { base, last } = log;
    program.refused('to cut a log behind its end', 'STORAGE_RANGE', (done) =>
      log.prunePrefix((last.index + 1 + random.below(9)) as Index, done),
    );
    const gap = drawEntries(random, last.index + 2, 1, last.term);
    throws('entries behind a gap', () => log.write({ entries: gap }, () => {}));
    const entries = drawEntries(random, base.index, 1, last.term);
    throws('to replace what was cut off', () => log.write({ truncateFrom: base.index, entries }, () => {}));
    throws('to open a log twice', () => logs.store.openGroup(log.group, () => {}));
    check(log.last === last && log.base === base, 'an invalid call leaves a log unchanged');
    logs.grow(1);
    if (random.chance(0.5)) logs.close();
    program.restart('power loss');
    logs.open();
  },
};

function throws(what: string, work: () => void): void {
  let thrown: unknown = null;
  try {
    work();
  } catch (error) {
    thrown = error;
  }
  check(thrown instanceof InvariantError, `${what}: it is accepted, or reported as ${thrown}`);
}

/** The maximum number of logs in a store. */
const ROOM = 2_048;

/** Opens more logs than a store can hold. The extra one is rejected, and the others are unaffected. */
export const manyLogs: ComponentScenario = {
  name: 'more logs than a store holds',
  weight: 0.05,
  run: (program) => {
    const store = program.call(opening(program)) as LogStore;
    const refused: string[] = [];
    let last: GroupLog | null = null;
    let open = 0;
    for (let i = 1; i <= ROOM + 1; i++) {
      store.openGroup(groupOf(i), (error, log) => {
        open += 1;
        if (error === null) last = log;
        else refused.push(`${i} ${error.code}`);
      });
    }
    program.sim.runUntilSync(() => open > ROOM, 60_000);
    check(refused.join() === `${ROOM + 1} STORAGE_RANGE`, `of ${ROOM + 1} logs a store refuses ${refused}`);
    const log = last as GroupLog | null;
    program.call((done) => log?.write({ entries: drawEntries(program.random, 1, 2, 1) }, done));
    program.restart('power loss');
    const again = program.call(opening(program)) as LogStore;
    check(again.groups.length === ROOM, `${again.groups.length} of ${ROOM} logs are found again`);
  },
};
