import { execFileSync } from 'node:child_process';
import { mkdirSync, renameSync, rmSync } from 'node:fs';

/** Copies a cluster's files, and waits for the disk, so that no measurement competes with these writes. */
export function copyCluster(from: string, to: string): void {
  execFileSync('cp', ['--archive', '--no-target-directory', from, to]);
  execFileSync('sync', ['--file-system', to]);
}

/**
 * Copies the files of a running cluster, whose processes are suspended meanwhile. An interrupted copy never
 * gets the name `to`.
 */
export function saveCluster(pids: readonly number[], from: string, to: string): void {
  const partial = `${to}.partial`;
  rmSync(partial, { recursive: true, force: true });
  mkdirSync(partial, { recursive: true });
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  copyCluster(from, partial);
  for (const pid of pids) process.kill(pid, 'SIGCONT');
  renameSync(partial, to);
}
