import { describe, it } from 'node:test';
import { registerCases, type TransportFactory, transportSuite } from '@smalti/compliance';
import type { Transport } from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import { tcpTransport } from '../src/index.ts';

const ports = nodePlatform();

const factory: TransportFactory = {
  // Add 'kill' and 'break' once the harness can stop nodes and connections abruptly.
  abilities: [],
  async create() {
    const transports: Transport[] = [];
    const cannot = (): never => {
      throw new Error('this harness has neither kill nor break');
    };
    return {
      ...ports,
      async start(_name, limits = {}) {
        const transport = await tcpTransport({ ...ports, limits, listen: '127.0.0.1:0' });
        transports.push(transport);
        return transport;
      },
      addressOf: () => null,
      kill: cannot,
      breakLinks: cannot,
      drive: (work) => work,
      async dispose() {
        await Promise.all(transports.map((transport) => transport.close()));
      },
    };
  },
};

registerCases({ describe, it }, 'the transport', transportSuite(factory));
