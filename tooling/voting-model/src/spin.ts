import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const MODEL_FILE = 'voting.pml';
const MAX_MEMORY_MIB = 4096;

/** The result of one search. A counterexample lists its steps, and ends with the violated property. */
export type Outcome =
  | { readonly kind: 'safe'; readonly states: number }
  | { readonly kind: 'counterexample'; readonly states: number; readonly steps: readonly string[] }
  | { readonly kind: 'incomplete'; readonly output: string };

/** Returns the required programs that are not installed. */
export function missingPrograms(): string[] {
  const versionFlags = { spin: '-V', gcc: '--version' };
  return Object.entries(versionFlags)
    .filter(([program, flag]) => spawnSync(program, [flag]).status !== 0)
    .map(([program]) => program);
}

/** Generates, compiles and runs Spin's verifier, `pan`, for the model with these macros. */
export function search(macros: Readonly<Record<string, number>>): Outcome {
  const cwd = mkdtempSync(join(tmpdir(), 'smalti-model-'));
  const run = (program: string, ...args: string[]) => execFileSync(program, args, { cwd, encoding: 'utf8' });
  const defines = Object.entries(macros).map(([name, value]) => `-D${name}=${value}`);
  try {
    copyFileSync(join(import.meta.dirname, '..', MODEL_FILE), join(cwd, MODEL_FILE));
    run('spin', ...defines, '-a', MODEL_FILE);
    // Every step uses global variables, so partial order reduction would gain nothing.
    run('gcc', '-w', '-O2', '-DSAFETY', '-DNOREDUCE', `-DMEMLIM=${MAX_MEMORY_MIB}`, '-o', 'pan', 'pan.c');
    // With -E, a run may end when it reaches the bounds.
    const { stdout, stderr } = spawnSync(join(cwd, 'pan'), ['-E', '-n', '-w24'], { cwd, encoding: 'utf8' });
    return parseOutcome(`${stdout}${stderr}`, () => run('spin', ...defines, '-T', '-B', '-t', MODEL_FILE));
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

/**
 * Interprets the output of `pan`, which reports `errors: 0` even if it ran out of memory or depth.
 *
 * @param replay returns what the model prints during the counterexample.
 */
export function parseOutcome(output: string, replay: () => string): Outcome {
  const states = Number(/^ *(\S+) states, stored/m.exec(output)?.[1]);
  if (output.includes('assertion violated')) {
    const lines = replay().split('\n');
    // An array index that is out of range fails an assertion too, but violates no property.
    const end = lines.findIndex((line) => line.startsWith('violated: '));
    if (end >= 0) return { kind: 'counterexample', states, steps: lines.slice(0, end + 1) };
  }
  const isCutShort = /Search not completed|max search depth too small/.test(output);
  const isExhaustive = output.includes('Full statespace search') && !isCutShort && states > 0;
  return isExhaustive && /errors: 0$/m.test(output)
    ? { kind: 'safe', states }
    : { kind: 'incomplete', output };
}
