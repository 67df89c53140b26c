import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { canMakeNamespaces } from '@smalti/integration-tests/processes';
import type { NemesisName } from '../plan/nemesis-name.ts';
import { FakeClock, fakeTimeLibrary } from './fake-clock.ts';
import { Tmpfs } from './tmpfs.ts';

const HOUR_MS = 3_600_000;

/** Lists what this machine lacks to run these nemeses (fault injectors). Each line names one missing capability and its remedy. */
export function missingAbilities(nemeses: readonly NemesisName[]): string[] {
  const missing: string[] = [];
  // Every node runs in a network namespace, whichever faults are enabled.
  if (!canMakeNamespaces()) {
    missing.push(
      'cannot create network namespaces: that needs Linux, root, and iproute2 (apt-get install iproute2)',
    );
  }
  if (nemeses.includes('disk-full')) missing.push(...lacking('disk-full', tryTmpfs));
  if (nemeses.includes('clock')) missing.push(...lacking('clock', tryFakeClock));
  return missing;
}

function lacking(nemesis: NemesisName, attempt: () => void): string[] {
  try {
    attempt();
    return [];
  } catch (error) {
    return [`${nemesis}: ${(error as Error).message.replace(/\s*\n\s*/g, ' ')}`];
  }
}

function tryTmpfs(): void {
  const directory = mkdtempSync(join(tmpdir(), 'smalti-chaos-ability-'));
  try {
    using tmpfs = new Tmpfs(directory, 4 * 1024 * 1024);
    tmpfs.fill();
    tmpfs.free();
  } catch (error) {
    const why = (error as Error).message;
    throw new Error(`cannot mount and fill a tmpfs: that needs root and permission to mount (${why})`);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Checks that libfaketime works with this Node.js binary: the wall clock must be an hour ahead, and the monotonic clock unchanged. */
function tryFakeClock(): void {
  const library = fakeTimeLibrary();
  if (library === null) throw new Error('libfaketime is not installed (apt-get install libfaketime)');
  const directory = mkdtempSync(join(tmpdir(), 'smalti-chaos-ability-'));
  try {
    const clock = new FakeClock(join(directory, 'clock'), library);
    clock.set(HOUR_MS);
    const script = 'console.log(JSON.stringify([Date.now(), Number(process.hrtime.bigint() / 1000000n)]))';
    const asked = spawnSync(process.execPath, ['-e', script], {
      encoding: 'utf8',
      env: { ...process.env, ...clock.env },
    });
    const [wall, monotonic] = JSON.parse(asked.stdout) as [number, number];
    const apart = Math.abs(wall - Date.now() - HOUR_MS);
    const other = Math.abs(monotonic - Number(process.hrtime.bigint() / 1_000_000n));
    if (apart > 60_000 || other > 60_000) throw new Error(`it is off by ${apart} ms and ${other} ms`);
  } catch (error) {
    throw new Error(`libfaketime does not move the clock of Node.js: ${(error as Error).message}`);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
