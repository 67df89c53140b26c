import { describe, expect, it } from 'vitest';
import { touchesOf } from '../../src/machine/demands.ts';
import { PortableBuffer } from '../../src/storage/values/portable-buffer.ts';

describe('the names that an operation touches', () => {
  it('include the conditions and steps of a transaction', () => {
    const conditions = [
      { key: 'a', held: null },
      { key: 'lcron', member: '', token: 1 },
      { key: 'qmails', member: '', token: 1 },
      { key: 'w', member: 'b', token: 1 },
    ];
    expect(touchesOf({ op: 'transaction', conditions, steps: [{ op: 'del', keys: ['c'] }] })).toEqual([
      ['read', 'a'],
      ['lock', 'cron'],
      ['work', 'mails'],
      ['read', 'b'],
      ['write', 'c'],
    ]);
    const raw = [{ key: 't', member: '', token: 1 }];
    expect(touchesOf({ op: 'transaction', conditions: raw, steps: [] })).toBe('all');
    expect(touchesOf({ op: 'transaction', conditions: [], steps: [{ op: 'flushall' }] })).toBe('all');
  });
});

describe('the entry point for clients', () => {
  it('reads and writes the same bytes without Buffer', () => {
    const value = Array.from({ length: 20_000 }, (_, i) => String.fromCharCode(i % 256)).join('');
    const native = Buffer.alloc(value.length + 17);
    const portable = new PortableBuffer(new ArrayBuffer(native.length));
    for (const each of [native, portable]) {
      each.write(value, each.writeDoubleLE(-1.5, each.writeBigInt64LE(-2n, 1)), 'latin1');
    }
    expect(native.equals(portable)).toBe(true);
    expect([portable.readBigInt64LE(1), portable.readDoubleLE(9)]).toEqual([-2n, -1.5]);
    expect(portable.latin1Slice(17, portable.length)).toBe(value);
  });
});
