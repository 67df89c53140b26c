import { runLoadInWorker } from '../systems/embedded.ts';
import { EtcdMembers } from '../systems/etcd.ts';
import { withProgram } from '../systems/program.ts';
import type { Server } from '../systems/server.ts';
import { SmaltiMembers } from '../systems/smalti.ts';
import { ETCD } from './peers.ts';
import type { Contender, Measured, Row } from './row.ts';
import { toThroughput } from './throughput.ts';

const LOCK_COUNT_BY_LABEL = { '1 lock': 1, '64 locks at once': 64 };

function measureOn<S extends Server>(
  library: string,
  start: () => Promise<S>,
  portOf: (server: S) => number,
): Contender['measure'] {
  return ({ warmMs, settleMs, ms }) =>
    withProgram(
      start(),
      'lock-load.ts',
      (server) => [library, portOf(server)],
      async (worker, { pids }) => {
        await worker.next();
        await runLoadInWorker(worker, pids, { inFlight: 64, bytes: 0, warmMs: 0, ms: warmMs });
        const measured = new Map<string, Measured>();
        for (const [line, inFlight] of Object.entries(LOCK_COUNT_BY_LABEL)) {
          const figures = await runLoadInWorker(worker, pids, { inFlight, bytes: 0, warmMs: settleMs, ms });
          measured.set(line, toThroughput(figures, true));
        }
        return measured;
      },
    );
}

export function locksRow(): Row {
  const smalti = measureOn(
    'connectSmalti',
    () => SmaltiMembers.start(),
    ({ httpPort }) => httpPort,
  );
  const etcd = measureOn(
    'etcd',
    () => EtcdMembers.start(),
    ({ endpoint }) => endpoint.port,
  );
  return {
    name: 'locks',
    title: 'Locks that a client acquires and releases without contention, three processes',
    unit: 'a second',
    each: 'acquisition',
    lines: Object.keys(LOCK_COUNT_BY_LABEL),
    contenders: [
      { name: 'smalti', about: '', needs: [], measure: smalti },
      {
        ...ETCD,
        about: "its lock service over Node.js's HTTP/2, with one lease for all locks",
        measure: etcd,
      },
    ],
  };
}
