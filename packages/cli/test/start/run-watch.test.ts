import { resolve } from 'node:path';
import { type Clock, SmaltiError } from '@smalti/core';
import { expect, it, vi } from 'vitest';
import type { ImportedFile } from '../../src/local-cluster/import-reports.ts';
import { runProgram } from '../../src/program/program.ts';
import { WatchLoop } from '../../src/start/run-watch.ts';
import type { ClusterSettings } from '../../src/start/supervisor.ts';
import type { TrialResult } from '../../src/start/trial-load.ts';

const SETTINGS = { nodes: 3, basePort: 7_000, data: 'data', fresh: true, logLevel: 'info' } as const;
const PORT_IN_USE = new SmaltiError('ADDRESS_IN_USE', 'port 8001 is in use');

function deferred<T>() {
  const controls = { resolve(_: T) {}, reject(_: unknown) {} };
  const promise = new Promise<T>((resolve, reject) => Object.assign(controls, { resolve, reject }));
  return { promise, ...controls };
}

/** Runs a loop whose files, time and processes the test controls. */
function startLoop() {
  const events: string[] = [];
  const stamps = new Map<string, number>();
  const timers = new Set<() => void>();
  const stampOf = (path: string): string => String(stamps.get(path));
  const fileOf = (name: string): ImportedFile => ({ path: resolve(name), stamp: stampOf(resolve(name)) });
  let trial = { ...deferred<TrialResult>(), onImport(_: ImportedFile) {} };
  let cluster = { ...deferred<number>(), settings: SETTINGS as ClusterSettings };
  const setTimer = (_: number, fire: () => void) => {
    timers.add(fire);
    return { cancel: () => timers.delete(fire) };
  };
  const print = (text: string) => void events.push(text.trim());
  const loop = new WatchLoop(
    resolve('config.ts'),
    { out: print, error: print },
    {
      stampOf,
      clock: { setTimer } as unknown as Clock,
      startTrial(onImport) {
        events.push('load');
        const started = { ...deferred<TrialResult>(), onImport };
        trial = started;
        return { result: started.promise, kill: () => started.resolve('killed') };
      },
      launchCluster(settings) {
        events.push(settings.fresh ? 'launch fresh' : 'launch');
        cluster = { ...deferred<number>(), settings };
        return { ended: cluster.promise, stop: () => void events.push('stop') };
      },
    },
  );
  void loop.run().then(
    () => print('ended'),
    (error) => print(`threw ${error.code}`),
  );
  /** Returns the events since the last call. */
  const settle = async (): Promise<string[]> => {
    await new Promise(setImmediate);
    return events.splice(0);
  };
  const after = (step: () => void): Promise<string[]> => {
    step();
    return settle();
  };
  const write = (name: string): void => void stamps.set(resolve(name), (stamps.get(resolve(name)) ?? 0) + 1);
  const poll = () =>
    after(() => {
      for (const fire of [...timers]) if (timers.delete(fire)) fire();
    });
  events.length = 0;
  return {
    timers,
    write,
    poll,
    imports: (name: string) => trial.onImport(fileOf(name)),
    nodeImports: (name: string) => cluster.settings.onImport?.(fileOf(name)),
    loads: (result: TrialResult = SETTINGS) => after(() => trial.resolve(result)),
    nodesExit: (code = 0) => after(() => cluster.resolve(code)),
    launchFails: () => after(() => cluster.reject(PORT_IN_USE)),
    stop: () => after(() => loop.stop()),
    async edit(name = 'config.ts') {
      write(name);
      return [...(await poll()), ...(await poll())];
    },
  };
}

it('replaces the nodes once the edit loads and the old nodes have exited, and keeps the data', async () => {
  const watch = startLoop();
  watch.imports('a.ts');
  expect(await watch.loads()).toEqual(['launch fresh']);
  expect(await watch.edit('other.ts')).toEqual([]);
  expect(await watch.edit('a.ts')).toEqual(['changed  a.ts', 'load']);
  expect(await watch.loads()).toEqual(['stop']);
  expect(await watch.nodesExit()).toEqual(['launch']);
  expect(await watch.edit('a.ts'), 'a file that is no longer imported').toEqual([]);
  watch.nodeImports('lazy.ts');
  expect(await watch.edit('lazy.ts')).toEqual(['changed  lazy.ts', 'load']);
});

