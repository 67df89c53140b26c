import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { residentBytes } from '@smalti/integration-tests/processes';
import type { Subject } from '../field/subject.ts';

/** What a node has of the machine. */
export interface Usage {
  readonly memoryBytes: number;
  readonly descriptors: number;
  readonly files: number;
  readonly fileBytes: number;
}

const MIB = 1024 * 1024;

/**
 * More than that is not what comes and goes by itself: heaps that were not collected lately, a segment that was begun, a
 * line of the page that is there only at times.
 */
const MORE = Object.freeze({
  memoryBytes: { factor: 1.25, and: 32 * MIB },
  descriptors: { factor: 1, and: 8 },
  files: { factor: 1.25, and: 8 },
  fileBytes: { factor: 1.25, and: 64 * MIB },
  heapBytes: { factor: 1.25, and: MIB },
  bufferBytes: { factor: 1.25, and: 8 * MIB },
  elements: { factor: 1.25, and: 500 },
  listeners: { factor: 1.25, and: 20 },
});

/** Of somebody whose growth is looked at. */
type Figures = Readonly<Partial<Record<keyof typeof MORE, number>>>;

export function usageOf({ node }: Subject): Usage {
  const sizes = readdirSync(node.place.data, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    // One that is removed meanwhile has no size.
    .map(({ parentPath, name }) => statSync(join(parentPath, name), { throwIfNoEntry: false })?.size ?? 0);
  return {
    memoryBytes: residentBytes(node.pid),
    descriptors: readdirSync(`/proc/${node.pid}/fd`).length,
    files: sizes.length,
    fileBytes: sizes.reduce((sum, size) => sum + size, 0),
  };
}

/** What each living node has. */
export function usagesOf(subjects: readonly Subject[]): ReadonlyMap<string, Usage> {
  return new Map(subjects.filter(({ node }) => node.alive).map((subject) => [subject.id, usageOf(subject)]));
}

/** Of each the least: what a process has only for a moment does not count. There must be one at least. */
export function leastOf<Of extends Figures>(all: readonly Of[]): Of {
  const names = Object.keys(all[0] ?? {}) as (keyof Of & keyof Figures)[];
  const least = names.map((name) => [name, Math.min(...all.map((each) => each[name] ?? 0))]);
  return Object.fromEntries(least) as Of;
}

/** What somebody has more of than before, and should not; a line each. */
export function growth<Of extends Figures>(id: string, before: Of, after: Of): string[] {
  return (Object.keys(before) as (keyof Of & keyof Figures)[])
    .filter((of) => (after[of] ?? 0) > (before[of] ?? 0) * MORE[of].factor + MORE[of].and)
    .map((of) => `${id} has ${after[of]} ${of} at the end, and had ${before[of]}`);
}

export function shown({ memoryBytes, descriptors, files, fileBytes }: Usage): string {
  return `${mebibytes(memoryBytes)}, ${descriptors} descriptors, ${files} files of ${mebibytes(fileBytes)}`;
}

export function mebibytes(bytes: number): string {
  return `${Math.round((10 * bytes) / MIB) / 10} MiB`;
}

/** Null is what did not come in time. */
export function shownMs(ms: number | null): string {
  return ms === null ? 'too long' : `${Math.round(ms)} ms`;
}
