import { fork } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LockOrder } from '../src/locking-program.ts';
import { LAST_RELEASE } from '../src/released.ts';
import { unpackPackages } from '../src/released-packages.ts';

const PROGRAM = join(import.meta.dirname, '../src/locking-program.ts');
const TODAY = join(import.meta.dirname, '../../../packages/platform-node/src/index.ts');

/**
 * The scripts that stand in for `flock`. The noisy one works, like a program whose loader prints a warning.
 */
const FLOCK_SCRIPTS = {
  working: `PATH='${process.env.PATH}' exec flock "$@"`,
  noisy: `echo 'a library cannot be preloaded' >&2; PATH='${process.env.PATH}' exec flock "$@"`,
  failing: `echo 'flock: not implemented' >&2; exit 1`,
  missing: null,
};

interface Host {
  readonly name: string;
  /** The last release never uses `node:ffi`. */
  readonly code: 'today' | 'today without node:ffi' | 'the last release';
  readonly flock: keyof typeof FLOCK_SCRIPTS;
}

const HOSTS: readonly Host[] = (['today', 'today without node:ffi', 'the last release'] as const).flatMap(
  (code) =>
    (['working', 'noisy', 'failing', 'missing'] as const).map((flock) => ({
      name: `${code}, with a ${flock} flock`,
      code,
      flock,
    })),
);

function canFlock({ code, flock }: Host): boolean {
  return code === 'today' || flock === 'working' || flock === 'noisy';
}

/**
 * The last release deletes a lock file that it cannot test, and only the lock of `node:ffi` stops it earlier.
 */
function intrudesAfterCopy(holder: Host, second: Host): boolean {
  const isBlind = second.code === 'the last release' && second.flock !== 'working';
  return isBlind && holder.code !== 'today' && canFlock(holder);
}

describe.runIf(process.platform === 'linux')('the lock of a directory', { timeout: 60_000 }, () => {
  let root: string;
  const ends: (() => Promise<unknown>)[] = [];
  const others = new Map<Host, Awaited<ReturnType<typeof start>>>();

  async function start({ code, flock }: Host) {
    const entry =
      code === 'the last release' ? join(root, 'node_modules/@smalti/platform-node/dist/index.js') : TODAY;
    const flags = code === 'today without node:ffi' ? ['--no-experimental-ffi'] : [];
    const child = fork(PROGRAM, [pathToFileURL(entry).href], {
      execArgv: ['--conditions=@smalti/source', ...flags],
      env: { PATH: join(root, flock) },
    });
    const exited = once(child, 'exit');
    const crash = () => (child.kill('SIGKILL') ? exited : Promise.resolve());
    ends.push(crash);
    await once(child, 'message');
    const ask = async (action: LockOrder['action'], directory: string): Promise<string> => {
      child.send({ action, directory });
      return (await once(child, 'message'))[0];
    };
    return { ask, crash };
  }

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'smalti-hosts-'));
    unpackPackages(LAST_RELEASE, join(root, 'node_modules'));
    for (const [name, script] of Object.entries(FLOCK_SCRIPTS)) {
      mkdirSync(join(root, name));
      if (script !== null)
        writeFileSync(join(root, name, 'flock'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    }
    for (const host of HOSTS) others.set(host, await start(host));
  }, 120_000);

  afterAll(async () => {
    await Promise.all(ends.map((end) => end()));
    rmSync(root, { recursive: true });
  });

  it.each(HOSTS)('excludes each host, and is free after a crash, if its holder is $name', async (host) => {
    const holder = await start(host);
    const lockNew = async (): Promise<string> => {
      const directory = mkdtempSync(join(root, 'data-'));
      expect(await holder.ask('lock', directory)).toBe('done');
      return directory;
    };
    const leftovers = new Map<Host, string[]>();
    for (const [second, { ask }] of others) {
      const [directory, copy] = [await lockNew(), mkdtempSync(join(root, 'copy-'))];
      const files = readdirSync(directory);
      expect(await ask('lock', directory), second.name).toMatch(/^locked/);
      await holder.ask('copy', directory);
      if (!intrudesAfterCopy(host, second))
        expect(await ask('lock', directory), `${second.name}, after a copy`).toMatch(/^locked/);
      expect(readdirSync(directory), second.name).toEqual(files);
      cpSync(directory, copy, { recursive: true, filter: (path) => !statSync(path).isSocket() });
      leftovers.set(second, [directory, copy]);
    }
    await holder.crash();

    for (const [second, directories] of leftovers) {
      for (const directory of directories) {
        const restart = () => others.get(second)?.ask('lock', directory);
        // Only a change of the image can leave a file that the next host cannot test.
        if (canFlock(host) && !canFlock(second) && second.code !== 'the last release') {
          const marker = join(directory, '.smalti-lock.flock');
          expect(await restart(), second.name).toMatch(new RegExp(`^locked.*delete ${marker}$`));
          rmSync(marker);
        }
        expect(await restart(), `${second.name}, after a crash`).toBe('done');
      }
    }
  });
});
