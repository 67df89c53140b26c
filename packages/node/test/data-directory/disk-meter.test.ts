import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DiskMeter } from '../../src/data-directory/disk-meter.ts';

it('measures a directory and its file system periodically, until it is closed', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'smalti-disk-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  mkdirSync(join(directory, 'wal'));
  writeFileSync(join(directory, 'a'), '123');
  writeFileSync(join(directory, 'wal', 'b'), '4567');
  const setTimer = vi.fn(() => ({ cancel() {} }));
  const meter = new DiskMeter(directory, { setTimer });
  await meter.start();
  expect(meter.use?.used).toBe(7);
  expect(meter.use?.total).toBeGreaterThan(meter.use?.free ?? Number.NaN);

  rmSync(directory, { recursive: true });
  const measuring = meter.start();
  meter.close();
  await measuring;
  expect([meter.use, setTimer.mock.calls.length]).toEqual([null, 1]);
});
