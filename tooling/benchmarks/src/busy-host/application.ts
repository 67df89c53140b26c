/**
 * `node application.ts PLACEMENT` is an application with a member. It runs one of its operations for each
 * JSON line of its input.
 */
import { createInterface } from 'node:readline';
import type { Held } from 'smalti';
import { median } from '../report/result.ts';
import { blockEveryTurn, type Disturbance, fillThreadPool } from './disturbances.ts';
import { type MemberPlacement, openMember } from './member.ts';

const VALUE = 'v'.repeat(100);
const MIN_TIMED_WRITES = 3;

const placement = JSON.parse(process.argv[2] ?? '') as MemberPlacement;
const { smalti, readLeadership } = await openMember(placement);
const map = smalti.map<string>('rows');
/**
 * The acknowledged writes of the steady load, each with the leader at its end. Times are those of the wall
 * clock.
 */
const writes: { startedAt: number; endedAt: number; leader: string | null }[] = [];
let write = (): Promise<unknown> => map.set('key', VALUE);
let held: Held | undefined;
let endDisturbances: (() => void)[] = [];

const operations = {
  readLeadership,

  /** Sends all further writes to Redis. */
  async useRedis(port: number): Promise<void> {
    const { Redis } = await import('ioredis');
    const redis = new Redis(port, '127.0.0.1');
    write = () => redis.set('key', VALUE);
  },

  /** Replaces the current disturbance. */
  async disturb({ poolWaitMs, turnMs }: Disturbance): Promise<void> {
    for (const end of endDisturbances) end();
    endDisturbances = [];
    if (poolWaitMs) endDisturbances.push(await fillThreadPool(poolWaitMs, `${placement.directory}.fifo`));
    if (turnMs) endDisturbances.push(blockEveryTurn(turnMs));
  },

  /**
   * Writes sequentially for at least `ms`, and returns the median latency. A failed write counts with its
   * duration.
   */
  async timeWrites(ms: number): Promise<{ medianMs: number; failed: number }> {
    let failed = 0;
    const latencies: number[] = [];
    const endAt = performance.now() + ms;
    while (latencies.length < MIN_TIMED_WRITES || performance.now() < endAt) {
      const startedAt = performance.now();
      await write().catch(() => failed++);
      latencies.push(performance.now() - startedAt);
    }
    return { medianMs: median(latencies), failed };
  },

  /** Starts writes at a steady rate, whether or not the earlier ones have ended. */
  startLoad(intervalMs: number): void {
    setInterval(() => {
      const startedAt = Date.now();
      write().then(
        () => writes.push({ startedAt, endedAt: Date.now(), leader: readLeadership().leader }),
        // Writes may time out during a failover.
        () => {},
      );
    }, intervalMs);
  },

  /**
   * Returns the time from the fault until a later write was acknowledged under a new leader, or null if none
   * was yet.
   */
  findFailoverMs(faultAt: number, oldLeader: string | null): number | null {
    const first = writes.find(
      ({ startedAt, leader }) => startedAt > faultAt && leader !== null && leader !== oldLeader,
    );
    return first === undefined ? null : first.endedAt - faultAt;
  },

  async acquireLock(): Promise<void> {
    held = await smalti.lock(`lock-${placement.index}`).acquire();
  },

  holdsLock: (): boolean => held?.signal.aborted === false,
};

export type Operations = typeof operations;

for await (const line of createInterface({ input: process.stdin })) {
  const { name, args } = JSON.parse(line) as { name: keyof Operations; args: unknown[] };
  console.log(JSON.stringify((await Reflect.apply(operations[name], null, args)) ?? null));
}
// The benchmark has died. `process.exit` would wait for the blocked threads.
process.kill(process.pid, 'SIGKILL');
