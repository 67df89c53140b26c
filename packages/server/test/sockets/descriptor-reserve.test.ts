import { execSync } from 'node:child_process';
import type { Socket } from 'node:net';
import { type Logger, silentLogger } from '@smalti/core';
import { describe, expect, it, vi } from 'vitest';
import { type ClientKind, DescriptorReserve } from '../../src/sockets/descriptor-reserve.ts';

const socket = (fd: number) => ({ _handle: { fd } }) as unknown as Socket;

/** Returns the lowest file descriptor at which a client of this kind is refused. */
function firstRefused(reserve: DescriptorReserve, kind: ClientKind, limit: number): number {
  return Array.from({ length: limit }, (_, fd) => fd).findIndex((fd) =>
    reserve.isTouchedBy(socket(fd), kind),
  );
}

describe('the file descriptor reserve', () => {
  it.each([
    [100, 75, 82, 88, 94],
    [1_024, 896, 928, 960, 992],
  ])('of %i limits clients: Redis from %i on, refused clients from %i, HTTP from %i', (limit, ...first) => {
    const reserve = new DescriptorReserve(silentLogger, limit);
    const kinds = ['redis', 'refused redis', 'http', 'refused http'] as const;
    expect(kinds.map((kind) => firstRefused(reserve, kind, limit))).toEqual(first);
  });

  it('does not apply if the system has no limit or no descriptors', () => {
    expect(new DescriptorReserve(silentLogger, Infinity).isTouchedBy(socket(1e6), 'redis')).toBe(false);
    expect(new DescriptorReserve(silentLogger, 100).isTouchedBy({} as Socket, 'redis')).toBe(false);
  });

  it.runIf(process.platform === 'linux')('reads the limit without a diagnostic report', () => {
    using getReport = vi.spyOn(process.report, 'getReport');
    const limit = Number(execSync('ulimit -n', { encoding: 'utf8' }));
    const reserve = new DescriptorReserve(silentLogger);
    expect([limit / 2, limit - 1].map((fd) => reserve.isTouchedBy(socket(fd), 'redis'))).toEqual([
      false,
      true,
    ]);
    expect(getReport).not.toHaveBeenCalled();
  });

  it('is logged periodically, and not for each client', () => {
    const output: unknown[] = [];
    const logger: Logger = { ...silentLogger, warn: (message) => output.push(message) };
    let now = 0;
    const reserve = new DescriptorReserve(logger, 100, () => now);
    for (; now < 90_000; now += 1_000) reserve.isTouchedBy(socket(90), 'redis');
    expect(output).toEqual([expect.stringContaining('ulimit -n'), expect.stringContaining('ulimit -n')]);
  });
});
