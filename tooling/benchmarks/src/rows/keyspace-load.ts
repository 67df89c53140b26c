import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { NODE_OPTIONS } from '../node-options.ts';
import { makeScratch, removeScratch } from '../scratch.ts';
import { Worker } from '../systems/child.ts';
import { programPath } from '../systems/program.ts';
import { ROOT } from '../systems/smalti.ts';
import type { Build, Measured, Row } from './row.ts';

const KEYS = 1_000_000;
/** For each line, whether its keys expire. */
const LINES: ReadonlyMap<string, boolean> = new Map([
  ['a million keys with scattered expiries', true],
  ['a million keys without expiries', false],
]);

async function runProgram<T>(...args: readonly string[]): Promise<T> {
  const worker = new Worker(process.execPath, [programPath('keyspace-load.ts'), ...args], { NODE_OPTIONS });
  try {
    return await worker.next<T>();
  } finally {
    await worker.kill();
  }
}

/** This checkout writes each checkpoint once, and every build loads it in a new process. */
export function keyspaceLoadRow(builds: readonly Build[]): Row {
  let directory: string | null = null;
  return {
    name: 'keyspace-load',
    title: "Load of the keyspace from a checkpoint's chunks in memory, keys of 100 B",
    unit: 'ms',
    each: 'key',
    lines: [...LINES.keys()],
    contenders: builds.map(({ name, about, root }) => ({
      name,
      about,
      needs: [],
      async measure({ share }) {
        directory ??= makeScratch();
        const lines = new Map<string, Measured>();
        for (const [line, expires] of LINES) {
          const file = join(directory, `expires-${expires}`);
          if (!existsSync(file)) await runProgram('write', ROOT, file, `${KEYS * share}`, `${expires}`);
          lines.set(line, await runProgram<Measured>('load', root, file));
        }
        return lines;
      },
      async close() {
        if (directory !== null) removeScratch(directory);
        directory = null;
      },
    })),
  };
}
