import { readFileSync } from 'node:fs';

/** Returns the resident set size of a process, or with `VmHWM` its peak, in bytes. */
export function residentMemory(pid: number, field: 'VmRSS' | 'VmHWM' = 'VmRSS'): number {
  const kilobytes = new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(
    readFileSync(`/proc/${pid}/status`, 'latin1'),
  )?.[1];
  return Number(kilobytes) * 1024;
}
