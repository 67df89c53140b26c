import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { freePort } from '@smalti/config/free-port';

/** A locally installed Redis, running on its own port. */
export interface RedisServer {
  readonly port: number;
  readonly version: string;
  stop(): Promise<void>;
}

/** Starts Redis. Returns null if it is not installed. */
export async function startRedis(): Promise<RedisServer | null> {
  const port = await freePort();
  const options = { bind: '127.0.0.1', port, save: '', appendonly: 'no', dir: '/' };
  const words = Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const child = spawn('redis-server', words, { stdio: ['ignore', 'pipe', 'ignore'] });
  const version = await versionOf(child);
  if (version === null) return null;
  return {
    port,
    version,
    async stop() {
      const gone = once(child, 'exit');
      child.kill();
      await gone;
    },
  };
}

/** Resolves with the version once the server accepts connections. */
async function versionOf(child: ChildProcess): Promise<string | null> {
  const missing = new Promise<null>((resolve) => child.once('error', () => resolve(null)));
  const ready = new Promise<string>((resolve, reject) => {
    let output = '';
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      output += text;
      if (output.includes('Ready to accept connections')) resolve(/version=([\d.]+)/.exec(output)?.[1] ?? '');
    });
    child.once('exit', () => reject(new Error(`redis-server did not start: ${output}`)));
  });
  ready.catch(() => {});
  return await Promise.race([missing, ready]);
}
