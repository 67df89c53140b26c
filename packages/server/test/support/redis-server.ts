import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { freePort } from '@smalti/config/free-port';
import { unmet } from '@smalti/config/requirements';

/** A locally installed Redis, running on its own port. */
export interface RedisServer {
  readonly port: number;
  readonly version: string;
  stop(): Promise<void>;
}

/** Starts Redis. Returns null if it is not installed. */
export async function startRedis(flags: readonly string[] = []): Promise<RedisServer | null> {
  if (unmet('redisServer').length > 0) return null;
  const port = await freePort();
  const options = { bind: '127.0.0.1', port, save: '', appendonly: 'no', dir: '/' };
  const words = Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const child = spawn('redis-server', [...words, ...flags], { stdio: ['ignore', 'pipe', 'ignore'] });
  const version = await waitForVersion(child);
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

/** Returns the port of a server that `startRedis` returned. */
export function portOf(server: RedisServer | null): number {
  if (server === null) throw new Error("redis-server is not installed: give this test needs('redisServer')");
  return server.port;
}

/** Resolves with the version once the server accepts connections. */
function waitForVersion(child: ChildProcess): Promise<string> {
  return new Promise<string>((resolve, reject) => {
    let output = '';
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      output += text;
      if (output.includes('Ready to accept connections')) resolve(/version=([\d.]+)/.exec(output)?.[1] ?? '');
    });
    child.once('error', reject);
    child.once('exit', () => reject(new Error(`redis-server did not start: ${output}`)));
  });
}
