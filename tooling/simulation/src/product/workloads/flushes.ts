import type { Workload } from '../plan.ts';
import { RedisClient } from '../redis.ts';

const DATABASES = [0, 1, 2];
const KEYS = ['a', 'b'];

/**
 * Mixes `WATCH` with commands that affect whole databases. Their results depend on state that is easy to
 * leave out of a checkpoint.
 */
export const workload: Workload = {
  situations: ['call flush'],
  excludes: ['registers', 'redis', 'transactions', 'watches', 'imports', 'jobs', 'slow-commands'],
  create: (cluster) => ({
    run(app) {
      const { random } = app;
      const redis = new RedisClient(cluster, app);
      return app.loop(1_500, async () => {
        const key = random.pick(KEYS);
        const pipelines = [
          [['SELECT', random.pick(DATABASES)]],
          [['WATCH', key]],
          [['MULTI'], ['INCR', key], ['EXEC']],
          [['DEL', key]],
          [['MOVE', key, random.pick(DATABASES)]],
          [['SWAPDB', random.pick(DATABASES), random.pick(DATABASES)]],
          [[random.pick(['FLUSHDB', 'FLUSHALL'])]],
        ];
        const pipeline = random.pick(pipelines);
        await redis.send(...pipeline);
        if (pipeline === pipelines.at(-1)) cluster.world.count('call flush');
      });
    },
    // The comparison of the checkpoints' roots, which ends every run, is the check of this workload.
    async check() {},
  }),
};
