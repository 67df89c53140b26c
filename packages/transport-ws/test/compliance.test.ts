import { registerCases, type TransportFactory, transportSuite } from '@smalti/compliance';
import type { BondLimits, Transport } from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import { describe, it } from 'vitest';
import { wsTransport } from '../src/index.ts';
import { type Breakable, breakable } from './breakable.ts';

const ports = nodePlatform();

const factory: TransportFactory = {
  abilities: ['kill', 'break'],
  async create() {
    const nodes = new Map<string, { transport: Transport; proxy: Breakable }>();
    return {
      ...ports,
      async start(name: string, limits: Partial<BondLimits> = {}) {
        let port = 0;
        const proxy = await breakable(() => port);
        const advertise = proxy.address;
        const common = { ...ports, limits };
        // The port is free again at once, and no other test takes it meanwhile, because the tests of a file run in sequence.
        const probe = await wsTransport({ ...common, listen: '127.0.0.1:0' });
        port = Number(probe.address.split(':')[1]);
        await probe.close();
        const transport = await wsTransport({ ...common, listen: `127.0.0.1:${port}`, advertise });
        nodes.set(name, { transport, proxy });
        return transport;
      },
      addressOf: () => null,
      async kill(name) {
        const node = nodes.get(name);
        nodes.delete(name);
        // Break the node's connections first, so that peers receive no goodbye message.
        await node?.proxy.close();
        await node?.transport.close();
      },
      breakLinks() {
        for (const { proxy } of nodes.values()) proxy.breakAll();
      },
      drive: (work) => work,
      async dispose() {
        await Promise.all([...nodes.values()].map(({ transport }) => transport.close()));
        await Promise.all([...nodes.values()].map(({ proxy }) => proxy.close()));
      },
    };
  },
};

registerCases({ describe, it }, 'WebSocket transport', transportSuite(factory));
