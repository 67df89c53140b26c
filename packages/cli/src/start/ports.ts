import { createServer } from 'node:net';
import { SmaltiError } from '@smalti/core';
import { listenOn } from '@smalti/node/internal';
import type { Layout } from '../local-cluster/layout.ts';

const USES = [
  ['resp', 'the Redis protocol'],
  ['http', 'HTTP'],
  ['listen', 'peer connections'],
] as const;

/**
 * Checks that all ports are free.
 * @throws SmaltiError `ADDRESS_IN_USE` or `BAD_OPTION`, naming the port and the flag.
 */
export async function checkPorts(layout: Layout, basePort: number, servesRedis = true): Promise<void> {
  const uses = USES.filter(([use]) => servesRedis || use !== 'resp');
  for (const node of layout.nodes) {
    for (const [use, name] of uses) await checkPort(node[use], `${name} of ${node.id}`, basePort);
  }
}

async function checkPort(address: string, use: string, basePort: number): Promise<void> {
  const server = createServer();
  try {
    await listenOn(server, '', address);
  } catch (error) {
    if (!(error instanceof SmaltiError)) throw error;
    const port = address.slice(address.lastIndexOf(':') + 1);
    const problem = error.code === 'ADDRESS_IN_USE' ? 'is in use' : 'cannot be opened';
    throw new SmaltiError(
      error.code,
      `--base-port ${basePort}: port ${port}, for ${use}, ${problem}; stop the process that uses it, or choose another base port`,
      { cause: error, details: { port: Number(port), flag: '--base-port' } },
    );
  }
  await new Promise<void>((resolve) => server.close(() => resolve()));
}
