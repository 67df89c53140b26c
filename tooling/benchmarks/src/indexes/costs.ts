/**
 * Measures the CPU time of indexes in one replica, without Raft, a disk or a network to dilute the ratios.
 */
import type { ApplyContext } from '@smalti/core';
import { loneHost, type ServiceHooks, serviceOf } from '@smalti/core-internal';
import { nodePlatform } from '@smalti/platform-node';
import { boardName, type CardRow, cardRow, declared, handKept } from './card-services.ts';

const ROUNDS = 5;
const STORED_ROWS = 12_800;
const WRITES = 6_400;
/** A leader runs this many commands in each of its rounds. */
const ROUND_CALLS = 64;
const READS = 2_000;

const WORKLOADS: Readonly<Record<string, (number: number) => CardRow>> = {
  insert: (number) => cardRow(STORED_ROWS + number, STORED_ROWS),
  'edit of another field': (number) =>
    cardRow((number * 7919) % STORED_ROWS, STORED_ROWS, { title: 'edited' }),
  move: (number) => cardRow((number * 7919) % STORED_ROWS, STORED_ROWS, { rank: -number }),
};

class Replica {
  readonly #service: typeof declared | typeof handKept;
  readonly #machine: ReturnType<typeof declared>;
  readonly #hooks: ServiceHooks;

  constructor(service: typeof declared | typeof handKept, rows: number) {
    this.#service = service;
    this.#machine = service();
    this.#hooks = serviceOf(this.#machine) as ServiceHooks;
    const { clock, scheduler, random } = nodePlatform();
    this.#hooks.attach(loneHost({ clock, scheduler, random, version: () => 1 }));
    for (let from = 0; from < rows; from += WRITES)
      this.write(Math.min(WRITES, rows - from), (number) => cardRow(from + number, rows));
  }

  /** Returns the microseconds in which one command is run and applied. */
  write(count: number, rowOf: (number: number) => CardRow): number {
    const machine = this.#machine;
    const context = { at: { index: 1, term: 1 }, time: 0, version: 1 } as ApplyContext;
    const calls = Array.from({ length: count }, (_, number) => ({
      command: machine.commands.encode(this.#service.command('put' as never, [rowOf(number)] as never)),
      context,
      mayRun: true,
    }));
    return cpuMicrosEach(count, () => {
      for (let done = 0; done < count;) {
        const commands = this.#hooks.prepare(calls.slice(done, done + ROUND_CALLS), Number.POSITIVE_INFINITY);
        for (const command of commands) machine.apply(machine.commands.decode(command), context);
        done += commands.length;
      }
    });
  }

  /** Returns the microseconds of one query. The pages belong to 500 boards. */
  read(name: 'page' | 'count'): number {
    return cpuMicrosEach(READS, () => {
      for (let number = 0; number < READS; number++)
        this.#machine.query(declared.query(name, boardName(number % 500)));
    });
  }
}

/** Returns one line for each comparison, with the best of several rounds. */
export function measureCosts(fewRows: number, manyRows: number): string[] {
  const best = new Map<string, number[]>();
  const record = (label: string, side: number, micros: number): void => {
    const pair = best.get(label) ?? [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
    best.set(label, pair.with(side, Math.min(pair[side] as number, micros)));
  };
  for (let round = 0; round < ROUNDS; round++) {
    for (const [side, service] of [declared, handKept].entries()) {
      const replica = new Replica(service, STORED_ROWS);
      for (const [name, rowOf] of Object.entries(WORKLOADS))
        record(`${name}, declared beside hand-kept`, side, replica.write(WRITES, rowOf));
    }
  }
  const replicas = [manyRows, fewRows].map((rows) => new Replica(declared, rows));
  for (let round = 0; round < ROUNDS; round++) {
    for (const [side, replica] of replicas.entries())
      for (const name of ['page', 'count'] as const)
        record(`${name}, ${manyRows} rows beside ${fewRows}`, side, replica.read(name));
  }
  return Array.from(
    best,
    ([label, [a = 0, b = 0]]) => `${label}: ${(a / b).toFixed(2)} (${a.toFixed(1)} and ${b.toFixed(1)} µs)`,
  );
}

function cpuMicrosEach(count: number, work: () => void): number {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / count;
}
