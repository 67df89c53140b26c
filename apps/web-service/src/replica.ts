/** One replica of the service. All replicas run this file, and differ only in their environment. */
import { once } from 'node:events';
import { openSmalti } from 'smalti';
import { createApp } from './app.ts';
import { runJobs } from './jobs.ts';

function env(name: string): string {
  const value = process.env[name];
  if (value === undefined) throw new Error(`the environment variable ${name} is not set`);
  return value;
}

const smalti = await openSmalti({
  data: env('DATA'),
  listen: env('LISTEN'),
  peers: env('PEERS').split(','),
  key: env('CLUSTER_KEY'),
});
const server = createApp(smalti, env('SESSION_SECRET')).listen(Number(env('PORT')), env('HOST'));
await once(server, 'listening');
console.log(`serving http://${env('HOST')}:${env('PORT')} as process ${process.pid}`);

async function logRoles(): Promise<void> {
  for await (const role of smalti.group.when.roles()) console.log(`is now ${role}`);
}

const stopped = new Promise<void>((resolve) => process.on('SIGINT', resolve).on('SIGTERM', resolve));
const failed = smalti.failed.then((error) => Promise.reject(error));
await Promise.race([stopped, failed, logRoles(), runJobs(smalti, process.env.REPORT_CRON ?? '* * * * *')]);

// Finish the HTTP requests first, because they need Smalti. Smalti's `close` then waits for the running jobs.
await once(server.close(), 'close');
await smalti.close();
