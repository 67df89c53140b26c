import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { toDiskError, toSyncError } from '../src/disk/disk-errors.ts';
import { retryTemporaryErrors } from '../src/disk/retry.ts';
import { replaceTimers } from '../src/real-timers.ts';

beforeAll(() => replaceTimers(globalThis));

const failure = (code: string) => Object.assign(new Error(`${code}: something, open 'x'`), { code });

describe('the translation of system errors', () => {
  it('reports a device failure only if there is no other explanation', () => {
    const codes = [
      'EIO',
      'ENXIO',
      'ENOSPC',
      'EMFILE',
      'ENFILE',
      'ENOMEM',
      'EINTR',
      'EROFS',
      'EINVAL',
      'ENAMETOOLONG',
    ];
    expect(codes.map((code) => [code, toDiskError(failure(code), 'x').code])).toEqual([
      ['EIO', 'io'],
      ['ENXIO', 'io'],
      ['ENOSPC', 'full'],
      ['EMFILE', 'full'],
      ['ENFILE', 'full'],
      ['ENOMEM', 'full'],
      ['EINTR', 'full'],
      ['EROFS', 'denied'],
      ['EINVAL', 'denied'],
      ['ENAMETOOLONG', 'denied'],
    ]);
  });

  it('treats a failed sync as fatal, because the state on disk is unknown', () => {
    expect(toSyncError(failure('ENOMEM'), 'x').code).toBe('io');
    expect(toSyncError(failure('ENOSPC'), 'x').code).toBe('full');
  });
});

describe('a call that fails for lack of resources', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
  });

  it('is retried until it succeeds, with a warning', () => {
    const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    let free = false;
    const reported: unknown[] = [];
    retryTemporaryErrors<number>(
      (done) => done(free ? null : failure('EMFILE'), 7),
      (error, value) => reported.push([error, value]),
    );
    vi.advanceTimersByTime(30_000);
    expect(reported).toEqual([]);
    expect(warned.mock.calls.map(([text]) => String(text))).toEqual([
      expect.stringMatching(/EMFILE.*ulimit -n/),
    ]);
    free = true;
    vi.advanceTimersByTime(1_000);
    expect(reported).toEqual([[null, 7]]);
  });

  it('fails at once with any other error', () => {
    const reported: unknown[] = [];
    retryTemporaryErrors<number>(
      (done) => done(failure('EIO'), 0),
      (error) => reported.push(error),
    );
    expect(reported).toEqual([failure('EIO')]);
  });
});
