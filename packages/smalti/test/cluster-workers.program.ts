/**
 * A node:cluster primary with two workers. It relays options from its parent to a worker, which opens Smalti
 * with them.
 */
import cluster from 'node:cluster';
import { once } from 'node:events';
import type { SmaltiError, SmaltiOptions } from '../src/index.ts';

if (cluster.isPrimary) {
  const workers = [cluster.fork(), cluster.fork()];
  await Promise.all(workers.map((worker) => once(worker, 'message')));
  cluster.on('message', (_, reply) => process.send?.(reply));
  process.on('message', ({ worker, options }: { worker: number; options: SmaltiOptions }) => {
    workers[worker]?.send(options);
  });
  process.on('disconnect', () => {
    for (const worker of workers) worker.process.kill('SIGKILL');
  });
} else {
  const { openSmalti } = await import('../src/index.ts');
  process.on('message', async (options: SmaltiOptions) => {
    try {
      const smalti = await openSmalti(options);
      process.send?.({ acquired: Boolean(await smalti.lock('nightly').tryAcquire()) });
    } catch (error) {
      const { code, message } = error as SmaltiError;
      process.send?.({ code, message });
    }
  });
}
process.send?.('ready');
