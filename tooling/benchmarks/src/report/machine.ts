import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { cpus, release, totalmem } from 'node:os';
import { SCRATCH_ROOT } from '../scratch.ts';
import { ROOT } from '../systems/smalti.ts';

function runForOutput(command: string, ...args: readonly string[]): string {
  try {
    return execFileSync(command, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim();
  } catch {
    return '';
  }
}

/** Returns the file system of the longest mount point that contains the directory. */
export function fileSystemOf(directory: string, mounts: string): string {
  const places = mounts
    .split('\n')
    .map((line) => line.split(' '))
    .map(([, place = '', type = '']) => ({ place, type }))
    .filter(({ place }) => place !== '' && `${directory}/`.startsWith(place === '/' ? '/' : `${place}/`));
  return places.toSorted((a, b) => a.place.length - b.place.length).at(-1)?.type ?? 'unknown';
}

/** Returns true if the data directory is in memory, so that nothing waits for a disk. */
export function hasNoDisk(): boolean {
  return fileSystemOf(SCRATCH_ROOT, readFileSync('/proc/mounts', 'utf8')) === 'tmpfs';
}

/** Describes the date, machine and software of a run. */
export function describeMachine(now: Date): string {
  const fileSystem = fileSystemOf(SCRATCH_ROOT, readFileSync('/proc/mounts', 'utf8'));
  const redis = /v=(\S+)/.exec(runForOutput('redis-server', '--version'))?.[1];
  const commit = runForOutput('git', '-C', ROOT, 'log', '-1', '--format=%h');
  const parts = [
    `${cpus().length} cores (${cpus()[0]?.model.trim()})`,
    `${Math.round(totalmem() / 1024 ** 3)} GiB`,
    fileSystem,
    `Linux ${release()}`,
    `Node.js ${process.versions.node}`,
    ...(redis === undefined ? [] : [`redis ${redis}`]),
  ];
  const day = now.toLocaleDateString('en-GB', { day: 'numeric', month: 'long', year: 'numeric' });
  return `${day}${commit === '' ? '' : `, commit ${commit}`}: ${parts.join(', ')}`;
}
