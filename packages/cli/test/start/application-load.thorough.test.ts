/** Loads applications in the real child processes of `smalti start`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { watchedEnvironment } from '../../src/local-cluster/import-reports.ts';
import { createLayout } from '../../src/local-cluster/layout.ts';
import { Supervisor } from '../../src/start/supervisor.ts';
import { startTrial } from '../../src/start/trial-load.ts';

vi.setConfig({ testTimeout: 60_000 });

const root = mkdtempSync(join(tmpdir(), 'smalti-load-'));
const main = join(root, 'main.mjs');
const index = JSON.stringify(new URL('../../src/index.ts', import.meta.url).href);
writeFileSync(main, `import { runCommand } from ${index};\nawait runCommand({});`);
const PROGRAM = [process.execPath, '--conditions=@smalti/source', '--no-warnings', main];
const HANG =
  "writeFileSync(new URL('hanging', import.meta.url), '');\nawait new Promise(() => setInterval(() => {}, 1000));";

afterAll(() => rmSync(root, { recursive: true }));

/** Writes a config module that runs the code, and whose `exit` handler creates the file `exited`. */
function application(code: string) {
  const folder = mkdtempSync(join(root, 'app-'));
  const config = join(folder, 'config.mjs');
  writeFileSync(
    config,
    `import { writeFileSync } from 'node:fs';
process.on('exit', () => writeFileSync(new URL('exited', import.meta.url), ''));
${code}
export default {};`,
  );
  const command = [...PROGRAM, 'start', '--config', config];
  const has = (name: string): boolean => existsSync(join(folder, name));
  return {
    folder,
    config,
    command,
    has,
    hangs: () => vi.waitUntil(() => has('hanging'), 50_000),
    startTrial() {
      const trial = startTrial(command, () => {});
      onTestFinished(trial.kill);
      return trial;
    },
  };
}

it('runs the exit handlers of a successful trial that has left a timer', async () => {
  const app = application('setInterval(() => {}, 1000);');
  expect(await app.startTrial().result).toMatchObject({ config: app.config });
  expect(app.has('exited')).toBe(true);
});

it('kills a successful trial whose exit handler hangs', async () => {
  const app = application("process.on('exit', () => { for (;;); });");
  expect(await app.startTrial().result).toMatchObject({ config: app.config });
});

it('runs the exit handlers of a trial that is abandoned', async () => {
  const app = application(HANG);
  const trial = app.startTrial();
  await app.hangs();
  trial.kill();
  await trial.result;
  expect(app.has('exited')).toBe(true);
});

it('ends a hanging trial when the channel to its parent closes', async () => {
  const app = application(HANG);
  const child = spawn(process.execPath, app.command.slice(1), {
    env: watchedEnvironment(),
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  await app.hangs();
  child.disconnect();
  expect(await once(child, 'exit')).toEqual([1, null]);
});

it('reports a trial that awaits a promise which nothing can settle', async () => {
  expect(await application('await new Promise(() => {});').startTrial().result).toContain('exit code 13');
});

it('returns the standard output of a failed trial before its error', async () => {
  const app = application("process.stdout.write('a clue');\nthrow new Error('no luck');");
  expect(await app.startTrial().result).toMatch(/^a clue\nsmalti: .*no luck.*\n$/);
});

it.each([
  ['with', { onImport() {} }],
  ['without', {}],
])('prints the error of a node that cannot load the application, %s --watch', async (_, watch) => {
  const { folder: data, config } = application("throw new Error('the port is in use');");
  const settings = {
    nodes: 1,
    basePort: 7_000,
    data,
    fresh: false,
    logLevel: 'info',
    config,
    ...watch,
  } as const;
  const error = vi.fn();
  const layout = createLayout(data, 1, 7_000);
  await new Supervisor(layout, settings, PROGRAM, { out() {}, error }, null, () => {}).run();
  expect(error).toHaveBeenCalledWith(expect.stringMatching(/exited: .*the port is in use/));
});
