import { needs } from '@smalti/config/requirements';
import { ErrorReply, type Reply, RespClient } from '@smalti/config/resp-client';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Cluster } from '../../processes/cluster.ts';
import { type Step, sequences, type Words } from '../../processes/redis-commands.ts';
import { RedisServer } from '../../processes/redis-server.ts';

const SEQUENCES = 300;
/** TTLs may differ by the test's duration plus this slack, which covers rounding and millisecond clocks. */
const TTL_SLACK_MS = 1_000;

let cluster: Cluster;
let redis: RedisServer;
let model: RespClient;
/** One client connected to the leader, and one to a follower. */
let nodes: readonly [RespClient, RespClient];

beforeAll(async () => {
  redis = await RedisServer.start();
  cluster = await Cluster.start();
  await cluster.untilUpgraded();
  const leader = await cluster.leader();
  const [follower = leader] = cluster.others(leader);
  expect(follower).not.toBe(leader);
  model = await RespClient.connect(redis.address);
  nodes = [await RespClient.connect(leader.resp), await RespClient.connect(follower.resp)];
}, 60_000);

afterAll(async () => {
  for (const client of [model, ...(nodes ?? [])]) client?.close();
  await cluster?.[Symbol.asyncDispose]();
  await redis?.[Symbol.asyncDispose]();
});

/** Converts a reply to a form for comparison and display. Sets are unordered. */
function normalize(reply: Reply, isSet = false): unknown {
  if (reply instanceof ErrorReply) return `error: ${reply.message}`;
  if (typeof reply === 'bigint') return `${reply}n`;
  if (!Array.isArray(reply)) return reply;
  const all = reply.map((each) => normalize(each));
  return isSet ? all.sort() : all;
}

/**
 * For a command that reports a key's lifetime, returns the unit of its reply in milliseconds. Returns null
 * for other commands.
 */
function ttlUnitMs([name = '']: Words): number | null {
  const unit = { ttl: 1_000, pttl: 1 }[name.toLowerCase()];
  return unit ?? null;
}

/** Returns Redis's reply if the two agree within the tolerance, and ours otherwise. */
function alignTtl(ours: Reply, theirs: Reply, unit: number, tookMs: number): Reply {
  if (typeof ours === 'string' || ours === null || theirs === null) return ours;
  if (typeof ours === 'object' || typeof theirs === 'object' || typeof theirs === 'string') return ours;
  // Negative replies are not times.
  if (ours < 0 || theirs < 0) return ours;
  const difference = Number(BigInt(ours) - BigInt(theirs)) * unit;
  return Math.abs(difference) <= TTL_SLACK_MS + tookMs ? theirs : ours;
}

function callAll(client: RespClient, commands: readonly Words[]): Promise<Reply[]> {
  return Promise.all(commands.map((words) => client.call(...words)));
}

/** Returns all keys of a `SCAN` iteration as a set, or the error that ended the iteration. */
async function scanAll(client: RespClient, options: Words): Promise<unknown> {
  const seen = new Set<string>();
  let cursor = '0';
  do {
    const reply = await client.call('SCAN', cursor, ...options);
    if (!Array.isArray(reply)) return normalize(reply);
    const [next, keys] = reply;
    for (const each of keys as readonly string[]) seen.add(each);
    cursor = String(next);
  } while (cursor !== '0');
  return [...seen].sort();
}

async function compare(step: Step, began: number): Promise<void> {
  const client = nodes[step.node] ?? nodes[0];
  if (step.type === 'scan') {
    const [ours, theirs] = await Promise.all([scanAll(client, step.options), scanAll(model, step.options)]);
    expect(ours, `SCAN ${JSON.stringify(step.options)}`).toEqual(theirs);
    return;
  }
  const [ours, theirs] = await Promise.all([callAll(client, step.commands), callAll(model, step.commands)]);
  const tookMs = performance.now() - began;
  for (const [i, words] of step.commands.entries()) {
    const wanted = theirs[i] ?? null;
    const unit = ttlUnitMs(words);
    const got = unit === null ? (ours[i] ?? null) : alignTtl(ours[i] ?? null, wanted, unit, tookMs);
    const isSet = words[0]?.toLowerCase() === 'keys';
    expect(normalize(got, isSet), JSON.stringify(words)).toEqual(normalize(wanted, isSet));
  }
}

describe('a real Redis and the cluster', needs('redisServer'), () => {
  it(`give the same answers to ${SEQUENCES} random sequences of commands`, { timeout: 240_000 }, async () => {
    let commands = 0;
    await fc.assert(
      fc.property(sequences, async (steps) => {
        const began = performance.now();
        await Promise.all([model.call('FLUSHALL'), nodes[0].call('FLUSHALL')]);
        for (const step of steps) {
          await compare(step, began);
          commands += step.type === 'scan' ? 1 : step.commands.length;
        }
        // The final states must match too.
        const everything: Words[] = ['a', 'b', 'c', 'n', '', '\0\xff\r\n'].flatMap((key) => [
          ['GET', key],
          ['TTL', key],
        ]);
        await compare({ type: 'pipeline', node: 1, commands: everything }, began);
      }),
      { numRuns: SEQUENCES, seed: 20_240_711 },
    );
    expect(commands).toBeGreaterThan(10 * SEQUENCES);
    await cluster.converge();
  });

  it('agree on the names, arities and keys of the supported commands', async () => {
    const all = (await nodes[1].call('COMMAND')) as readonly (readonly Reply[])[];
    expect(await nodes[0].call('COMMAND', 'COUNT')).toBe(all.length);
    // Redis has SENTINEL only when it runs as a Sentinel. Redis also lists the channels of sharded pub/sub
    // commands as keys, because Redis Cluster needs their hash slots.
    // WAITAOF and the expiry of hash fields are newer than Redis 7.0.
    const ours = all.filter(
      ([name]) =>
        !/^(smalti\..*|sentinel|s(un)?subscribe|spublish|waitaof|hp?(expire.*|ttl)|hpersist)$/.test(
          String(name),
        ),
    );
    const names = ours.map(([name]) => String(name));
    const theirs = (await model.call('COMMAND', 'INFO', ...names)) as readonly (readonly Reply[])[];
    const shape = ([name, arity, , first, last, step]: readonly Reply[]) => [name, arity, first, last, step];
    expect(ours.map(shape)).toEqual(theirs.map(shape));
    const docs = (await nodes[0].call('COMMAND', 'DOCS', 'GET', 'nothing', 'pttl')) as readonly Reply[];
    const wanted = (await model.call('COMMAND', 'DOCS', 'GET', 'nothing', 'pttl')) as readonly Reply[];
    expect([docs[0], docs[2], docs.length]).toEqual([wanted[0], wanted[2], wanted.length]);
  });
});
