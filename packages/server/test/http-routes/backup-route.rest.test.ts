import { type IncomingMessage, request } from 'node:http';
import { verifyBackup } from '@smalti/backup';
import { THOROUGH } from '@smalti/config/thorough';
import { until } from '@smalti/config/until';
import { SmaltiError, silentLogger } from '@smalti/core';
import { filledMachine, OLD_CLUSTER, TestCheckpoints } from '@smalti/fixtures/checkpoints';
import { nodeHasher } from '@smalti/platform-node';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

const token = 'the-token-of-the-operator';
let checkpoints: TestCheckpoints;
let service: ReturnType<typeof fakeService>;
let server: HttpServer;
let base: string;
let logged: string[];

beforeEach(async () => {
  checkpoints = new TestCheckpoints();
  service = fakeService(new FakeGroup());
  service.checkpoints = checkpoints;
  logged = [];
  const logger = { ...silentLogger, error: (text: string) => void logged.push(text) };
  server = new HttpServer(service, logger, { adminToken: token });
  base = `http://127.0.0.1:${await server.listen('127.0.0.1:0')}`;
});

afterEach(async () => {
  await server.close(10);
});

function ask(query = '', bearer: string | null = token): Promise<Response> {
  const headers = bearer === null ? {} : { authorization: `Bearer ${bearer}` };
  return fetch(`${base}/admin/backup${query}`, { headers });
}

async function verified(response: Response) {
  const bytes = new Uint8Array(await response.arrayBuffer());
  const read = (offset: number, length: number) => Promise.resolve(bytes.slice(offset, offset + length));
  return await verifyBackup({ name: 'answer', length: bytes.length, read }, { hasher: nodeHasher });
}

/** Opens a response that is not read until the test resumes it. */
function openWithoutReading(): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const headers = { authorization: `Bearer ${token}` };
    const call = request(`${base}/admin/backup`, { headers, agent: false }, resolve);
    call.on('error', reject);
    call.end();
  });
}

