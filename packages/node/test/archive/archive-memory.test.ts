import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { ArchiveMemory } from '../../src/archive/archive-memory.ts';

/** Every later release must read this sample. */
const SAMPLE =
  '{"cluster":"c","elections":[],"uploaded":null,"expiry":{"epoch":"0123456789abcdef","generations":["0000000001-0a1b2c3d"],"log":[[5,90]]}}\n';

let data: string;
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'smalti-archive-memory-'));
  return () => rmSync(data, { recursive: true });
});

it('keeps the note of expired objects for the next process of the same cluster', async () => {
  const { expiry } = JSON.parse(SAMPLE);
  const first = await ArchiveMemory.open(data);
  first.expiryOf('c').expiry = expiry;
  await first.close();
  expect(readFileSync(join(data, 'archive.json'), 'utf8')).toBe(SAMPLE.replace('"elections":[],', ''));
  const second = await ArchiveMemory.open(data);
  expect([second.expiryOf('c').expiry, second.expiryOf('other').expiry]).toEqual([expiry, null]);
});

it('ignores a damaged note, and keeps the rest', async () => {
  writeFileSync(join(data, 'archive.json'), SAMPLE.replace('[[5,90]]', '[5]'));
  const memory = await ArchiveMemory.open(data);
  expect([memory.cluster, memory.expiryOf('c').expiry]).toEqual(['c', null]);
});
