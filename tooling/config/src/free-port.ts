import { createServer } from 'node:net';

/**
 * The start of a port range that other packages' tests do not use. It lies outside the ephemeral range, so that the OS does not give a
 * port to an outgoing connection before a test binds it again.
 */
const LOWEST = 22_000;
const HIGHEST = 32_000;

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}

/** Returns a port that is currently free. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = LOWEST + Math.floor(Math.random() * (HIGHEST - LOWEST));
    if (await isFree(port)) return port;
  }
}
