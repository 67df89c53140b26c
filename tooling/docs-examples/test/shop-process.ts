// Sells the products in turn until it is killed, and prints the number of sales after each.
import { writeSync } from 'node:fs';
import { silentLogger } from '@smalti/core';
import { openSmalti } from 'smalti';
import { shop } from '../src/sqlite/shop.ts';

const data = String(process.argv[2]);
const member = await openSmalti({
  data,
  machine: shop,
  paging: { overlayBytes: 4_096 },
  logger: silentLogger,
});
const [total] = await member.query({ sql: 'SELECT sum(100 - stock) AS sold FROM products' });
for (let sold = Number(total?.sold); ;) {
  await member.execute({ type: 'sell', id: sold % 500, count: 1 });
  writeSync(1, `${++sold}\n`);
}
