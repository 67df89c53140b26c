import { runLoadInWorker } from '../systems/embedded.ts';
import { EtcdMembers } from '../systems/etcd.ts';
import { withProgram } from '../systems/program.ts';
import type { Server } from '../systems/server.ts';
import { SmaltiMembers } from '../systems/smalti.ts';
import { listEtcds } from './peers.ts';
import type { Contender, Row } from './row.ts';
import { coldAndWarmLines, measureColdAndWarm, toThroughput } from './throughput.ts';

const COMMITS_PER_LOCK = 2;
const CONCURRENT_LOCKS = 64;
const SINGLE_LABEL = '1 lock';
const CONCURRENT_LABEL = `${CONCURRENT_LOCKS} locks at once`;

function measureOn<S extends Server>(
  library: string,
  start: () => Promise<S>,
  portOf: (server: S) => number,
): Contender['measure'] {
  return (size) =>
    withProgram(
      start(),
      'lock-load.ts',
      (server) => [library, portOf(server)],
      async (worker, { pids }) => {
        await worker.next();
        const measured = await measureColdAndWarm(SINGLE_LABEL, size, (commits) =>
          runLoadInWorker(worker, pids, { operations: commits / COMMITS_PER_LOCK }),
        );
        const task = { inFlight: CONCURRENT_LOCKS, bytes: 0, warmMs: size.warmMs, ms: size.ms };
        return measured.set(CONCURRENT_LABEL, toThroughput(await runLoadInWorker(worker, pids, task), true));
      },
    );
}

export function locksRow(): Row {
  const smalti = measureOn(
    'connectSmalti',
    () => SmaltiMembers.start(),
    ({ httpPort }) => httpPort,
  );
  const etcds = listEtcds("its lock service over Node.js's HTTP/2, with one lease for all locks").map(
    (etcd) => ({
      ...etcd,
      measure: measureOn(
        'etcd',
        () => EtcdMembers.start(etcd.program),
        ({ endpoint }) => endpoint.port,
      ),
    }),
  );
  return {
    name: 'locks',
    title: 'Locks that a client acquires and releases without contention, three processes',
    unit: 'a second',
    each: 'acquisition',
    lines: [...coldAndWarmLines(SINGLE_LABEL), CONCURRENT_LABEL],
    contenders: [{ name: 'smalti', about: '', needs: [], measure: smalti }, ...etcds],
  };
}
