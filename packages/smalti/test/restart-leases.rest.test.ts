import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddresses } from '@smalti/config/free-port';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { openSmalti, type Smalti } from '../src/index.ts';

const home = mkdtempSync(join(tmpdir(), 'smalti-restart-leases-'));
afterAll(() => rmSync(home, { recursive: true, force: true }));
afterEach(() => void vi.restoreAllMocks());

const HOUR_MS = 3_600_000;
const LEASE_MS = 600_000;
const terms = { attempts: 0, leaseMs: LEASE_MS, maxLostLeases: 0 };
const TAKE = { op: 'takejobs', name: 'mail', terms, suspect: false } as const;
const { now } = Date;

type Port = 'http' | 'redis' | 'listen' | null;

/**
 * Opens one directory several times. At each start, the wall clock is an hour later than at the one before.
 */
function directory(): (port: Port) => Promise<Smalti> {
  const data = mkdtempSync(join(home, 'data-'));
  let aheadMs = 0;
  vi.spyOn(Date, 'now').mockImplementation(() => now() + aheadMs);
  return async (port) => {
    aheadMs += HOUR_MS;
    const ports = port === null ? {} : { [port]: (await freeAddresses(1))[0] };
    const timing = { heartbeatMs: 20, electionMinMs: 200 };
    return openSmalti({
      data,
      id: 'a',
      key: 'the key of a test of leases',
      timing,
      logger: { error() {} },
      ...ports,
    });
  };
}

/**
 * Takes the lock and a job without the typed API, so that `close` leaves both leases behind, as a crash does.
 */
async function leaveLeases(smalti: Smalti): Promise<void> {
  const [{ group }, ttl] = [smalti, LEASE_MS];
  await smalti.queue('mail').put('hello');
  await group.execute({ ...TAKE, count: 1 });
  await group.execute({ op: 'acquire', name: 'x', holder: 'h', ttl, permits: 1, note: '', when: 'always' });
  await smalti.close();
}

async function leasesIn(smalti: Smalti): Promise<{ lock: boolean; job: boolean }> {
  const held = await smalti.lock('x').tryAcquire();
  await held?.release();
  // Taking jobs ends the leases that have run out.
  await smalti.group.execute({ ...TAKE, count: 0 });
  const { running } = await smalti.queue('mail').stats();
  await smalti.close();
  return { lock: held === undefined, job: running > 0 };
}

const KEPT = { lock: true, job: true };
const ENDED = { lock: false, job: false };

describe('a single node that restarts with a later clock', () => {
  it.each(['http', 'redis', 'listen'] as const)('keeps its leases if it has a port for %s', async (port) => {
    const open = directory();
    await leaveLeases(await open(port));
    expect(await leasesIn(await open(port))).toEqual(KEPT);
  });

  it('ends its leases if it never had a port', async () => {
    const open = directory();
    await leaveLeases(await open(null));
    await (await open(null)).close();
    expect(await leasesIn(await open(null))).toEqual(ENDED);
  });

  it('keeps the leases of its former clients through several starts without a port', async () => {
    const open = directory();
    await (await open(null)).close();
    await leaveLeases(await open('http'));
    expect(await leasesIn(await open(null))).toEqual(KEPT);
    expect(await leasesIn(await open(null))).toEqual(KEPT);
  });
});
