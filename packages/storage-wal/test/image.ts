import type { LogStore, SmaltiError } from '@smalti/core';
import { type CrashChoice, type SimDisk, Simulation } from '@smalti/simulator';
import { openWal, type WalOptions } from '../src/index.ts';
import { CallbackResult, NODE, SMALL_SEGMENTS } from './world.ts';

/** The result of opening a directory. */
export type OpenResult =
  { readonly store: LogStore; readonly sim: Simulation } | { readonly error: SmaltiError };

/** Copies a directory, applies `change` to the copy and opens it. The original is unchanged. */
export function openCopy(
  original: SimDisk,
  change: (copy: SimDisk) => void,
  options: WalOptions = SMALL_SEGMENTS,
): OpenResult {
  const { sim, copy } = cloneDisk(original);
  change(copy);
  while (sim.step());
  const reported = startOpening(sim, copy, options);
  if (!sim.runUntilSync(() => reported.settled, 600_000)) throw new Error('never told');
  return reported.error === null ? { store: reported.value as LogStore, sim } : { error: reported.error };
}

/**
 * Returns a copy of a directory that lost power while it was being opened, just before disk operation `stop`
 * (counted from 1). Returns null if opening finished earlier.
 */
export function interruptOpening(original: SimDisk, stop: number, choice: CrashChoice): SimDisk | null {
  const { sim, copy } = cloneDisk(original);
  let operations = 0;
  let crashed = false;
  copy.onOperation((_, stage) => {
    if (stage !== 'submitted' || ++operations !== stop) return;
    crashed = true;
    copy.crash(choice);
  });
  const reported = startOpening(sim, copy, SMALL_SEGMENTS);
  while (!reported.settled && !crashed && sim.step());
  return crashed ? copy : null;
}

function cloneDisk(original: SimDisk): { sim: Simulation; copy: SimDisk } {
  const sim = new Simulation();
  return { sim, copy: original.clone(sim) };
}

function startOpening(sim: Simulation, disk: SimDisk, options: WalOptions): CallbackResult<LogStore | null> {
  const { clock, scheduler, random, hasher } = sim.node('n1').ports;
  const reported = new CallbackResult<LogStore | null>();
  openWal({ disk, clock, scheduler, random, hasher, node: NODE, options }, reported.done);
  return reported;
}
