import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { build } from 'rolldown';
import type { LoadFigures } from '../load/load-task.ts';
import { residentMemory } from '../resident-memory.ts';
import type { Worker } from '../systems/child.ts';
import type { Visits } from '../systems/client-visits.ts';
import { loadThrough } from '../systems/embedded.ts';
import { withProgram } from '../systems/program.ts';
import { ROOT, SmaltiMembers } from '../systems/smalti.ts';
import type { Contender, Measured, Row, Size } from './row.ts';
import { BYTES, rateOf } from './throughput.ts';

const IN_FLIGHT = [1, 64, 256];
const IDLE_CLIENTS = 10_000;
const BRIEF = 'connect, one write, close';
const IDLE = '10,000 connect, write and stay';

function library(name: string, about: string, portOf: (members: SmaltiMembers) => number): Contender {
  const measure: Contender['measure'] = ({ warmMs, settleMs, ms }) =>
    withProgram(
      SmaltiMembers.start(),
      'client-load.ts',
      (members) => [name, portOf(members)],
      async (worker, { pids }) => {
        await worker.next();
        await loadThrough(worker, pids, { inFlight: 64, bytes: BYTES, warmMs: 0, ms: warmMs });
        const measured = new Map<string, Measured>();
        for (const inFlight of IN_FLIGHT) {
          const figures = await loadThrough(worker, pids, { inFlight, bytes: BYTES, warmMs: settleMs, ms });
          measured.set(`${inFlight} in flight`, rateOf(figures, true));
        }
        return measured;
      },
    );
  return { name, about, needs: [], measure };
}

/** Compares the two ways in which a Node.js process can write to the leader of a cluster. */
export function clientRow(): Row {
  return {
    name: 'client',
    title: `SET, ${BYTES} B, over one connection of a client library, three processes`,
    unit: 'a second',
    each: 'SET',
    lines: IN_FLIGHT.map((inFlight) => `${inFlight} in flight`),
    contenders: [
      library('connectSmalti', '', ({ httpPort }) => httpPort),
      library('ioredis', 'the Redis protocol, without exactly-once writes', ({ endpoint }) => endpoint.port),
    ],
  };
}

async function bundleBytes(): Promise<number> {
  const input = join(ROOT, 'packages/client/dist/index.js');
  const { output } = await build({ input, platform: 'browser', write: false, output: { minify: true } });
  return gzipSync(output[0].code).length;
}

async function measureVisits(
  worker: Worker,
  members: SmaltiMembers,
  size: Size,
): Promise<Map<string, Measured>> {
  const { pids, leading } = members;
  const run = async (task: Visits): Promise<Measured> => {
    worker.tell(task);
    const measured = rateOf(await worker.next<LoadFigures>(), true);
    return { ...measured, value: measured.latency?.p50 ?? 0 };
  };
  await run({ kind: 'brief', ms: size.warmMs, pids });
  const brief = await run({ kind: 'brief', ms: size.ms, pids });
  const before = residentMemory(leading.pid);
  const idle = await run({ kind: 'idle', count: IDLE_CLIENTS * size.share, pids });
  await sleep(size.ms);
  const moreMb = (residentMemory(leading.pid) - before) / 1e6;
  return new Map([
    [BRIEF, { ...brief, more: { 'bundle kB, gzipped': (await bundleBytes()) / 1e3 } }],
    [IDLE, { ...idle, more: { 'node MB more': moreMb } }],
  ]);
}

/** Measures a client's fixed costs: its startup time, the memory that it uses on a node, and its browser bundle size. */
export function clientCostRow(): Row {
  const measure: Contender['measure'] = (size) =>
    withProgram(
      SmaltiMembers.start(),
      'client-visits.ts',
      ({ httpPort }) => [httpPort],
      (worker, members) => measureVisits(worker, members, size),
    );
  return {
    name: 'client-cost',
    title: 'Clients that connect to the leader of three processes',
    unit: 'ms',
    each: 'client',
    lines: [BRIEF, IDLE],
    contenders: [{ name: 'connectSmalti', about: '', needs: [], measure }],
  };
}
