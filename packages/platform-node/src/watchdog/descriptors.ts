/*
 * The watchdog terminates a slow handler with a timeout of `node:vm`. Such a timeout opens file descriptors,
 * and Node.js aborts the process if too few are free. This file detects a shortage beforehand, so that the
 * watchdog can use the inspector's timeout instead. For a process that cannot use the inspector, this file
 * keeps *spare* descriptors open, and closes them just before each timeout starts.
 */
import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { readSoftLimit } from '../process-settings.ts';
import { performance } from '../real-timers.ts';

/** The event loop of a `vm` timeout opens up to five descriptors. The rest is a margin. */
const NEEDED_DESCRIPTORS = 8;
/**
 * Other threads can take descriptors right after a check, so they count as scarce once this share of the
 * limit is in use.
 */
const MAX_USED_SHARE = 1 / 2;
/**
 * A process at its limit frees and takes descriptors all the time, so they count as scarce for this long
 * after a failed check.
 */
const SCARCE_MS = 60_000;

/** Windows has no such limit, and the other runtimes need no descriptors for a timeout. */
const NEEDS_DESCRIPTORS =
  process.platform !== 'win32' && process.versions.bun === undefined && process.versions.deno === undefined;

let limit: number | undefined;
let scarceUntil = Number.NEGATIVE_INFINITY;
let spares: number[] = [];

/** Returns true if a `vm` timeout may find too few free descriptors. Node.js would then abort the process. */
export function areDescriptorsScarce(): boolean {
  if (!NEEDS_DESCRIPTORS) return false;
  if (performance.now() < scarceUntil) return true;
  const probes = openDescriptors();
  closeAll(probes);
  // The system assigns the lowest free number, so all numbers below that of the last probe were in use.
  const last = probes[NEEDED_DESCRIPTORS - 1];
  if (last !== undefined) {
    limit ??= readSoftLimit('open files');
    if (last < limit * MAX_USED_SHARE) return false;
  }
  scarceUntil = performance.now() + SCARCE_MS;
  return true;
}

/** Frees the spare descriptors for the duration of `run`. The first call has none yet. */
export function withSpareDescriptors<Result>(run: () => Result): Result {
  closeAll(spares.splice(0));
  try {
    return run();
  } finally {
    // A nested call has opened them already.
    if (NEEDS_DESCRIPTORS && spares.length === 0) spares = openDescriptors();
  }
}

/** Returns fewer than the needed descriptors if the system refuses more. */
function openDescriptors(): number[] {
  const descriptors: number[] = [];
  // The permission model usually lets a program read its own entry point.
  const path = process.permission?.has('fs.read', devNull) === false ? (process.argv[1] ?? '') : devNull;
  try {
    while (descriptors.length < NEEDED_DESCRIPTORS) descriptors.push(openSync(path, 'r'));
  } catch {
    // The caller sees the shortage.
  }
  return descriptors;
}

function closeAll(descriptors: readonly number[]): void {
  for (const descriptor of descriptors) closeSync(descriptor);
}
