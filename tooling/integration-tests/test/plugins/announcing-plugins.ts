/** One plugin of each kind. Each prints `used KIND` when a node does real work with it. */
import type { ContractName } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import type { Plugins } from '@smalti/node';
import { MemoryArchive, MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import { wsTransport } from '@smalti/transport-ws';

/** Makes one method of a plugin announce its calls. */
function announcing<Plugin extends object>(
  kind: keyof Plugins,
  plugin: Plugin,
  method: keyof Plugin,
): Plugin {
  const original = plugin[method] as (...args: unknown[]) => unknown;
  return Object.assign(plugin, {
    [method]: (...args: unknown[]) => {
      console.log(`used ${kind}`);
      return original.apply(plugin, args);
    },
  });
}

const descriptor = <Contract extends ContractName>(contract: Contract) =>
  ({ name: `own-${contract}`, version: '1.0.0', contract, contractVersion: 1 }) as const;

const further = { ...logReplay(), name: 'further', signature: 'example.com/further/1' };
const validator: NonNullable<Plugins['ticketValidator']> = {
  descriptor: descriptor('ticket-validator'),
  validate: async (_ticket, now) => ({ subject: 'ada', expiresAt: now + 60_000, grants: {} }),
};
const discovery = { descriptor: descriptor('discovery'), lookup: async () => [process.env.LISTEN ?? ''] };

export const plugins: Required<Plugins> = {
  logStore: (context) => announcing('logStore', memoryStore(context), 'openGroup'),
  checkpointStore: (context) => announcing('checkpointStore', new MemorySnapshotStore(context), 'manifests'),
  transport: async (context) => announcing('transport', await wsTransport(context), 'attach'),
  sync: [announcing('sync', logReplay(), 'createProvider')],
  strategies: [announcing('strategies', further, 'createProvider')],
  discovery: announcing('discovery', discovery, 'lookup'),
  ticketValidator: announcing('ticketValidator', validator, 'validate'),
  archive: announcing('archive', new MemoryArchive(), 'list'),
};
