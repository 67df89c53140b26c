import { registerCases, type TransportFactory, transportSuite } from '@smalti/compliance';
import { silentLogger, type Transport } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { describe, it } from 'vitest';
import { localTransport } from '../src/local-transport.ts';

const unsupported = (): never => {
  throw new Error('this ability is not declared');
};

const factory: TransportFactory = {
  abilities: [],
  async create() {
    const sim = new Simulation();
    const { ports } = sim.node('host');
    const transports: Transport[] = [];
    return {
      ...ports,
      async start(name, limits = {}) {
        const transport = localTransport({ ...ports, logger: silentLogger, limits, listen: name });
        transports.push(transport);
        return transport;
      },
      async startAdvertising(name, advertise) {
        const transport = localTransport({ ...ports, logger: silentLogger, listen: name, advertise });
        transports.push(transport);
        return transport;
      },
      addressOf: (name) => name,
      kill: unsupported,
      breakLinks: unsupported,
      drive: (work) => sim.complete(work),
      async dispose() {
        for (const transport of transports) await transport.close();
      },
    };
  },
};

registerCases({ describe, it }, 'the local transport', transportSuite(factory));
