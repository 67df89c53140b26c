import * as fs from 'node:fs';
import { Script } from 'node:vm';
import { needs } from '@smalti/config/requirements';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

vi.mock('node:fs', { spy: true });

const runInVm = vi.spyOn(Script.prototype, 'runInContext');
let runWithTimeout: typeof import('../src/watchdog/timeouts.ts').runWithTimeout;

function runOutOfDescriptors(): void {
  vi.mocked(fs.openSync).mockImplementation(() => {
    throw Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  });
}

function loopEndlessly(): void {
  for (;;);
}

beforeEach(async () => {
  vi.resetModules();
  ({ runWithTimeout } = await import('../src/watchdog/timeouts.ts'));
  runInVm.mockClear();
});
afterEach(() => void vi.resetAllMocks());

it('uses a vm timeout while descriptors are plenty', () => {
  expect(runWithTimeout(10, loopEndlessly)).toBe(false);
  expect(runInVm).toHaveBeenCalledOnce();
});

it('uses no vm timeout once half of the limit is in use', needs('linux'), () => {
  vi.mocked(fs.readFileSync).mockReturnValue('Max open files            16      4096      files');
  expect(runWithTimeout(60_000, () => {})).toBe(true);
  expect(runInVm).not.toHaveBeenCalled();
});

describe('without free descriptors', needs('linux'), () => {
  beforeEach(runOutOfDescriptors);
  afterEach(() => expect(runInVm).not.toHaveBeenCalled());

  it('terminates an endless loop, and runs further work', () => {
    expect(runWithTimeout(10, loopEndlessly)).toBe(false);
    const work = vi.fn();
    expect(runWithTimeout(60_000, work)).toBe(true);
    expect(work).toHaveBeenCalledOnce();
  });

  it('passes an exception on', () => {
    const error = new Error('failed');
    const fail = (): void => {
      throw error;
    };
    expect(() => runWithTimeout(60_000, fail)).toThrow(error);
  });

  it('runs no microtask before it returns', () => {
    const task = vi.fn();
    runWithTimeout(60_000, () => queueMicrotask(task));
    expect(task).not.toHaveBeenCalled();
  });

  it('does not rely on descriptors that have just become free', () => {
    runWithTimeout(60_000, () => {});
    vi.mocked(fs.openSync).mockReset();
    expect(runWithTimeout(60_000, () => {})).toBe(true);
  });
});
