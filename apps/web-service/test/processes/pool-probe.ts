/**
 * A module for `--import`, which keeps printing how long a trivial job has waited in the process's thread
 * pool.
 */
import { randomBytes } from 'node:crypto';

const PAUSE_MS = 100;

function probe(): void {
  const startedAt = performance.now();
  randomBytes(1, () => {
    console.log(`a pool job waited ${Math.round(performance.now() - startedAt)} ms`);
    setTimeout(probe, PAUSE_MS).unref();
  });
}

probe();
