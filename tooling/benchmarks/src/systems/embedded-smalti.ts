/** `node embedded-smalti.ts GROUPS PLACE` runs one of three embedded nodes, from the given checkout. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { lastValueMachine } from '../register.ts';
import type { EmbeddedOptions } from './embedded.ts';
import { serveLoads } from './embedded-load.ts';

const { index, ports, directory, root } = JSON.parse(process.argv[3] ?? '{}') as EmbeddedOptions;
const groupCount = Number(process.argv[2]);
const entryPointOf = (name: string): string => join(root, 'packages', name, 'dist/index.js');
const { silentLogger, toNetworkId, toPeerId } = (await import(
  entryPointOf('core')
)) as typeof import('@smalti/core');
const { logReplay } = (await import(entryPointOf('log-replay'))) as typeof import('@smalti/log-replay');
const { nodePlatform, openDisk } = (await import(
  entryPointOf('platform-node')
)) as typeof import('@smalti/platform-node');
const { createNode } = (await import(entryPointOf('raft'))) as typeof import('@smalti/raft');
const { openWal } = (await import(entryPointOf('storage-wal'))) as typeof import('@smalti/storage-wal');
const { wsTransport } = (await import(entryPointOf('transport-ws'))) as typeof import('@smalti/transport-ws');

const id = toPeerId(`n${index + 1}`);
const platform = nodePlatform({ logger: silentLogger });
mkdirSync(directory, { recursive: true });
const transport = await wsTransport({ ...platform, listen: `127.0.0.1:${ports[index]}` });
const store = await openWal({ ...platform, disk: await openDisk(directory), node: id });
const node = createNode({ network: toNetworkId('bench'), platform, store, transport });
const groups = await Promise.all(
  Array.from({ length: groupCount }, (_, number) =>
    node.join({
      // Each group is identified by its own key.
      keys: [new Uint8Array(32).fill(number + 1)],
      machine: lastValueMachine(),
      sync: [logReplay()],
      peers: Object.fromEntries(ports.map((port, i) => [`n${i + 1}`, `127.0.0.1:${port}`])),
      bootstrap: index === 0,
    }),
  ),
);
for (const group of groups) await group.when.online();
serveLoads(groups[0]?.status().role === 'leader', (command, lane) =>
  (groups[lane % groupCount] as (typeof groups)[number]).execute(command),
);
