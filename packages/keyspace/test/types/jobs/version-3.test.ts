import { RejectCommand } from '@smalti/core';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine, type KvResult } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';
import { needsMemory, needsVersion } from '../../../src/machine/requirements.ts';
import { decodeDeadJob, formatJobId, jobId, parseJobId } from '../../../src/types/jobs/job-record.ts';

type Settle = Extract<KvCommand, { op: 'settle' }>;

/** A job in the reference model. */
interface ModelJob {
  /** A sequence number across all jobs. */
  readonly number: number;
  due: number;
  token: number;
  attempt: number;
}

/** A queue in the reference model. */
class ModelQueue {
  readonly open: ModelJob[] = [];
  readonly dead: ModelJob[] = [];

  take(time: number, lease: number, attempts: number, count: number): ModelJob[] {
    const taken: ModelJob[] = [];
    for (const job of this.open.toSorted((a, b) => a.due - b.due || a.number - b.number)) {
      if (job.due > time || taken.length === count) break;
      if (job.attempt < attempts) {
        job.attempt++;
        job.due = time + lease;
        taken.push(job);
      } else {
        this.bury(job);
      }
    }
    return taken;
  }

  bury(job: ModelJob): void {
    this.open.splice(this.open.indexOf(job), 1);
    this.dead.push(job);
  }

  settle(job: ModelJob, how: Settle['how'], due: number): void {
    if (how === 'done') this.open.splice(this.open.indexOf(job), 1);
    else if (how === 'dead') this.bury(job);
    else job.due = due;
    if (how === 'again' || how === 'back') job.token = 0;
    if (how === 'back') job.attempt--;
  }
}

/** Returns the machine's state of a queue in the model's form. */
function stateOf(machine: KvMachine, name: string): unknown {
  const result = machine.query({ op: 'jobs', name, after: null, dead: 1_000 });
  if (result.kind !== 'results') return result;
  const [next, open, dead, members] = result.results;
  return {
    next: next?.kind === 'expiry' ? next.at : next,
    open: open?.kind === 'integer' ? open.value : open,
    dead: dead?.kind === 'integer' ? dead.value : dead,
    numbers:
      members?.kind === 'scored' &&
      members.members.map((each) => Number(decodeDeadJob(each?.value ?? '').payload)),
  };
}

function expectedState({ open, dead }: ModelQueue): unknown {
  const next = open.length === 0 ? null : Math.min(...open.map(({ due }) => due));
  const numbers = dead.map(({ number }) => number).sort((a, b) => a - b);
  return { next, open: open.length, dead: dead.length, numbers };
}

function countOf(result: KvResult): unknown {
  return result.kind === 'integer' ? result.value : result;
}

const ATTEMPTS = 2;

