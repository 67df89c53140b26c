/** The servers that a section can ask for. Smalti's have one member, so no figure includes replication. */
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { type Server, startRedis, startServerProgram } from '../systems/server.ts';
import { SmaltiMembers } from '../systems/smalti.ts';

export type ServerName = 'keyspace' | 'service' | 'redis' | 'bareHttp';

export interface ServerPlace {
  readonly pids: readonly number[];
  /** The port of the Redis protocol, or that of HTTP if the server has no other. */
  readonly port: number;
  readonly httpPort: number;
}

/**
 * A handler may take a quarter of the election timeout, so a long one keeps a loaded machine from failing a
 * scan. Checkpoints are off, because one operation would pay for the writes of others.
 */
export const MEMBER_SETTINGS = {
  timing: { electionMinMs: 120_000, heartbeatMs: 1_000 },
  checkpoints: { everyBytes: 2 ** 40, everyEntries: 1e9 },
};
/** The options of a call that can take seconds on a loaded machine. */
export const LONG_CALL = { timeoutMs: 120_000 };

/** Returns the path of an entry point of the package `smalti` in a built checkout. */
export function entryPointOf(root: string, name = 'index'): string {
  return join(root, `packages/smalti/dist/${name}.js`);
}

/** Returns the source of a configuration module with the benchmark's service. */
export function serviceModuleOf(root: string): string {
  return `import * as library from ${JSON.stringify(entryPointOf(root))};
    import { defineUsers } from ${JSON.stringify(join(import.meta.dirname, 'user-service.ts'))};
    export default { ...${JSON.stringify(MEMBER_SETTINGS)}, machine: defineUsers(library) };`;
}

const STARTS: Record<ServerName, (root: string) => Promise<Server & { readonly httpPort?: number }>> = {
  keyspace: (root) => SmaltiMembers.start({ root, nodes: 1, config: MEMBER_SETTINGS }),
  service: (root) => SmaltiMembers.start({ root, nodes: 1, serviceModule: serviceModuleOf(root) }),
  // A rewrite of the file would charge one operation for the writes of others.
  redis: () => startRedis('--auto-aof-rewrite-percentage', '0'),
  bareHttp: () => startServerProgram(join(import.meta.dirname, 'bare-http.ts')),
};

export async function startServer(
  name: ServerName,
  root: string,
  stack: AsyncDisposableStack,
): Promise<ServerPlace> {
  const server = stack.adopt(await STARTS[name](root), (each) => each.close());
  const { port } = server.endpoint;
  return { pids: server.pids, port, httpPort: server.httpPort ?? port };
}

/** Connects ioredis, which sends the commands of one turn together. */
export function connectRedis({ port }: ServerPlace): Redis {
  return new Redis({ host: '127.0.0.1', port, enableAutoPipelining: true });
}
