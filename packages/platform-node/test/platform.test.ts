import { mkdtempSync, readFile, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { toHex } from '@smalti/core';
import { describe, expect, it, vi } from 'vitest';
import { adaptLogger, nodePlatform } from '../src/index.ts';

const text = (value: string): Uint8Array => new TextEncoder().encode(value);

describe('the clock', () => {
  it('goes forward, and fires no timer early', async () => {
    const { clock } = nodePlatform();
    for (const delay of [0, 1, 2.5, 7, 20]) {
      const began = clock.now();
      await new Promise<void>((resolve) => clock.setTimer(delay, resolve));
      expect(clock.now() - began).toBeGreaterThanOrEqual(delay);
    }
    expect(Math.abs(clock.wallNow() - Date.now())).toBeLessThan(1000);
  });

  it('does not fire a cancelled timer', async () => {
    const { clock } = nodePlatform();
    let fired = false;
    const timer = clock.setTimer(1, () => {
      fired = true;
    });
    timer.cancel();
    timer.cancel();
    await new Promise<void>((resolve) => clock.setTimer(20, resolve));
    expect(fired).toBe(false);
  });
});

describe('the scheduler', () => {
  it('runs the work of a turn at its end, in order, and what that work adds right after it', async () => {
    const { scheduler } = nodePlatform();
    const order: string[] = [];
    await new Promise<void>((resolve) => {
      scheduler.endOfTurn(() => {
        order.push('a');
        scheduler.endOfTurn(() => order.push('c'));
        scheduler.nextTurn(() => {
          order.push('next');
          resolve();
        });
      });
      scheduler.endOfTurn(() => order.push('b'));
      order.push('now');
    });
    expect(order).toEqual(['now', 'a', 'b', 'c', 'next']);
  });

  it.each(['endOfTurn', 'nextTurn'] as const)('lets I/O run while %s continues forever', async (method) => {
    const { scheduler } = nodePlatform();
    const folder = mkdtempSync(join(tmpdir(), 'smalti-turns-'));
    writeFileSync(join(folder, 'file'), 'x');
    let stop = false;
    const work = (): void => {
      if (!stop) scheduler[method](work);
    };
    work();
    await new Promise<void>((resolve) => readFile(join(folder, 'file'), () => resolve()));
    stop = true;
    rmSync(folder, { recursive: true });
  });
});

describe('the hasher', () => {
  it('matches the CRC-32 of zlib for any length', () => {
    const { hasher } = nodePlatform();
    for (let length = 0; length < 100; length++) {
      const bytes = Uint8Array.from({ length }, (_, i) => 31 * i * i + length);
      for (const seed of [0, 1, 0xffff_fffe]) expect(hasher.crc32(bytes, seed)).toBe(crc32(bytes, seed));
    }
  });

  it('returns the known test vectors', () => {
    const { hasher } = nodePlatform();
    expect(hasher.crc32(text('123456789'))).toBe(0xcbf43926);
    expect(hasher.crc32(text('6789'), hasher.crc32(text('12345')))).toBe(0xcbf43926);
    for (const pieces of [[text('abc')], [text('a'), text('bc')], [text('xabcx').subarray(1, 4)]])
      expect(toHex(hasher.sha256(...pieces))).toMatch(/^ba7816bf8f01cfea/);
    expect(toHex(hasher.sha256())).toMatch(/^e3b0c44298fc1c14/);
    expect(
      toHex(hasher.hmacSha256(text('key'), text('The quick brown fox '), text('jumps over the lazy dog'))),
    ).toMatch(/^f7bc83f430538424/);
    expect(hasher.sha256Hex?.(text('abc'))).toBe(toHex(hasher.sha256(text('abc'))));
    expect(hasher.equal(text('a'), text('a'))).toBe(true);
    expect(hasher.equal(text('a'), text('b'))).toBe(false);
    expect(hasher.equal(text('a'), text('ab'))).toBe(false);
  });
});

describe('the random source', () => {
  it('returns numbers in range, and bytes', () => {
    const { random } = nodePlatform();
    for (let i = 0; i < 100; i++) {
      const value = random.next();
      expect(value >= 0 && value < 1).toBe(true);
    }
    expect(random.bytes(16).length).toBe(16);
    expect(toHex(random.bytes(16))).not.toBe(toHex(random.bytes(16)));
  });
});

describe('the logger', () => {
  it('passes fields and messages to a logger such as pino', () => {
    const lines: unknown[] = [];
    const record = (level: string) => (fields: object, message: string) =>
      lines.push([level, fields, message]);
    const pino = {
      debug: record('debug'),
      info: record('info'),
      warn: record('warn'),
      error: record('error'),
      child: (fields: object) => {
        lines.push(['child', fields]);
        return pino;
      },
    };
    const logger = adaptLogger(pino).with({ node: 'n1' });
    const error = new Error('no');
    logger.warn('careful', { error, at: 1 });
    logger.info('hello');
    expect(lines).toEqual([
      ['child', { node: 'n1' }],
      ['warn', { at: 1, err: error }, 'careful'],
      ['info', {}, 'hello'],
    ]);
  });

  it('writes warnings and errors to stderr by default', () => {
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    const logger = nodePlatform().logger.with({ node: 'n1' });
    for (const level of ['debug', 'info', 'warn', 'error'] as const) logger[level]('no bond', { at: 1 });
    const lines = write.mock.calls.map(([line]) => line);
    write.mockRestore();
    expect(lines).toEqual([
      "smalti warning: no bond { node: 'n1', at: 1 }\n",
      "smalti error: no bond { node: 'n1', at: 1 }\n",
    ]);
  });
});

it('a meter receives its measurements, and its errors go no further', () => {
  const fail = vi.fn(() => {
    throw new Error('boom');
  });
  const { meter } = nodePlatform({ meter: { count: fail, gauge: fail, observe: fail } });
  meter.count('a', 1);
  meter.gauge('b', 2);
  meter.observe('c', 3);
  expect(fail.mock.calls).toEqual([
    ['a', 1],
    ['b', 2],
    ['c', 3],
  ]);
  expect(meter.observeMany).toBeUndefined();
});
