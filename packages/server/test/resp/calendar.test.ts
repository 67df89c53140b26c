import { silentLogger } from '@smalti/core';
import type { Member } from '@smalti/node/internal';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { openServingMember } from '../support/serving-member.ts';

const HOUR_MS = 3_600_000;
const { now } = Date;
let behindMs = 0;
let member: Member;
let redis: Redis;

beforeAll(async () => {
  vi.spyOn(Date, 'now').mockImplementation(() => now() - behindMs);
  member = await openServingMember({
    inMemory: true,
    redis: '127.0.0.1:0',
    logger: silentLogger,
    timing: { electionMinMs: 8_000 },
  });
  redis = new Redis(member.node.resp);
  await vi.waitFor(() => redis.eval('return 1', 0), 20_000);
}, 30_000);

afterAll(async () => {
  redis.disconnect();
  await member.close();
  vi.restoreAllMocks();
});

/** Each call moves the node's clock back by an hour, right before the next command. */
function setClockBack(): void {
  behindMs += HOUR_MS;
}

const hoursFromNow = (time: unknown): number => Math.abs(Math.round((Number(time) - Date.now()) / HOUR_MS));

describe('after the clock is set back', () => {
  it.each<[string, (at: number) => Promise<unknown>]>([
    ['SET PXAT', (at) => redis.set('k', 'v', 'PXAT', at)],
    ['PEXPIREAT', (at) => redis.pexpireat('k', at)],
    ['GETEX PXAT in a transaction', (at) => redis.multi().getex('k', 'PXAT', at).exec()],
    ['a script', (at) => redis.eval("redis.call('PEXPIREAT', KEYS[1], ARGV[1])", 1, 'k', at)],
  ])('%s expires a key at its date', async (_, expireAt) => {
    await redis.set('k', 'v');
    setClockBack();
    const at = Date.now() + HOUR_MS;
    await expireAt(at);
    expect(Math.round((await redis.pttl('k')) / HOUR_MS)).toBe(1);
    expect(await redis.pexpiretime('k')).toBe(at);
  });

  it('TIME follows the clock, also in the first script', async () => {
    setClockBack();
    expect(hoursFromNow(await redis.eval("return redis.call('TIME')[1] * 1000", 0))).toBe(0);
    expect(hoursFromNow(Number((await redis.time())[0]) * 1_000)).toBe(0);
  });

  it('the ids of a new stream follow the clock, and those of an older one still rise', async () => {
    const before = await redis.xadd('old', '*', 'f', 'v');
    setClockBack();
    expect(hoursFromNow((await redis.xadd('new', '*', 'f', 'v'))?.split('-')[0])).toBe(0);
    expect(await redis.xadd('old', '*', 'f', 'v')).toBe(before?.replace(/-0$/, '-1'));
  });

  it('the delivery time of a stream entry is a date', async () => {
    setClockBack();
    await redis.xadd('s', '1-1', 'f', 'v');
    await redis.xgroup('CREATE', 's', 'g', '0');
    const at = Date.now() - HOUR_MS;
    await redis.xclaim('s', 'g', 'c', 0, '1-1', 'TIME', at, 'FORCE');
    const [[, , idleMs]] = (await redis.xpending('s', 'g', '-', '+', 1)) as [[string, string, number]];
    expect(Math.round(idleMs / HOUR_MS)).toBe(1);
    expect(((await redis.xinfo('STREAM', 's', 'FULL')) as unknown[]).flat(5)).toContain(at);
  });
});
