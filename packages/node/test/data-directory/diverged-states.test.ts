import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { verifyBackup } from '@smalti/backup';
import { cursor, type Manifest, silentLogger, toClusterId, toGroupId } from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { nodePlatform } from '@smalti/platform-node';
import { CheckpointCutter, itemSource } from '@smalti/raft/internal';
import { MemorySnapshotStore } from '@smalti/storage-memory';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { DivergedStates } from '../../src/data-directory/diverged-states.ts';
import { markRemoved, renewIfRemoved } from '../../src/data-directory/removed-marker.ts';

const platform = nodePlatform();
const { hasher } = platform;
const { signal } = new AbortController();
let data: string;
let folder: string;
let store: MemorySnapshotStore;
let errors: string[];
let timers: (() => void)[];

beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'smalti-diverged-'));
  folder = join(data, 'diverged');
  store = new MemorySnapshotStore(platform);
  [errors, timers] = [[], []];
});
afterEach(() => rmSync(data, { recursive: true }));

function open(directory = data): Promise<DivergedStates> {
  const setTimer = (_: number, fire: () => void) => {
    timers.push(fire);
    return { cancel() {} };
  };
  const logger = { ...silentLogger, error: (text: string) => void errors.push(text) };
  return DivergedStates.open(directory, store, { hasher, logger, clock: { ...platform.clock, setTimer } });
}

/** Stores the chunks of a checkpoint that is not agreed. */
async function checkpointAt(index: number): Promise<Manifest> {
  const header = {
    format: DEFAULT_CHECKPOINT_FORMAT,
    cluster: toClusterId('c'.repeat(32)),
    group: toGroupId('a'.repeat(64)),
    anchor: cursor(1, index),
    time: 0,
    machine: { signature: 'test', version: 1 },
    configuration: Uint8Array.of(1),
  };
  const sections = new Map([['machine', itemSource([{ key: Uint8Array.of(1), value: Uint8Array.of(2) }])]]);
  const cutter = new CheckpointCutter({ header, sections, hasher });
  const parts = new Map<Manifest['root'], Uint8Array>();
  while (cutter.result === null) for (const { name, bytes } of cutter.step(65_536)) parts.set(name, bytes);
  store.lease(null, Number.POSITIVE_INFINITY);
  await new Promise((resolve) => store.put(parts, resolve));
  const { name: root, bytes } = cutter.result;
  return { anchor: header.anchor, root, bytes, format: header.format.version, agreed: false };
}

it('writes a private backup, whose alarm survives a restart and ends when the file is removed', async () => {
  const manifest = await checkpointAt(7);
  await (await open()).save(manifest, signal);
  const file = join(folder, `7-${manifest.root}.backup`);
  const bytes = readFileSync(file);
  const source = {
    name: file,
    length: bytes.length,
    read: async (at: number, n: number) => bytes.subarray(at, at + n),
  };
  expect((await verifyBackup(source, { hasher })).manifest.root).toBe(manifest.root);
  expect(statSync(file).mode & 0o077).toBe(0);

  const restarted = await open();
  expect(restarted.alarm).toContain(file);
  expect(errors).toEqual([restarted.alarm, restarted.alarm]);
  rmSync(file);
  timers.at(-1)?.();
  await vi.waitFor(() => expect(restarted.alarm).toBeNull());
});

it('keeps the alarm while the folder cannot be listed', async () => {
  const states = await open();
  await states.save(await checkpointAt(7), signal);
  // A link to itself gives ELOOP, which stands for a temporary error such as EMFILE.
  renameSync(folder, join(data, 'aside'));
  symlinkSync(folder, folder);
  timers.at(-1)?.();
  await states.close();
  expect(states.alarm).toContain('is saved in');
});

it('fails without enough free space, and leaves an empty file from which a restart resumes', async () => {
  const manifest = await checkpointAt(7);
  const states = await open();
  const huge = { ...manifest, bytes: Number.MAX_SAFE_INTEGER };
  for (let i = 0; i < 2; i++)
    await expect(states.save(huge, signal)).rejects.toThrow(/needs 81\d\d TiB more free space/);
  expect(errors).toEqual([expect.stringContaining('cannot save')]);

  const restarted = await open();
  expect(restarted.interrupted).toEqual([manifest.root]);
  await restarted.save(manifest, signal);
  expect(readdirSync(folder)).toEqual([`7-${manifest.root}.backup`]);
});

it('raises the alarm even if it cannot create a file, until a retry succeeds', async () => {
  writeFileSync(folder, '');
  const [states, manifest] = [await open(), await checkpointAt(7)];
  await expect(states.save(manifest, signal)).rejects.toThrow('ENOTDIR');
  expect(states.alarm).toContain('cannot save');
  rmSync(folder);
  await states.save(manifest, signal);
  expect(states.alarm).toContain('is saved in');
});

it('lets the repair of a corrupt checkpoint go on, with an alarm', async () => {
  const manifest = await checkpointAt(7);
  store = new MemorySnapshotStore(platform);
  await (await open()).save(manifest, signal);
  expect(statSync(join(folder, `7-${manifest.root}.partial`)).size).toBe(0);
  expect((await open()).alarm).toContain('No complete backup');
});

it('keeps the two oldest backups and the newest, and no other file is touched', async () => {
  mkdirSync(folder);
  writeFileSync(join(folder, '0-notes.txt'), '');
  const states = await open();
  for (const index of [8, 9, 10, 11, 12, 12]) await states.save(await checkpointAt(index), signal);
  expect(
    readdirSync(folder)
      .map((name) => Number.parseInt(name, 10))
      .sort((a, b) => a - b),
  ).toEqual([0, 8, 9, 12]);
});

it('keeps its backups when a removed member renews its directory', async () => {
  await (await open()).save(await checkpointAt(7), signal);
  await markRemoved(data, 'c'.repeat(32));
  await renewIfRemoved(data);
  expect((await open()).alarm).toContain('is saved in');
});

it('only raises the alarm without a data directory', async () => {
  const states = await open('');
  await states.save(await checkpointAt(7), signal);
  expect(states.alarm).toContain('has no data directory');
  expect(errors).toEqual([states.alarm]);
});
