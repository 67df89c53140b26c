import { spawnSync } from 'node:child_process';
import { needs } from '@smalti/config/requirements';
import { describe, expect, it } from 'vitest';

const HEADER = `import fs from 'node:fs';
  import { once } from 'node:events';
  import { Worker } from 'node:worker_threads';
  import { openDisk } from ${JSON.stringify(import.meta.resolve('../src/index.ts'))};
  import { vmWatchdog } from ${JSON.stringify(import.meta.resolve('../src/internal.ts'))};`;

/** Returns the output of a program that runs under these arguments of `ulimit`. */
function run(limit: string, program: string, ...flags: string[]): string {
  const command = [process.execPath, ...flags, '--input-type=module', '-e', HEADER + program];
  const script = `ulimit -c 0; ulimit ${limit}; exec "$@"`;
  const options = { encoding: 'utf8', timeout: 120_000 } as const;
  const { status, stdout, stderr } = spawnSync('sh', ['-c', script, 'sh', ...command], options);
  expect(status, stderr).toBe(0);
  return stdout.trim();
}

describe('at the limit of open files, the watchdog works', needs('linux'), () => {
  const TAKE_ALL = `try { for (;;) fs.openSync('/dev/null'); } catch {}`;
  const WATCH = `console.log(vmWatchdog(10, () => { for (;;); }), vmWatchdog(60_000, () => {}));`;

  it('at its first use', () => {
    expect(run('-n 128', TAKE_ALL + WATCH)).toBe('false true');
  });

  it('while another thread keeps taking and freeing all descriptors', () => {
    const hog = `const fs = require('node:fs');
      for (;;) {
        const taken = [];
        try { for (;;) taken.push(fs.openSync('/dev/null')); } catch {}
        taken.forEach((each) => fs.closeSync(each));
      }`;
    const program = `const hog = new Worker(${JSON.stringify(hog)}, { eval: true, execArgv: [] });
      await once(hog, 'online');
      for (let i = 0; i < 5_000; i++) vmWatchdog(60_000, () => {});
      ${WATCH}
      await hog.terminate();`;
    expect(run('-n 1024', program)).toBe('false true');
  });

  it('under the permission model', () => {
    const program = `vmWatchdog(60_000, () => {}); ${TAKE_ALL} ${WATCH}`;
    expect(run('-n 128', program, '--permission', '--allow-fs-read=*')).toBe('false true');
  });

  it('within another use, under the permission model', () => {
    const program = `vmWatchdog(60_000, () => {}); vmWatchdog(60_000, () => { ${WATCH} });`;
    expect(run('-n 128', program, '--permission', '--allow-fs-read=*')).toBe('false true');
  });
});

it.each([100, 300, 600, 1_100, 2_000, 4_000])(
  'disks work with %i MiB of unused address space',
  needs('linux'),
  (mib) => {
    // The limit is set after the imports, because stripping their types reserves many gigabytes.
    const program = `const { execFileSync } = await import('node:child_process');
    const disks = await Promise.all([1, 2, 3, 4].map(() => openDisk('.', { create: false })));
    const used = 1024 * /VmSize:\\s+(\\d+)/.exec(fs.readFileSync('/proc/self/status', 'utf8'))[1];
    execFileSync('prlimit', ['--pid=' + process.pid, '--as=' + (used + ${mib} * 2 ** 20)]);
    console.log(await Promise.all(disks.map((disk) => new Promise((resolve) => disk.list('', resolve)))));`;
    expect(run('-v unlimited', program)).toBe('[ null, null, null, null ]');
  },
);
