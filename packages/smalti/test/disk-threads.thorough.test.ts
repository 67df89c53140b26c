import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { freeAddress } from '@smalti/config/free-port';
import { withFullPool } from '@smalti/config/full-pool';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { openSmalti, type Smalti } from '../src/index.ts';

let folder: string;
let members: Smalti[];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-disk-threads-'));
  members = [];
});
afterEach(async () => {
  vi.restoreAllMocks();
  await Promise.all(members.map((member) => member.close()));
  rmSync(folder, { recursive: true });
});

async function openAlone(logged: string[] = []): Promise<Smalti> {
  const member = await openSmalti({
    data: join(folder, 'data'),
    logger: { error: (text: string) => void logged.push(text) },
  });
  members.push(member);
  return member;
}

describe('while no job of the thread pool can start', { ...needs('linux'), timeout: 120_000 }, () => {
  it('a member writes across segments of its log, and takes checkpoints', async () => {
    const member = await openAlone();
    await withFullPool(async () => {
      for (let i = 1; i <= 80; i++) {
        await member.map('rows').set(`row-${i % 4}`, String(i).repeat(250_000));
        if (i % 20 === 0) await member.group.checkpoints.take();
      }
      expect(await member.map('rows').get('row-0')).toBe('80'.repeat(250_000));
    });
  });

  it('a member notices that its directory was moved', async () => {
    const logged: string[] = [];
    const member = await openAlone(logged);
    await member.group.checkpoints.take();
    await withFullPool(async () => {
      renameSync(join(folder, 'data'), join(folder, 'moved'));
      await until('the loss is logged', () => logged.length > 0);
      renameSync(join(folder, 'moved'), join(folder, 'data'));
      expect(logged[0]).toContain('has lost files');
      await member.cell('name').set('Ada');
    });
  });

  it('a group replaces its leader', async () => {
    const peers = [await freeAddress(), await freeAddress(), await freeAddress()];
    const key = 'the key of a test of a full pool';
    members = await Promise.all(
      peers.map((listen, i) => openSmalti({ data: join(folder, `n${i}`), listen, peers, key })),
    );
    const leaderOf = (some: Smalti[]) =>
      until('a leader', () => some.find(({ group }) => group.status().role === 'leader'));
    const old = await leaderOf(members);
    await until(
      'three voters',
      () => old.group.status().members.filter(({ role }) => role === 'voter').length === 3,
    );
    await withFullPool(async () => {
      void old.close();
      const next = await leaderOf(members.filter((member) => member !== old));
      await next.cell('name').set('Ada');
      expect(await next.cell('name').get()).toBe('Ada');
    });
  });
});

it("a member stops as for a failed disk if its log's thread dies, and can be opened again", async () => {
  const member = await openAlone();
  const ref = vi.spyOn(Worker.prototype, 'ref');
  await member.cell('name').set('Ada');
  await (ref.mock.contexts.at(-1) as Worker).terminate();
  await expect(member.cell('name').set('Bob')).rejects.toThrow();
  expect(await member.failed).toMatchObject({
    code: 'STORAGE_FAILED',
    message: expect.stringContaining('the disk thread has exited'),
  });
  await member.close();
  expect(await (await openAlone()).cell('name').get()).toBe('Ada');
});
