import * as fs from 'node:fs';
import { SmaltiError } from '@smalti/core';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { blamePermissionModel, checkPermissions } from '../../src/runtime/permissions.ts';
import { whyUnreadable } from '../../src/settings/named-file.ts';

vi.mock('node:fs', { spy: true });

const denial = (fields: object) =>
  Object.assign(new Error('denied'), { code: 'ERR_ACCESS_DENIED', ...fields });

afterEach(() => {
  vi.unstubAllGlobals();
  vi.resetAllMocks();
});

describe('a start under the permission model', () => {
  it('is refused with a log directory only if fsync is disabled', () => {
    vi.stubGlobal('process', { ...process, permission: { has: () => false } });
    checkPermissions({ logDirectory: '/data', listens: false });
    vi.mocked(fs.fsyncSync).mockImplementation(() => {
      throw denial({ permission: '' });
    });
    checkPermissions({ logDirectory: null, listens: false });
    expect(() => checkPermissions({ logDirectory: '/data', listens: false })).toThrow('without --permission');
  });
});

it.each([
  [{ permission: 'FileSystemRead', resource: '/data' }, '/data: start Node.js with --allow-fs-read'],
  [{ permission: 'FileSystemWrite', resource: '/data' }, '/data: start Node.js with --allow-fs-write'],
  [{ permission: 'WorkerThreads', resource: '' }, 'with --allow-worker'],
  [{ syscall: 'connect' }, 'with --allow-net'],
  [{ permission: '', resource: '' }, 'without --permission'],
])('the denial %o is not blamed on the device', (fields, advice) => {
  const cause = new Error('wrapped', { cause: denial(fields) });
  const error = blamePermissionModel(new SmaltiError('STORAGE_FAILED', 'check the device', { cause }));
  expect(error).toMatchObject({ code: 'STORAGE_ACCESS', message: expect.stringContaining(advice) });
  expect(String(error)).not.toContain('device');
  expect(whyUnreadable(denial(fields), 'check the path')).toContain(advice);
});

it("other errors, and those of the user's machine, stay unchanged", () => {
  const failed = new SmaltiError('STORAGE_FAILED', 'check the device');
  const own = new SmaltiError('MACHINE_FAILED', 'open failed', { cause: denial({}) });
  for (const error of [failed, own]) expect(blamePermissionModel(error)).toBe(error);
});