it('loads once after several writes to several files', async () => {
  const watch = startLoop();
  watch.imports('a.ts');
  await watch.loads();
  for (const name of ['a.ts', 'a.ts', 'config.ts']) {
    watch.write(name);
    expect(await watch.poll()).toEqual([]);
  }
  expect(await watch.poll()).toEqual(['changed  a.ts config.ts', 'load']);
});

it('recovers from a broken first start, and applies --fresh then', async () => {
  const watch = startLoop();
  watch.imports('missing.ts');
  expect(await watch.loads('error')).toEqual(['error', 'waiting for an edit; no node is running']);
  await watch.edit('missing.ts');
  expect(await watch.loads()).toEqual(['launch fresh']);
});

it('keeps the nodes through a broken edit', async () => {
  const watch = startLoop();
  await watch.loads();
  await watch.edit();
  expect(await watch.loads('error')).toEqual([
    'error',
    'waiting for an edit; the nodes keep running the previous code',
  ]);
});

it('abandons a load that hangs at the next edit, even if a node reports the edited file later', async () => {
  const watch = startLoop();
  await watch.loads();
  await watch.edit();
  watch.imports('a.ts');
  watch.write('a.ts');
  watch.nodeImports('a.ts');
  await watch.poll();
  expect(await watch.poll()).toEqual(['changed  a.ts', 'load']);
});

it('launches no outdated code after an edit during a restart', async () => {
  const watch = startLoop();
  await watch.loads();
  await watch.edit();
  await watch.loads();
  expect(await watch.edit()).toEqual([]);
  expect(await watch.nodesExit()).toEqual(['changed  config.ts', 'load']);
  expect(await watch.loads()).toEqual(['launch']);
});

it('keeps watching when the nodes fail, or a later launch does', async () => {
  const watch = startLoop();
  await watch.loads();
  expect(await watch.nodesExit(1)).toEqual(['waiting for an edit; no node is running']);
  await watch.edit();
  expect(await watch.loads()).toEqual(['launch']);
  expect(await watch.launchFails()).toEqual([
    'smalti: ADDRESS_IN_USE port 8001 is in use',
    'waiting for an edit; no node is running',
  ]);
});

it('fails if the first launch does', async () => {
  const watch = startLoop();
  await watch.loads();
  expect(await watch.launchFails()).toContain('threw ADDRESS_IN_USE');
  expect(watch.timers.size).toBe(0);
});

it('ends at once if it is stopped during the first load', async () => {
  const watch = startLoop();
  expect(await watch.stop()).toEqual(['ended']);
  expect(watch.timers.size).toBe(0);
});

it.each([
  ['the nodes run', 0],
  ['an edit loads', 1],
  ['the nodes stop for a restart', 2],
])('ends with its nodes if it is stopped while %s', async (_, steps) => {
  const watch = startLoop();
  await watch.loads();
  for (const step of [() => watch.edit(), () => watch.loads()].slice(0, steps)) await step();
  expect(await watch.stop()).toEqual(['stop']);
  expect(await watch.nodesExit()).toEqual(['ended']);
  expect(watch.timers.size).toBe(0);
});

it.each([
  [[], '--watch: needs a JavaScript or TypeScript module'],
  [['--config', 'smalti.json'], '--watch: needs a JavaScript or TypeScript module'],
  [['--config', 'a.ts', '--nodes', 'many'], '--nodes "many"'],
  [['--config', 'a.ts', '--log-level', 'loud'], '--log-level "loud"'],
])('refuses --watch with %j', async (args, text) => {
  const error = vi.fn();
  expect(await runProgram(['start', '--watch', ...args], {} as never, { out() {}, error })).toBe(2);
  expect(error).toHaveBeenCalledWith(expect.stringContaining(text));
});