describe('a job queue', () => {
  it('hands out the same jobs as a simple model, each time with a greater fencing token', async () => {
    const how = fc.constantFrom<Settle['how'][]>('done', 'again', 'back', 'keep', 'dead');
    const step = fc.record({
      does: fc.constantFrom('put', 'put', 'take', 'take', 'settle', 'settle', 'dead', 'flush', 'install'),
      name: fc.constantFrom('a', 'b'),
      passed: fc.nat({ max: 15 }),
      ms: fc.nat({ max: 30 }),
      count: fc.nat({ max: 3 }),
      pick: fc.nat({ max: 1_000 }),
      how,
    });
    const seen = { taken: 0, settled: 0, lost: 0, revived: 0 };
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        let machine = new KvMachine();
        const queues = new Map(['a', 'b'].map((name) => [name, new ModelQueue()]));
        const held: {
          readonly name: string;
          readonly id: string;
          readonly token: number;
          readonly job: ModelJob;
        }[] = [];
        let [time, numbers, last] = [1_000, 0, 0];
        for (const { does, name, passed, ms, count, pick, how } of steps) {
          time += passed;
          const queue = queues.get(name) as ModelQueue;
          const apply = (command: KvCommand) => machine.apply(command, { time });
          if (does === 'put') {
            const payloads = Array.from({ length: count }, () => String(++numbers));
            expect(countOf(apply({ op: 'put', name, delay: ms, payloads }))).toBe(count);
            for (const payload of payloads)
              queue.open.push({ number: Number(payload), due: time + ms, token: 0, attempt: 0 });
          } else if (does === 'take') {
            const result = apply({ op: 'take', name, lease: ms + 1, attempts: ATTEMPTS, count });
            const wanted = queue.take(time, ms + 1, ATTEMPTS, count);
            const jobs = result.kind === 'jobs' ? result.jobs : [];
            expect(jobs.map(({ value, attempt }) => [Number(value), attempt])).toEqual(
              wanted.map(({ number, attempt }) => [number, attempt]),
            );
            for (const [i, { id, token }] of jobs.entries()) {
              if (i === 0) expect(token).toBeGreaterThan(last);
              last = token;
              const job = wanted[i] as ModelJob;
              job.token = token;
              held.push({ name, id, token, job });
              seen.taken++;
            }
          } else if (does === 'settle' && held.length > 0) {
            const { id, token, job, ...of } = held[pick % held.length] as (typeof held)[number];
            const its = queues.get(of.name) as ModelQueue;
            const isHeld = its.open.includes(job) && job.token === token;
            const result = apply({ op: 'settle', name: of.name, id, token, how, delay: ms, reason: 'r' });
            expect(countOf(result)).toBe(isHeld ? 1 : 0);
            if (isHeld) its.settle(job, how, time + ms);
            seen[isHeld ? 'settled' : 'lost']++;
          } else if (does === 'dead' && queue.dead.length > 0) {
            const job = queue.dead[pick % queue.dead.length] as ModelJob;
            const { id = '' } = held.find((each) => each.job === job) ?? {};
            const change = pick % 3 === 0 ? 'remove' : 'revive';
            expect(countOf(apply({ op: 'deadjobs', name, ids: [id, id, 'none'], how: change }))).toBe(1);
            queue.dead.splice(queue.dead.indexOf(job), 1);
            if (change === 'revive') queue.open.push(Object.assign(job, { due: time, token: 0, attempt: 0 }));
            seen.revived++;
          } else if (does === 'flush') {
            apply({ op: 'flushall' });
          } else if (does === 'install') {
            const copy = new KvMachine();
            const [snapshot, empty] = [machine.createSnapshot(), copy.emptySnapshot(3)];
            empty.append(snapshot.items(0, snapshot.length));
            copy.installSnapshot(empty);
            expect(copy.memory).toBe(machine.memory);
            machine = copy;
          }
          for (const [each, its] of queues) expect(stateOf(machine, each)).toEqual(expectedState(its));
        }
      }),
      { seed: 5, numRuns: 100 },
    );
    expect(Math.min(...Object.values(seen))).toBeGreaterThan(20);
  });

  it('is invisible to key commands, and counts as memory', () => {
    const machine = new KvMachine();
    machine.apply({ op: 'put', name: 'x', delay: 0, payloads: ['work'] }, { time: 1 });
    expect(machine.memory).toBeGreaterThan(0);
    expect([machine.size, machine.query({ op: 'exists', keys: ['x', 'qx', 't'] })]).toEqual([
      0,
      { kind: 'integer', value: 0 },
    ]);
    machine.apply({ op: 'del', keys: ['x', 'qx', 't'] }, { time: 1 });
    machine.apply({ op: 'flushall' }, { time: 1 });
    expect(stateOf(machine, 'x')).toMatchObject({ open: 1 });
  });

  it('limits the jobs per take, so that no replica blocks for long', () => {
    const machine = new KvMachine();
    const payloads = Array.from({ length: 2_500 }, () => '');
    machine.apply({ op: 'put', name: 'x', delay: 0, payloads }, { time: 1 });
    const take = { op: 'take', name: 'x', lease: 1, attempts: 1, count: 2 ** 32 - 1 } as const;
    const sizes = [1, 1, 1, 2, 2, 2, 2].map((time) => {
      const result = machine.apply(take, { time });
      return result.kind === 'jobs' ? result.jobs.length : result;
    });
    const next = (at: number | null) => ({ kind: 'expiry', at, time: 2 });
    // Jobs that were already taken once move to the dead-letter queue, in batches of the same size.
    expect(sizes).toEqual([1_000, 1_000, 500, next(2), next(2), next(null), next(null)]);
    expect(stateOf(machine, 'x')).toMatchObject({ open: 0, dead: 2_500 });
  });

  it('does not exist before version 3, and has one encoding in the log', () => {
    const machine = new KvMachine();
    const put: KvCommand = { op: 'put', name: 'x', delay: 5, payloads: ['a', ''] };
    const take: KvCommand = { op: 'take', name: 'x', lease: 5, attempts: 2, count: 1 };
    const context = { time: 0, version: 2 };
    expect(() => machine.apply(put, context)).toThrow(RejectCommand);
    expect([put, take].map((each) => [needsVersion(each), needsMemory(each)])).toEqual([
      [3, true],
      [3, false],
    ]);
    const bytes = [112, 1, 120, 5, 0, 0, 0, 0, 0, 0, 0, 2, 1, 97, 0];
    expect([...kvCommands.encode(put)]).toEqual(bytes);
    expect(kvCommands.decode(Uint8Array.from(bytes))).toEqual(put);
    for (const wrong of [{ lease: 0 }, { attempts: 0 }])
      expect(() => kvCommands.encode({ ...take, ...wrong })).toThrow(RangeError);
    // If it could be encoded, this command would stop every node that reaches it in the log.
    const within: KvCommand = { op: 'transaction', conditions: [], steps: [take] };
    expect(() => kvCommands.encode(within)).toThrow('take is not allowed in a transaction');
    expect(machine.apply({ ...put, name: 'n'.repeat(1_024) }, { time: 0 })).toMatchObject({
      message: expect.stringContaining('at most 1023 bytes'),
    });
  });

  it('has ids that are easy to type and sort in order', () => {
    for (const [token, place] of [
      [0, 0],
      [1_798_140_000_000_123, 4_000_000_000],
    ] as const) {
      const id = jobId(token, place);
      expect(formatJobId(id)).toBe(`${token}-${place}`);
      expect(parseJobId(formatJobId(id))).toBe(id);
    }
    expect(jobId(9, 1) < jobId(10, 0)).toBe(true);
    expect([parseJobId('x'), parseJobId('1'), parseJobId('-1-0')]).toEqual([null, null, null]);
  });
});
