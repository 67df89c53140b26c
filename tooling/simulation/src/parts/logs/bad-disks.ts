import type { GroupLog } from '@smalti/core';
import type { PlannedFault } from '@smalti/simulator';
import type { ComponentScenario } from '../component-scenario.ts';
import { check, type StandaloneProgram } from '../standalone-program.ts';
import { opensNothing, refusesAll } from './every-call.ts';
import { KeptLogs } from './kept-logs.ts';

/** A size in bytes that is larger than a log segment. */
const LONG = 12_000;

/** After a disk failure nothing more is written, and all acknowledged writes are present at the next start. */
export const failedDisk: ComponentScenario = {
  name: 'logs on a disk that fails',
  run: (program) => {
    const { random, node } = program;
    const logs = new KeptLogs(program);
    logs.grow(1 + random.below(5));
    const { store } = logs;
    const faults: string[] = [];
    const isHeard = random.chance(0.5);
    if (isHeard) store.onFault(({ code }) => faults.push(code));
    node.disk.fail({ kind: random.pick(['write', 'sync']), times: Number.POSITIVE_INFINITY });
    const error = logs.append(random.pick([10, LONG]));
    check(error?.code === 'STORAGE_FAILED', `a write to a failing disk gets ${error?.code}`);
    check(!isHeard || faults.join() === 'STORAGE_FAILED', `whoever listens hears ${faults}`);
    const [log] = logs.logs as readonly [GroupLog];
    refusesAll(program, log, 'STORAGE_FAILED');
    opensNothing(program, store, 'STORAGE_FAILED');
    program.call((done) => log.close(done));
    program.restart(random.pick(['kill', 'power loss']));
    node.disk.clearFaults();
    logs.open();
  },
};

/** The operations that may run out of space while the log rolls over to a new segment. */
const LACKING: readonly ((segment: string) => readonly PlannedFault[])[] = [
  (path) => [{ kind: 'allocate', path }],
  (path) => [{ kind: 'sync', path }],
  (path) => [{ kind: 'write', path }],
  (path) => [
    { kind: 'write', path },
    { kind: 'unlink', path },
  ],
  () => [{ kind: 'write', path: 'hard-state' }],
];

/** The disk is full at one specific moment. Rejected writes can be retried, and acknowledged ones survive. */
export const fullDisk: ComponentScenario = {
  name: 'logs on a disk without room',
  run: (program) => {
    const { random, node } = program;
    const logs = new KeptLogs(program);
    logs.grow(1 + random.below(4));
    for (let rounds = 1 + random.below(3); rounds > 0; rounds--) {
      program.rest();
      for (const fault of random.pick(LACKING)(nextSegment(program)))
        node.disk.fail({ ...fault, code: 'full' });
      const error = logs.append(LONG + random.below(LONG));
      check(error === null || error.code === 'STORAGE_FULL', `a write to a full disk gets ${error?.code}`);
      node.disk.clearFaults();
      if (random.chance(0.7))
        check(logs.append(random.pick([10, LONG])) === null, 'a write succeeds once there is space');
      if (random.chance(0.5)) continue;
      program.restart(random.pick(['kill', 'power loss']));
      logs.open();
    }
  },
};

/** Returns the path of the next segment, which is created in advance. */
function nextSegment({ node }: StandaloneProgram): string {
  return node.disk.paths().findLast((path) => path.startsWith('wal-')) as string;
}
