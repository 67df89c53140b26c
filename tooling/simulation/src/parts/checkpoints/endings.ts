import type { ComponentScenario } from '../component-scenario.ts';
import { check } from '../standalone-program.ts';
import { refusesAll } from './every-call.ts';
import { KeptCheckpoints } from './kept-checkpoints.ts';

/** Closes a store, possibly while it is busy. Earlier requests complete and later ones are rejected. */
export const closedCheckpoints: ComponentScenario = {
  name: 'a store of checkpoints that is closed',
  run: (program) => {
    const checkpoints = new KeptCheckpoints(program);
    checkpoints.keep();
    checkpoints.keep();
    if (program.random.chance(0.5)) checkpoints.drop();
    const { store } = checkpoints;
    let closed = 0;
    store.close(() => {
      closed += 1;
    });
    refusesAll(program, checkpoints, 'STORAGE_CLOSED');
    program.rest();
    program.call((done) => store.close(done));
    check(closed === 1, `closing a checkpoint store calls back ${closed} times`);
    checkpoints.open();
  },
};

/** After a disk failure the store accepts nothing more, and all committed checkpoints are present at the next start. */
export const failedCheckpoints: ComponentScenario = {
  name: 'checkpoints on a disk that fails',
  run: (program) => {
    const { random, node } = program;
    const checkpoints = new KeptCheckpoints(program);
    checkpoints.keep();
    program.rest();
    node.disk.fail({ kind: random.pick(['write', 'sync']), times: Number.POSITIVE_INFINITY });
    const faults: string[] = [];
    const listen = (): void => checkpoints.store.onFault?.(({ code }) => faults.push(code));
    const isLate = random.chance(0.5);
    if (!isLate) listen();
    const error = checkpoints.keep();
    check(error?.code === 'STORAGE_FAILED', `a checkpoint on a failing disk gets ${error?.code}`);
    if (isLate) listen();
    program.rest();
    check(faults.join() === 'STORAGE_FAILED', `whoever listens hears ${faults}`);
    refusesAll(program, checkpoints, 'STORAGE_FAILED');
    program.restart(random.pick(['kill', 'power loss']));
    node.disk.clearFaults();
    checkpoints.open();
  },
};

/** The disk is full at one specific moment, and even the truncation of the partial write may fail. */
export const fullCheckpoints: ComponentScenario = {
  name: 'checkpoints on a disk without room',
  run: (program) => {
    const { random, node } = program;
    const checkpoints = new KeptCheckpoints(program);
    if (random.chance(0.7)) checkpoints.keep();
    program.rest();
    node.disk.fail({ kind: random.pick(['write', 'sync', 'allocate']), code: 'full' });
    if (random.chance(0.5)) node.disk.fail({ kind: 'truncate', code: 'full' });
    const error = checkpoints.keep();
    check(error === null || error.code === 'STORAGE_FULL', `a checkpoint on a full disk gets ${error?.code}`);
    node.disk.clearFaults();
    check(checkpoints.keep() === null, 'a checkpoint succeeds once there is space');
    checkpoints.look();
    program.restart(random.pick(['kill', 'power loss']));
    checkpoints.open();
  },
};
