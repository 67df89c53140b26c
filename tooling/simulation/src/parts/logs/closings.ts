import type { GroupLog, LogStore } from '@smalti/core';
import type { Errand } from '../errand.ts';
import { check, type LoneProgram } from '../lone-program.ts';
import { opensNothing, refusesAll } from './every-call.ts';
import { groupOf, KeptLogs } from './kept-logs.ts';

/** The size of the record that is stored beside the logs. */
const RECORD_BYTES = 20;

/** Closes a store, possibly while it is busy. Earlier requests complete and later ones are rejected. */
export const closedStore: Errand = {
  name: 'a store of logs that is closed',
  run: (program) => {
    const { random } = program;
    const logs = new KeptLogs(program);
    logs.grow(1 + random.below(3));
    const { store } = logs;
    const [log] = logs.logs as readonly [GroupLog];
    const isLogClosed = random.chance(0.3);
    if (isLogClosed) closeLog(program, store, log);
    const record = random.bytes(RECORD_BYTES);
    const told: string[] = [];
    const tell = (what: string) => (error: Error | null) => void told.push(`${what} ${error === null}`);
    store.record?.replace(record, tell('record'));
    if (!isLogClosed) logs.change();
    store.close(tell('closed'));
    store.close(tell('closed'));
    refusesAll(program, log, 'STORAGE_CLOSED');
    opensNothing(program, store, 'STORAGE_CLOSED');
    program.refused('a record that is closed', 'STORAGE_CLOSED', (done) =>
      store.record?.replace(record, done),
    );
    program.call((done) => store.close(done));
    check(
      told.toSorted().join() === 'closed true,closed true,record true',
      `a store that is closed tells ${told}`,
    );
    logs.open();
    check(
      String(logs.store.record?.bytes) === String(record),
      'the record is there after its store was closed',
    );
  },
};

/** Closes one of the store's logs, which may then be reopened. */
function closeLog(program: LoneProgram, store: LogStore, log: GroupLog): void {
  const { last } = log;
  for (let times = 0; times < 2; times++) program.call((done) => log.close(done));
  refusesAll(program, log, 'STORAGE_CLOSED');
  const again = program.call<GroupLog>((done) => store.openGroup(groupOf(1), done));
  check(again.last.index === last.index, 'a log that was closed is there when it is opened again');
  program.call((done) => again.close(done));
}

/** Closes a store while a probe for free space is pending. */
export const closedProbe: Errand = {
  name: 'a store of logs that is closed as room is made',
  run: (program) => {
    const { random } = program;
    const logs = new KeptLogs(program);
    if (random.chance(0.5)) logs.grow(2);
    const [log] = logs.logs as readonly [GroupLog];
    let told: string | null = null;
    // Larger than a segment.
    log.probe(10_000 + random.below(10_000), (error) => {
      told = error?.code ?? 'room';
    });
    for (let left = random.below(6); left > 0; left--) program.sim.step();
    logs.close();
    program.rest();
    check(
      told === 'room' || told === 'STORAGE_CLOSED',
      `whoever asks for room of a store that is closed is told ${told}`,
    );
    logs.open();
  },
};
