import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { residentBytes } from '@smalti/integration-tests/processes';
import type { ChaosNode } from '../cluster/chaos-node.ts';

/** A node's resource use. */
export interface Usage {
  readonly memoryBytes: number;
  readonly descriptors: number;
  readonly files: number;
  readonly fileBytes: number;
}

const MIB = 1024 * 1024;

/**
 * The growth allowed for each figure. It covers normal fluctuation, such as uncollected garbage, a new
 * segment, or a temporary dashboard row.
 */
const ALLOWED_GROWTH = Object.freeze({
  memoryBytes: { factor: 1.25, and: 32 * MIB },
  descriptors: { factor: 1, and: 8 },
  files: { factor: 1.25, and: 8 },
  fileBytes: { factor: 1.25, and: 64 * MIB },
  heapBytes: { factor: 1.25, and: MIB },
  bufferBytes: { factor: 1.25, and: 8 * MIB },
  elements: { factor: 1.25, and: 500 },
  listeners: { factor: 1.25, and: 20 },
});

/** The resource figures of one process that are checked for growth. */
type CheckedUsage = Readonly<Partial<Record<keyof typeof ALLOWED_GROWTH, number>>>;

export function measureUsage({ server }: ChaosNode): Usage {
  const sizes = readdirSync(server.location.data, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    // A file that is removed meanwhile counts as empty.
    .map(({ parentPath, name }) => statSync(join(parentPath, name), { throwIfNoEntry: false })?.size ?? 0);
  return {
    memoryBytes: residentBytes(server.pid),
    descriptors: readdirSync(`/proc/${server.pid}/fd`).length,
    files: sizes.length,
    fileBytes: sizes.reduce((sum, size) => sum + size, 0),
  };
}

/** Returns the resource use of each running node. */
export function measureAllUsage(nodes: readonly ChaosNode[]): ReadonlyMap<string, Usage> {
  return new Map(nodes.filter(({ server }) => server.alive).map((node) => [node.id, measureUsage(node)]));
}

/** Returns the minimum of each figure, to ignore short spikes. Requires at least one sample. */
export function minimumUsage<Of extends CheckedUsage>(all: readonly Of[]): Of {
  const names = Object.keys(all[0] ?? {}) as (keyof Of & keyof CheckedUsage)[];
  const least = names.map((name) => [name, Math.min(...all.map((each) => each[name] ?? 0))]);
  return Object.fromEntries(least) as Of;
}

/** Lists unexpected growth between two samples, one line each. */
export function excessGrowth<Of extends CheckedUsage>(id: string, before: Of, after: Of): string[] {
  return (Object.keys(before) as (keyof Of & keyof CheckedUsage)[])
    .filter((of) => (after[of] ?? 0) > (before[of] ?? 0) * ALLOWED_GROWTH[of].factor + ALLOWED_GROWTH[of].and)
    .map((of) => `${id} has ${after[of]} ${of} at the end, and had ${before[of]}`);
}

export function formatUsage({ memoryBytes, descriptors, files, fileBytes }: Usage): string {
  return `${formatMib(memoryBytes)}, ${descriptors} descriptors, ${files} files of ${formatMib(fileBytes)}`;
}

export function formatMib(bytes: number): string {
  return `${Math.round((10 * bytes) / MIB) / 10} MiB`;
}

/** Formats a duration. Null means that it timed out. */
export function formatMs(ms: number | null): string {
  return ms === null ? 'too long' : `${Math.round(ms)} ms`;
}
