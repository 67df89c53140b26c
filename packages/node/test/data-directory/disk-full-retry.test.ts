import { type Logger, SmaltiError, silentLogger } from '@smalti/core';
import { expect, it } from 'vitest';
import { retryWhileFull } from '../../src/data-directory/disk-full-retry.ts';

/**
 * Returns a task that fails with each of these codes in order and then succeeds. Also returns a record of the
 * waits and messages.
 */
function failingTask(codes: readonly ('STORAGE_FULL' | 'STORAGE_ACCESS')[]) {
  const waits: number[] = [];
  const warnings: string[] = [];
  const left = [...codes];
  const clock = {
    setTimer: (delayMs: number, fire: () => void) => {
      waits.push(delayMs);
      queueMicrotask(fire);
      return { cancel: () => {} };
    },
  };
  const logger: Logger = { ...silentLogger, warn: (text) => warnings.push(text) };
  const work = async (): Promise<string> => {
    const code = left.shift();
    if (code !== undefined) throw new SmaltiError(code, 'no space is left');
    return 'done';
  };
  return { waits, warnings, outcome: retryWhileFull(work, { clock, logger }) };
}

it('waits for free space, and logs that once', async () => {
  const { waits, warnings, outcome } = failingTask(['STORAGE_FULL', 'STORAGE_FULL', 'STORAGE_FULL']);
  expect(await outcome).toBe('done');
  expect(waits).toEqual([1_000, 1_000, 1_000]);
  expect(warnings).toEqual([expect.stringContaining('waiting for free disk space')]);
});

it('does not retry other errors', async () => {
  const { waits, outcome } = failingTask(['STORAGE_FULL', 'STORAGE_ACCESS']);
  await expect(outcome).rejects.toMatchObject({ code: 'STORAGE_ACCESS' });
  expect(waits).toHaveLength(1);
});

it('stops waiting on abort', async () => {
  const given = new AbortController();
  const clock = { setTimer: () => ({ cancel: () => {} }) };
  const work = () => Promise.reject(new SmaltiError('STORAGE_FULL', 'no space is left'));
  const outcome = retryWhileFull(work, { clock, logger: silentLogger }, given.signal);
  given.abort();
  await expect(outcome).rejects.toMatchObject({
    code: 'ABORTED',
    message: expect.stringContaining('no space is left'),
  });
});
