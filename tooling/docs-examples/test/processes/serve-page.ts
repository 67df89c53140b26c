import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { build } from 'rolldown';
import { onTestFinished } from 'vitest';

/**
 * Serves a script of this folder with React's development build, in which StrictMode mounts each component
 * twice. Returns the page's origin.
 */
export async function servePage(script: string): Promise<string> {
  const { output } = await build({
    input: join(import.meta.dirname, script),
    platform: 'browser',
    transform: { define: { 'process.env.NODE_ENV': '"development"' } },
    write: false,
    output: { codeSplitting: false },
  });
  const html = '<!doctype html><main></main><script type="module" src="/page.js"></script>';
  const server = createServer(({ url }, response) => {
    response.setHeader('content-type', url === '/page.js' ? 'text/javascript; charset=utf-8' : 'text/html');
    response.end(url === '/page.js' ? output[0].code : html);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
