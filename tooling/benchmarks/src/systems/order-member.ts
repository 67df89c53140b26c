/**
 * `node order-member.ts MACHINE PACKAGE PLACE` runs one of three members that store orders, from the `smalti`
 * package in that folder.
 */
import { join } from 'node:path';
import { until } from '@smalti/config/until';
import type { EmbeddedOptions } from './embedded.ts';
import { serveLoads } from './embedded-load.ts';
import { ORDER_MACHINES, type Order } from './order-machines.ts';

/** Ids repeat, so that a faster machine does not get a larger state. */
const STORED_ORDERS = 10_000;
const START_TIMEOUT_MS = 60_000;

let orderCount = 0;

function nextOrder(): Order {
  const number = orderCount++;
  return {
    id: `order-${number % STORED_ORDERS}`,
    customer: `customer-${number % 997}`,
    product: `product-${number % 101}`,
    quantity: 1 + (number % 7),
    price: 19.99,
    isGift: number % 3 === 0,
  };
}

const [machine, folder = '', placement = '{}'] = process.argv.slice(2);
const { index, ports, directory } = JSON.parse(placement) as EmbeddedOptions;
const addresses = ports.map((port) => `127.0.0.1:${port}`);
const { group, place } = await ORDER_MACHINES[machine as keyof typeof ORDER_MACHINES](
  await import(join(folder, 'dist/index.js')),
  {
    data: directory,
    listen: addresses[index] as string,
    peers: addresses.toSpliced(index, 1),
    key: 'k'.repeat(64),
  },
);
await until(
  'all members are connected',
  () => group.status().bonds.length === ports.length - 1,
  START_TIMEOUT_MS,
);
// A leader exists once a command has committed.
await place(nextOrder());
serveLoads(group.status().role === 'leader', () => place(nextOrder()));
