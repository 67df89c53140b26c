import { createHash } from 'node:crypto';
import type { KvMachine } from '../../src/index.ts';
import { expiryOf, textOf } from '../../src/storage/values/item.ts';

/** Returns the state digest that nodes report: the SHA-256 of all items in order. */
export function digestOf(machine: KvMachine): string {
  const hash = createHash('sha256');
  for (const [key, item] of machine.capture().items.entries()) {
    const header = Buffer.alloc(16);
    header.writeUInt32LE(key.length, 0);
    header.writeUInt32LE(textOf(item).length, 4);
    header.writeBigInt64LE(BigInt(expiryOf(item) ?? -1), 8);
    hash.update(header).update(key, 'latin1').update(textOf(item), 'latin1');
  }
  return hash.digest('hex');
}
