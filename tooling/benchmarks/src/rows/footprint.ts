import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Build, Measured, Row, Size } from './row.ts';

const IMPORT = 'import smalti';
const RUNS = 5;

/**
 * A program that prints the cost of importing Smalti, and then the resident memory of an idle single-node group. It uses only options
 * that every release has.
 */
const PROGRAM = `
import { once } from 'node:events';
import { createServer } from 'node:net';
const [began, before] = [performance.now(), process.cpuUsage()];
const { openSmalti } = await import('smalti');
const [ms, { user, system }] = [performance.now() - began, process.cpuUsage(before)];
const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
const listen = '127.0.0.1:' + server.address().port;
await once(server.close(), 'close');
const smalti = await openSmalti({ data: 'data-' + process.pid, listen, key: 'the key of a benchmark' });
await new Promise((resolve) => setTimeout(resolve, Number(process.argv[2])));
console.log(JSON.stringify({ ms, cpuUs: user + system, rss: process.memoryUsage.rss() }));
await smalti.close();`;

interface Run {
  readonly ms: number;
  readonly cpuUs: number;
  readonly rss: number;
}

function measure({ root }: Build, { settleMs }: Size): Map<string, Measured> {
  const project = mkdtempSync(join(tmpdir(), 'smalti-footprint-'));
  const run = (program: string, cwd: string, ...args: readonly string[]) =>
    execFileSync(program, args, { cwd, encoding: 'utf8', stdio: 'pipe' });
  try {
    run('npm', root, 'pack', '--pack-destination', project);
    const [tarball] = readdirSync(project);
    writeFileSync(join(project, 'package.json'), '{}');
    writeFileSync(join(project, 'main.mjs'), PROGRAM);
    run('npm', project, 'install', '--no-audit', '--no-fund', '--ignore-scripts', `./${tarball}`);
    const runs = Array.from(
      { length: RUNS },
      (): Run => JSON.parse(run(process.execPath, project, 'main.mjs', String(settleMs))),
    );
    const median = (field: keyof Run) =>
      runs.map((each) => each[field]).sort((a, b) => a - b)[RUNS >> 1] ?? 0;
    const modules = join(project, 'node_modules');
    const stats = readdirSync(modules, { recursive: true, encoding: 'utf8' }).map((name) =>
      statSync(join(modules, name)),
    );
    const more = {
      'idle MB': median('rss') / 1e6,
      'installed MB': stats.reduce((sum, { blocks }) => sum + 512 * blocks, 0) / 1e6,
      files: stats.filter((each) => each.isFile()).length,
    };
    return new Map([
      [IMPORT, { value: median('ms'), latency: null, cpuUs: median('cpuUs'), loadUs: null, more }],
    ]);
  } finally {
    rmSync(project, { recursive: true, force: true });
  }
}

/** Measures the package that a user installs: import time, idle memory and size on disk. */
export function footprintRow(builds: readonly Build[]): Row {
  return {
    name: 'footprint',
    title: 'Import time, idle memory and installed size',
    unit: 'ms',
    each: 'import',
    lines: [IMPORT],
    contenders: builds.map((build) => ({
      name: build.name,
      about: build.about,
      needs: [],
      measure: async (size) => measure(build, size),
    })),
    slow: true,
  };
}
