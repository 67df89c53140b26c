/*
 * Runs the tests of `@smalti/collections` again, with a client and its endpoint between the typed API and the
 * member.
 */

import { readdirSync } from 'node:fs';
import { Collections } from '@smalti/collections';
import { THOROUGH } from '@smalti/config/thorough';
import { describe } from 'vitest';
import { connectClient } from '../../src/client/harness-client.ts';

const SUITE = new URL('../../../../packages/collections/test/', import.meta.url);
/** A round trip through the in-memory socket runs on microtasks. */
const MICROTASK_TURNS = 128;

const { backend } = await import(new URL('backend.ts', SUITE).href);
Object.assign(backend, {
  isClient: true,
  Collections,
  of: connectClient,
  microtaskTurns: MICROTASK_TURNS,
});

/**
 * These tests make thousands of the calls that other files cover too. The default run has them only on a
 * member.
 */
const isSlow = (file: string) =>
  /(leaks|changes|change-chains|corrections|runs|contention|fairness|expiry|suspended-jobs|thorough)\.test\.ts$/.test(
    file,
  );
const files = readdirSync(SUITE, { recursive: true, encoding: 'utf8' }).filter(
  (file) => file.endsWith('.test.ts') && (THOROUGH || !isSlow(file)),
);

describe.each(files.sort())('on a client: %s', async (file) => {
  await import(new URL(file, SUITE).href);
});
