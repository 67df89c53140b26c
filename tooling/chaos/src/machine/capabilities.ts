import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { faketimePath, REQUIREMENTS, type RequirementName, unmet } from '@smalti/config/requirements';
import type { NemesisName } from '../plan/nemesis-name.ts';
import { FakeClock } from './fake-clock.ts';

const HOUR_MS = 3_600_000;

/**
 * Returns what these nemeses (fault injectors) need. Every node runs in a network namespace, whichever faults
 * are enabled.
 */
export function requirementsOf(nemeses: readonly NemesisName[]): RequirementName[] {
  return [
    'namespaces',
    ...(nemeses.includes('disk-full') ? (['mounts'] as const) : []),
    ...(nemeses.includes('clock') ? (['faketime'] as const) : []),
  ];
}

/** Lists what this machine lacks to run these nemeses, and to meet the `other` requirements. */
export function missingCapabilities(
  nemeses: readonly NemesisName[],
  ...other: readonly RequirementName[]
): string[] {
  const missing = unmet(...requirementsOf(nemeses), ...other).map((name) => {
    const { what, debian } = REQUIREMENTS[name];
    return `missing: ${what}${debian === undefined ? '' : ` (apt-get install ${debian})`}`;
  });
  const library = nemeses.includes('clock') ? faketimePath() : undefined;
  return library === undefined ? missing : [...missing, ...probeFakeClock(library)];
}

/**
 * Checks that libfaketime works with this Node.js binary: the wall clock must be an hour ahead, and the
 * monotonic clock unchanged.
 */
function probeFakeClock(library: string): string[] {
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
    return [];
  } catch (error) {
    return [`libfaketime does not move the clock of Node.js: ${(error as Error).message}`];
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
