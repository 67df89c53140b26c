import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';

it('a handler that would fill the heap fails, writes nothing, and leaves its node running', () => {
  const program = join(import.meta.dirname, 'full-heap.program.ts');
  const args = ['--max-old-space-size=128', '--conditions=@smalti/source', program];
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 120_000 });
  expect(stderr).toBe('');
  expect(stdout.replaceAll(/ was stopped.*out of memory.*/g, ' was stopped').split('\n')).toEqual([
    'the query allocate was stopped',
    'the query keepRows was stopped',
    'the command allocate was stopped',
    'the query watched was stopped',
    '2000',
    '',
  ]);
}, 130_000);
