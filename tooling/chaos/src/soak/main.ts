/**
 * Applies long-lasting faults one after another under load, and checks that resource use has not grown by the
 * end:
 *
 *     pnpm test:soak [--minutes 60] [--kills] [--snapshots DIR]
 *
 * With `--kills`, a node is killed every minute instead, while another node's dashboard is open in Chromium.
 * Live and resident memory are printed at the start, middle and end. With `--snapshots`, heap snapshots are
 * written at those points too.
 */
import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { missingCapabilities } from '../machine/capabilities.ts';
import { runKills } from './run-kills.ts';
import { runSoak } from './run-soak.ts';

const MINUTE_MS = 60_000;

interface SoakFlags {
  readonly minutes: number;
  readonly kills: boolean;
  readonly snapshots: string | null;
}

/** Parses the arguments. A string result is an error message. */
function parseFlags(args: readonly string[]): SoakFlags | string {
  try {
    const { values } = parseArgs({
      args: [...args],
      options: {
        minutes: { type: 'string', default: '60' },
        kills: { type: 'boolean', default: false },
        snapshots: { type: 'string' },
      },
    });
    const minutes = Number(values.minutes);
    const snapshots = values.snapshots === undefined ? null : resolve(values.snapshots);
    return minutes >= 1 && minutes <= 1_440
      ? { minutes, kills: values.kills, snapshots }
      : `--minutes must be a number from 1 to 1440, not '${values.minutes}'`;
  } catch (error) {
    return (error as Error).message;
  }
}

function missingRequirements({ kills }: SoakFlags): string[] {
  return kills ? missingCapabilities([], 'chromium') : missingCapabilities(['disk-full', 'clock']);
}

async function main(): Promise<number> {
  const wanted = parseFlags(process.argv.slice(2));
  const missing = typeof wanted === 'string' ? [wanted] : missingRequirements(wanted);
  for (const line of missing) console.error(`soak: ${line}`);
  if (typeof wanted === 'string' || missing.length > 0) return 2;
  const print = (line: string): void => console.log(`${new Date().toISOString().slice(11, 19)} ${line}`);
  const run = wanted.kills ? runKills : runSoak;
  const { minutes, snapshots } = wanted;
  if (snapshots !== null) mkdirSync(snapshots, { recursive: true });
  const faults = await run({ lengthMs: minutes * MINUTE_MS, snapshots, print });
  for (const fault of faults) console.log(`WRONG: ${fault}`);
  if (faults.length === 0) console.log('nothing was wrong');
  return faults.length === 0 ? 0 : 1;
}

// Cleanup runs in exit handlers, which do not run if a signal kills the process, so handle signals by
// exiting.
for (const [signal, code] of [
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const) {
  process.once(signal, () => process.exit(code));
}
process.exitCode = await main();
