import type { Reply } from '@smalti/config/resp-client';
import type { App } from '../app.ts';
import { type Cluster, SMALL_COMMAND_BYTES } from '../cluster.ts';
import { History } from '../history.ts';
import type { Workload } from '../plan.ts';
import { RedisClient, throwIfErrorReply } from '../redis.ts';

const KINDS = ['slow script', 'large script', 'large transaction'] as const;
type Kind = (typeof KINDS)[number];

/** Each of these keys fits into a log entry, but a command that writes both does not. */
const HALF_KEYS = ['left half', 'right half'] as const;
const TAG_BYTES = 8;
const TAGS_PER_HALF = Math.ceil((0.6 * SMALL_COMMAND_BYTES) / TAG_BYTES);

/** A write between the read and the write of this script would be lost. */
const INCREMENT_SCRIPT =
  "local n = (tonumber(redis.call('GET', KEYS[1])) or 0) + 1 redis.call('SET', KEYS[1], n) return n";
const FILL_SCRIPT = `for i = 2, 3 do redis.call('SET', KEYS[i], ARGV[1]:rep(${TAGS_PER_HALF})) end`;

/** Returns commands that increment `key`. The large ones also fill both halves with the tag. */
function buildCommands({ random }: App, kind: Kind, key: string, tag: string): (string | number)[][] {
  if (kind === 'slow script')
    return [['EVAL', `-- takes ${random.pick([100, 400])} ms\n${INCREMENT_SCRIPT}`, 1, key]];
  if (kind === 'large script')
    return [['EVAL', `${FILL_SCRIPT} ${INCREMENT_SCRIPT}`, 3, key, ...HALF_KEYS, tag]];
  const sets = HALF_KEYS.map((half) => ['SET', half, tag.repeat(TAGS_PER_HALF)]);
  return [['MULTI'], ...sets, ['INCR', key], ['EXEC']];
}

/** Cuts the leader off while it runs a slow command, or sends its entries. */
async function cutOffLeader(
  cluster: Cluster,
  send: (app: App, kind: Kind) => Promise<unknown>,
): Promise<void> {
  const { world, shape, calm } = cluster;
  const { random, sim } = world;
  for (const kind of KINDS) {
    await calm.recover();
    await calm.suspend(async () => {
      const app = cluster.pickApp();
      const sent = app.attempt(send(app, kind));
      await world.sleep(random.between(0, kind === 'slow script' ? 400 : 6 * shape.maxDelayMs));
      const id = cluster.leader?.id ?? '';
      world.note('network', `separates ${id} from the rest during a ${kind}`);
      sim.network.partition([[id]]);
      await cluster.hold(2_000, 5_000);
      sim.network.heal();
      await sent;
    });
  }
}

/**
 * Increments counters with plain commands, and with commands that the leader runs in time slices and splits
 * over several entries.
 */
export const workload: Workload = {
  situations: KINDS.map((kind) => `call ${kind}`),
  isDemandedBy: ({ hasSlowCommands }) => hasSlowCommands === true,
  faults: { 'interrupted-split': { suits: ({ durable }) => durable !== 1 } },
  create(cluster) {
    const { world } = cluster;
    const history = new History(cluster, 'split');
    let tagCount = 0;
    const increment = (app: App, redis: RedisClient, kind: Kind | 'plain') => {
      const [key, tag] = [history.key(app), `${++tagCount}`.padStart(TAG_BYTES)];
      return history.record(app, { op: 'incr', key, by: 1 }, async () => {
        const commands = kind === 'plain' ? [['INCR', key]] : buildCommands(app, kind, key, tag);
        const reply = throwIfErrorReply<Reply>((await redis.send(...commands)).at(-1));
        if (kind !== 'plain') world.count(`call ${kind}`);
        return throwIfErrorReply<number>(Array.isArray(reply) ? reply.at(-1) : reply);
      });
    };
    const get = (app: App, redis: RedisClient, key: string) =>
      history.record(app, { op: 'get', key }, async () =>
        throwIfErrorReply<string | null>((await redis.send(['GET', key]))[0]),
      );
    const checkHalves = async (redis: RedisClient): Promise<void> => {
      const [left, right] = throwIfErrorReply<(string | null)[]>(
        (await redis.send(['MGET', ...HALF_KEYS]))[0],
      );
      const whole = left?.slice(0, TAG_BYTES).repeat(TAGS_PER_HALF) ?? null;
      if (left === whole && right === whole) return;
      const tags = new Set(`${left}${right}`.trim().split(/ +/));
      world.fail('serializable', `the halves have parts of the commands ${[...tags]}`);
    };
    return {
      faults: {
        'interrupted-split': () =>
          cutOffLeader(cluster, (app, kind) => increment(app, new RedisClient(cluster, app), kind)),
      },
      async run(app) {
        const redis = new RedisClient(cluster, app);
        return app.loop(
          () => cluster.scalePause(2_000),
          () => {
            const kind = app.random.pick([...KINDS, 'plain', 'plain', 'plain', 'get', 'halves'] as const);
            if (kind === 'halves') return checkHalves(redis);
            return kind === 'get' ? get(app, redis, history.key(app)) : increment(app, redis, kind);
          },
        );
      },
      async check(app) {
        const redis = new RedisClient(cluster, app);
        await checkHalves(redis);
        for (const key of history.keys) await get(app, redis, key);
        history.check();
      },
    };
  },
};
