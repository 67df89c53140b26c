import type { GroupLog, LogStore } from '@smalti/core';
import type { ComponentScenario } from '../component-scenario.ts';
import { check, type StandaloneProgram } from '../standalone-program.ts';
import { opensNothing, refusesAll } from './every-call.ts';
import { groupOf, KeptLogs } from './kept-logs.ts';

/** The size of the node record that is stored beside the logs. */
const RECORD_BYTES = 20;

/** Closes a store, possibly while it is busy. Earlier requests complete and later ones are rejected. */
export const closedStore: ComponentScenario = {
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
    const reported: string[] = [];
    const report = (what: string) => (error: Error | null) => void reported.push(`${what} ${error === null}`);
    store.record?.replace(record, report('record'));
    if (!isLogClosed) logs.change();
    store.close(report('closed'));
    store.close(report('closed'));
    refusesAll(program, log, 'STORAGE_CLOSED');
    opensNothing(program, store, 'STORAGE_CLOSED');
    program.refused('a record that is closed', 'STORAGE_CLOSED', (done) =>
      store.record?.replace(record, done),
    );
    program.call((done) => store.close(done));
    check(
      reported.toSorted().join() === 'closed true,closed true,record true',
      `a closed store reports ${reported}`,
    );
    logs.open();
    check(String(logs.store.record?.bytes) === String(record), 'the record survives closing its store');
  },
};

/** Closes one of the store's logs, which may then be reopened. */
function closeLog(program: StandaloneProgram, store: LogStore, log: GroupLog): void {
  const { last } = log;
  for (let times = 0; times < 2; times++) program.call((done) => log.close(done));
  refusesAll(program, log, 'STORAGE_CLOSED');
  const again = program.call<GroupLog>((done) => store.openGroup(groupOf(1), done));
  check(again.last.index === last.index, 'a closed log is intact when it is opened again');
  program.call((done) => again.close(done));
}

/** Closes a store while a probe for free space is pending. */
export const closedProbe: ComponentScenario = {
  name: 'a store of logs that is closed as room is made',
  run: (program) => {
    const { random } = program;
    const logs = new KeptLogs(program);
    if (random.chance(0.5)) logs.grow(2);
    const [log] = logs.logs as readonly [GroupLog];
    let reported: string | null = null;
    // Probe for more space than one log segment holds.
    log.probe(10_000 + random.below(10_000), (error) => {
      reported = error?.code ?? 'room';
    });
    for (let left = random.below(6); left > 0; left--) program.sim.step();
    logs.close();
    program.rest();
    check(
      reported === 'room' || reported === 'STORAGE_CLOSED',
      `a space probe on a closed store gets ${reported}`,
    );
    logs.open();
  },
};