describe('GET /admin/backup', () => {
  it('returns the newest agreed checkpoint', async () => {
    await checkpoints.keep(filledMachine(3), 10);
    await checkpoints.keep(filledMachine(500), 20);
    await checkpoints.keep(filledMachine(600), 30, false);
    const response = await ask();
    expect(response.status).toBe(200);
    expect(response.headers.get('content-type')).toBe('application/vnd.smalti.backup');
    expect([response.headers.get('smalti-index'), response.headers.get('smalti-term')]).toEqual(['20', '3']);
    const { root, manifest } = await verified(response);
    expect(root.cluster).toBe(OLD_CLUSTER);
    expect(root.sections.find(({ name }) => name === 'machine')?.items).toBeGreaterThanOrEqual(500);
    expect(response.headers.get('smalti-bytes')).toBe(String(manifest.bytes));
    expect(checkpoints.leases).toEqual([]);
  });

  it('takes a checkpoint first, unless fresh is false', async () => {
    await checkpoints.keep(filledMachine(3), 10);
    let index = 10;
    checkpoints.taking = async () => void (await checkpoints.keep(filledMachine(4), ++index));
    for (const [query, taken, stale] of [
      ['?fresh=false', 10, 'true'],
      ['', 11, null],
      ['?fresh=true&timeout=3600000', 12, null],
    ] as const) {
      const response = await ask(query);
      expect(response.headers.get('smalti-stale')).toBe(stale);
      expect((await verified(response)).manifest.anchor.index).toBe(taken);
    }
  });

  it('fails if no checkpoint can be taken, and sends an older one with its age only if fresh is false', async () => {
    checkpoints.taking = () => Promise.reject(new SmaltiError('TIMEOUT', 'no majority'));
    expect((await ask()).status).toBe(504);
    await checkpoints.keep(filledMachine(3), 10);
    expect((await ask()).status).toBe(504);
    const earliest = Date.now();
    const response = await ask('?fresh=false');
    const { root } = await verified(response);
    expect(response.headers.get('smalti-stale')).toBe('true');
    const sentAt = root.time + Number(response.headers.get('smalti-age-ms'));
    expect([sentAt >= earliest, sentAt <= Date.now()]).toEqual([true, true]);
    const late = await ask('?fresh=true&timeout=5');
    expect([late.status, await late.json()]).toMatchObject([504, { code: 'TIMEOUT' }]);
  });

  it('explains what to do if there is no checkpoint', async () => {
    await checkpoints.keep(filledMachine(3), 10, false);
    for (const kept of [checkpoints, null]) {
      service.checkpoints = kept;
      const response = await ask();
      expect(response.status).toBe(404);
      expect(await response.json()).toMatchObject({
        code: 'NO_CHECKPOINT',
        message: expect.stringMatching(/try another/),
      });
    }
    service.group = null;
    expect((await ask()).status).toBe(503);
  });

  it('requires the token', async () => {
    await checkpoints.keep(filledMachine(3), 10);
    for (const wrong of [null, `${token}x`]) expect((await ask('', wrong)).status).toBe(401);
    expect((await ask('?fresh=maybe')).status).toBe(400);
  });

  it('does not start a backup for HEAD', async () => {
    await checkpoints.keep(filledMachine(3), 10);
    let taken = 0;
    checkpoints.taking = async () => void taken++;
    const headers = { authorization: `Bearer ${token}` };
    for (const query of ['', '?fresh=true']) {
      const response = await fetch(`${base}/admin/backup${query}`, { method: 'HEAD', headers });
      expect([response.status, response.headers.get('allow')]).toEqual([405, 'GET']);
    }
    expect([checkpoints.leases.length, checkpoints.gets, taken]).toEqual([0, 0, 0]);
    expect((await fetch(`${base}/admin/backup`, { method: 'HEAD' })).status).toBe(401);
  });

  it('reads no faster than its client, and releases the chunks when the client disconnects', async () => {
    // The backup is larger than the socket buffers.
    const { bytes } = await checkpoints.keep(filledMachine(150_000), 10);
    expect(bytes).toBeGreaterThan(12 * 1024 * 1024);
    const all = checkpoints.inner.data.parts.size;
    const idle = await openWithoutReading();
    await until('a chunk is read', () => checkpoints.gets > 0);
    let seen = -1;
    await until('reading stops', () => {
      const still = checkpoints.gets === seen;
      seen = checkpoints.gets;
      return still;
    });
    expect(checkpoints.gets).toBeLessThan(all);
    expect(checkpoints.leases).toHaveLength(1);
    idle.destroy();
    await until('the lease is released', () => checkpoints.leases.length === 0);
    expect(checkpoints.gets).toBeLessThan(all);
  });

  it('aborts the response if a chunk is lost, so that it is not mistaken for a complete backup', async () => {
    await checkpoints.keep(filledMachine(5_000), 10);
    const { parts } = checkpoints.inner.data;
    parts.delete([...parts.keys()].at(-100) as never);
    const response = await ask();
    await expect(response.arrayBuffer()).rejects.toThrow();
    await until('the lease is released', () => checkpoints.leases.length === 0);
    expect(logged).toEqual(['a backup was interrupted']);
  });

  it.runIf(THOROUGH)('serves two readers at a time', async () => {
    await checkpoints.keep(filledMachine(150_000), 10);
    const idle = [await openWithoutReading(), await openWithoutReading()];
    const third = await ask();
    expect([third.status, await third.json()]).toMatchObject([
      503,
      { code: 'OVERLOADED', retryAfterMs: 1_000 },
    ]);
    for (const each of idle) each.destroy();
    await until('the lease is released', () => checkpoints.leases.length === 0);
    expect((await verified(await ask())).manifest.anchor.index).toBe(10);
  });
});
