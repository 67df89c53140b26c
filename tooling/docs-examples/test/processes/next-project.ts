import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, parse } from 'node:path';
import { promisify } from 'node:util';
import { until } from '@smalti/config/until';
import { onTestFinished } from 'vitest';

/** Next.js is large, so it is no dependency of the workspace. */
const LIBRARIES = ['next@16.5.3', 'react@19.3.1', 'react-dom@19.3.1'];
const NEXT_BIN = 'node_modules/next/dist/bin/next';
const START_TIMEOUT_MS = 120_000;
/** Vitest sets `NODE_ENV`, which Next.js must choose. */
const { NODE_ENV: _, ...inherited } = process.env;
const ENV = { ...inherited, NEXT_TELEMETRY_DISABLED: '1' };

/** The folder `next-app` with the guide's components and the built `smalti`, as a project of its own. */
export class NextProject implements Disposable {
  readonly #folder = mkdtempSync(join(tmpdir(), 'smalti-next-'));

  async install(): Promise<void> {
    const [folder, here] = [this.#folder, import.meta.dirname];
    cpSync(join(here, 'next-app'), folder, { recursive: true });
    cpSync(join(here, '../../src/react'), join(folder, 'guide'), { recursive: true });
    writeFileSync(join(folder, 'package.json'), '{}');
    // Turbopack follows the link to `smalti` only within its root.
    const config = { turbopack: { root: parse(folder).root } };
    writeFileSync(join(folder, 'next.config.mjs'), `export default ${JSON.stringify(config)};`);
    await this.#run('npm', 'install', '--no-audit', '--no-fund', ...LIBRARIES);
    symlinkSync(join(here, '../../../../packages/smalti'), join(folder, 'node_modules/smalti'), 'junction');
  }

  /** Serves the app until the test ends. Only `dev` has React's strict mode and its checks of hydration. */
  async serve(mode: 'dev' | 'start', port: number, variables: Record<string, string>): Promise<void> {
    if (mode === 'start') await this.#run(process.execPath, NEXT_BIN, 'build');
    const server = spawn(process.execPath, [NEXT_BIN, mode, '-H', '127.0.0.1', '-p', String(port)], {
      cwd: this.#folder,
      env: { ...ENV, ...variables },
      detached: true,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    const exited = once(server, 'exit');
    onTestFinished(async () => {
      if (server.exitCode === null) process.kill(-Number(server.pid), 'SIGKILL');
      await exited;
    });
    const status = () => fetch(`http://127.0.0.1:${port}/api/ticket`).then(({ status }) => status, String);
    await until('Next.js serves', async () => (await status()) === 401, START_TIMEOUT_MS);
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #run(program: string, ...args: string[]): Promise<void> {
    await promisify(execFile)(program, args, { cwd: this.#folder, env: ENV });
  }
}
