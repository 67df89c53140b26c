import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freeAddresses } from '@smalti/config/free-port';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Task } from './large-command.program.ts';

const SMALL_HEAP = ['--max-old-space-size=64', '--max-semi-space-size=8'];
const TOO_MANY_VALUES = 10_000_000;
const OUT_OF_MEMORY = {
  code: 'MACHINE_FAILED',
  message: expect.stringContaining('the command fill is out of memory'),
};

function runNode(...args: string[]) {
  const running = promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname });
  onTestFinished(() => void running.child.kill('SIGKILL'));
  return running;
}

const start = (task: Task, flags = SMALL_HEAP) =>
  runNode(...flags, 'large-command.program.ts', JSON.stringify(task));
const resultOf = async (task: Task, flags?: string[]) => JSON.parse((await start(task, flags)).stdout);

function newDirectory(): Task['options'] {
  const data = mkdtempSync(join(tmpdir(), 'smalti-large-command-'));
  onTestFinished(() => rmSync(data, { recursive: true, force: true }));
  return { data };
}

describe('a large command on a paged state and a real heap', () => {
  it('stops a sole member, whose error explains the skip', async () => {
    const options = newDirectory();
    await resultOf({ options, fill: [100, 10] });
    expect(await resultOf({ options, fill: [TOO_MANY_VALUES, 4_000] })).toMatchObject(OUT_OF_MEMORY);
    const error = await resultOf({ options });
    expect(error).toMatchObject(OUT_OF_MEMORY);
    const index = /`smalti skip (\d+)`/.exec(error.message)?.[1] ?? expect.fail(error.message);

    const [http = ''] = await freeAddresses(1);
    const adminToken = 'the-token-of-this-test';
    const waiting = start({ options: { ...options, http, adminToken } });
    const ended = waiting.catch(({ signal }) => signal);
    const skip = ['skip', index, '--reason', 'too large', '--token', adminToken, '--http', http];
    // Only a leader whose replay has failed accepts the skip, and the failure causes a new election.
    await vi.waitFor(() => runNode('../src/main.ts', ...skip), { timeout: 60_000, interval: 250 });
    waiting.child.kill('SIGKILL');
    expect(await ended).toBe('SIGKILL');
    expect(await resultOf({ options })).toEqual({ size: 100 });
  });

  it.each([20, 2_000_000])('stops the machine with values of %i bytes', async (length) => {
    expect(await resultOf({ options: newDirectory(), fill: [TOO_MANY_VALUES, length] })).toMatchObject(
      OUT_OF_MEMORY,
    );
  });

  it('is rejected by a service', async () => {
    const task: Task = { options: newDirectory(), isService: true, fill: [TOO_MANY_VALUES, 4_000] };
    expect(await resultOf(task)).toMatchObject({ code: 'REJECTED' });
  });

  it('applies if it needs two fifths of the heap', async () => {
    const task: Task = { options: newDirectory(), fill: [26_000, 4_000] };
    expect(await resultOf(task, ['--max-old-space-size=256'])).toEqual({ size: 26_000 });
  });
});
