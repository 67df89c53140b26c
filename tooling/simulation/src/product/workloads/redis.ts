import type { Reply } from '@smalti/config/resp-client';
import { SmaltiError } from '@smalti/core';
import type { App } from '../app.ts';
import { History } from '../history.ts';
import type { Workload } from '../plan.ts';
import { RedisClient, throwIfErrorReply } from '../redis.ts';

const INCREMENT_SCRIPT =
  "local n = (tonumber(redis.call('GET', KEYS[1])) or 0) + 1 redis.call('SET', KEYS[1], n) return n";

/**
 * Reads and writes strings through the Redis server: plain commands, scripts, and transactions with `WATCH`.
 */
export const workload: Workload = {
  situations: ['call string incr', 'call string cas'],
  create(cluster) {
    const history = new History(cluster, 'string');
    let lastValue = 0;
    const get = (app: App, redis: RedisClient, key: string) =>
      history.record(app, { op: 'get', key }, async () =>
        throwIfErrorReply<string | null>((await redis.send(['GET', key]))[0]),
      );
    const step = async (app: App, redis: RedisClient): Promise<unknown> => {
      const key = history.key(app);
      lastValue += 1_000;
      const value = `${lastValue}`;
      const last = async <T extends Reply>(...commands: (string | number)[][]) =>
        throwIfErrorReply<T>((await redis.send(...commands)).at(-1));
      const kind = app.random.pick(['get', 'set', 'incr', 'script', 'watch']);
      if (kind === 'get') return get(app, redis, key);
      if (kind === 'set')
        return history.record(app, { op: 'set', key, value }, () => last<string>(['SET', key, value]));
      if (kind !== 'watch') {
        const command = kind === 'incr' ? ['INCR', key] : ['EVAL', INCREMENT_SCRIPT, 1, key];
        return history.record(app, { op: 'incr', key, by: 1 }, () => last<number>(command));
      }
      await last(['UNWATCH'], ['WATCH', key]);
      const { connection } = redis;
      const expected = await get(app, redis, key);
      if (connection === null || redis.connection !== connection) return null;
      return history.record(app, { op: 'cas', key, expected, value }, async () => {
        if ((await last(['MULTI'], ['SET', key, value], ['EXEC'])) !== null) return true;
        // `WATCH` also aborts the transaction after a write of the same value, so an abort says nothing about
        // the value.
        throw new SmaltiError('TIMEOUT', 'the transaction was aborted', { outcome: 'not-applied' });
      });
    };
    return {
      run(app) {
        const redis = new RedisClient(cluster, app);
        return app.loop(500, () => step(app, redis));
      },
      async check(app) {
        const redis = new RedisClient(cluster, app);
        for (const key of history.keys) await get(app, redis, key);
        history.check();
      },
    };
  },
};
