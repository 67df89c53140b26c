import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { describe, expect, it } from 'vitest';
import { waitsForChild } from '../../src/start/waiting-callers.ts';

it.each([
  [['/bin/sh', '-c', 'cd app && npx smalti start >log 2>&1'], true],
  [['npm exec ./node_modules/smalti start'], true],
  [['node', '/usr/lib/node_modules/pnpm/bin/pnpm.cjs', 'start'], true],
  [['/home/me/.npm/_npx/node_modules/pnpm/pnpm', 'start'], true],
  [['sh', '-c', 'nohup npx smalti start >log 2>&1 &'], false],
  [['bash', '-c', 'npm start & sleep 5'], false],
  [['sh', '-c', 'cd app; . ./up.sh'], false],
  [['bash', '-e', 'step.sh'], false],
  [['-bash'], false],
  [['node', 'npm-tools.js'], false],
  [[''], false],
])('%j waits for its child: %s', (args, waits) => {
  expect(waitsForChild(args)).toBe(waits);
});

describe.runIf(process.platform === 'linux')('a process whose outermost shell is killed', () => {
  const module = JSON.stringify(new URL('../../src/start/waiting-callers.ts', import.meta.url));
  // Once the shell has gone, the program runs the check again, and reports whether it has noticed.
  const program = `let check = () => {};
    let isGone = false;
    globalThis.setInterval = (given) => ((check = given), { unref() {} });
    const { watchWaitingCallers } = await import(${module});
    watchWaitingCallers(() => (isGone = true));
    check();
    console.log(String(isGone));
    const { readFileSync } = await import('node:fs');
    readFileSync(3);
    check();
    console.log(String(isGone));`;
  const run = '"$NODE" --input-type=module -e "$PROGRAM"';

  // The last command keeps any shell from replacing itself.
  it.each([
    [`${run}; true`, true],
    [`sh -c '${run}; true'; true`, true],
    [`${run} & wait`, false],
    [`sh -c '${run}; true' & wait`, false],
  ])('notices that under sh -c %j: %s', async (command, notices) => {
    const env = { ...process.env, NODE: process.execPath, PROGRAM: program };
    const shell = spawn('sh', ['-c', command], { env, stdio: ['ignore', 'pipe', 'inherit', 'pipe'] });
    const { stdout, stdio } = shell;
    if (stdout === null) throw new Error('the shell has no output');
    await once(stdout, 'readable');
    const output = text(stdout);
    shell.kill('SIGKILL');
    await once(shell, 'exit');
    stdio[3]?.destroy();
    expect(await output).toBe(`false\n${notices}\n`);
  });
});
