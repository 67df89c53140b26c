import { cursor, type Entry, EntryKind, type GroupLog, toClusterId } from '@smalti/core';
import { simHasher } from '@smalti/simulator';
import { expect, it, vi } from 'vitest';
import { leadChangeOf } from '../../src/engine/log/records.ts';
import { appendOrigin } from '../../src/recovery/append-origin.ts';

it('commits a calendar offset and commands together with the origin', async () => {
  const cluster = toClusterId('c3'.repeat(16));
  const write = vi.fn<GroupLog['write']>((_, done) => done(null, undefined));
  const log = { base: cursor(2, 10), last: cursor(2, 10), write } as unknown as GroupLog;
  const additions = { leadMs: 5_000, commands: [Uint8Array.of(1), Uint8Array.of(2)] };
  await appendOrigin(log, cluster, { cluster, index: 10, history: null }, 9_000, simHasher, additions);
  const { entries = [], hardState } = write.mock.calls[0]?.[0] ?? {};
  expect(leadChangeOf(entries[1] as Entry)).toEqual({ leadMs: 5_000, previousMs: 5_000 });
  expect(entries[2]).toMatchObject({ kind: EntryKind.command, index: 13, term: 2, stamp: 9_000 });
  expect(entries[3]).toMatchObject({ kind: EntryKind.command, index: 14, term: 2 });
  expect(hardState?.commit).toBe(14);
});
