import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { SeededRun } from './bug.ts';
import type { ListedBug } from './catalogue.ts';

const DEFAULT_MAX_SEEDS = 40;
/** A search that takes this long is in an endless loop, even on a busy machine. */
const SEARCH_TIMEOUT_MS = 3_000_000;

/** The job of `search-process.ts`. */
export interface SearchRequest {
  readonly listFile: string;
  readonly id: string;
  /** This is false in a control run. */
  readonly isPlanted: boolean;
  readonly first: number;
  readonly count: number;
}

export interface SeedProblem {
  readonly seed: number;
  readonly text: string;
  readonly isSymptom: boolean;
}

export interface Verdict {
  readonly isFound: boolean;
  /** These lines describe what found the bug, or why nothing did. */
  readonly lines: readonly string[];
}

/**
 * Runs the finders of bugs. A bug is found if its finder shows the symptom with the bug, and passes a control
 * run without it.
 */
export class BugSearch {
  /** The problems of each control run, by finder and by seed. */
  readonly #controlRuns = new Map<SeededRun, Map<number, Promise<readonly SeedProblem[]>>>();

  /** @param first replaces the recorded seed as the start of the search. */
  async find(bug: ListedBug, first?: number): Promise<Verdict> {
    try {
      return await this.#search(bug, first);
    } catch (error) {
      return notFound((error as Error).message);
    }
  }

  async #search(bug: ListedBug, first = bug.seed ?? 1): Promise<Verdict> {
    const { listFile, id, maxSeeds = DEFAULT_MAX_SEEDS } = bug;
    const problems = await runSeeds({ listFile, id, isPlanted: true, first, count: maxSeeds });
    const found = problems.find(({ isSymptom }) => isSymptom);
    if (found === undefined) {
      const others = problems.map(({ seed, text }) => `seed ${seed} has another problem: ${firstLine(text)}`);
      return notFound(`seeds ${first} to ${first + maxSeeds - 1} do not show ${bug.symptom}`, ...others);
    }
    const { seed } = found;
    throwOnStaleName(found.text);
    const [problem] = await this.#runControl(bug, seed);
    if (problem !== undefined)
      return notFound(`seed ${seed} fails without the bug: ${firstLine(problem.text)}`);
    const advice = seed === (bug.seed ?? 1) ? [] : [`record \`seed: ${seed}\` for this bug`];
    return { isFound: true, lines: [`found by seed ${seed}: ${firstLine(found.text)}`, ...advice] };
  }

  /** Starts a control run, unless an identical one was started for another bug. */
  #runControl({ run, listFile, id }: ListedBug, seed: number): Promise<readonly SeedProblem[]> {
    const controls = this.#controlRuns.get(run) ?? new Map<number, Promise<readonly SeedProblem[]>>();
    const control = controls.get(seed) ?? runSeeds({ listFile, id, isPlanted: false, first: seed, count: 1 });
    this.#controlRuns.set(run, controls.set(seed, control));
    return control;
  }
}

/**
 * Returns the problems of the requested seeds.
 * @throws Error if their process crashes or times out.
 */
async function runSeeds(request: SearchRequest): Promise<readonly SeedProblem[]> {
  const child = fork(join(import.meta.dirname, 'search-process.ts'), [JSON.stringify(request)], {
    execArgv: ['--no-warnings', '--min-semi-space-size=64', '--max-semi-space-size=64'],
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    timeout: SEARCH_TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  // A seed blocks the child's event loop, so the child cannot notice that its parent is gone.
  const kill = (): void => void child.kill('SIGKILL');
  process.once('exit', kill);
  const problems: SeedProblem[] = [];
  child.on('message', (problem: SeedProblem) => problems.push(problem));
  const [[code, signal], errors] = await Promise.all([
    once(child, 'close'),
    child.stderr && text(child.stderr),
  ]).finally(() => process.off('exit', kill));
  if (code === 0) return problems;
  const run = request.isPlanted ? 'the search' : 'the control run';
  if (child.killed) throw new Error(`${run} timed out after ${SEARCH_TIMEOUT_MS} ms`);
  throw new Error(`${run} crashed with ${signal ?? `exit code ${code}`}:\n${errors?.trim()}`);
}

/** @throws Error if the problem shows that the change refers to a name that the source no longer has. */
function throwOnStaleName(problem: string): void {
  const [unknown] = /\S+ is not (defined|a function)/.exec(problem) ?? [];
  if (unknown !== undefined) throw new Error(`the change uses an unknown name: ${unknown}`);
}

function notFound(reason: string, ...details: readonly string[]): Verdict {
  return { isFound: false, lines: [`NOT FOUND: ${reason}`, ...details] };
}

/** Returns the first line without its control characters, because a problem may quote binary data. */
function firstLine(text: string): string {
  return text.replace(/\n.*/s, '').replaceAll(/\p{Cc}/gu, ' ');
}
