/**
 * Runs the seeds of one bug until one shows its symptom: `node search-process.ts <request as JSON>`. Each
 * search needs a process of its own, because modules cannot be unloaded. The parent receives a message for
 * each seed that has a problem.
 */
import { enableCompileCache, registerHooks } from 'node:module';
import type { SeededRun } from './bug.ts';
import { loadList } from './catalogue.ts';
import { plant, sourcesForSearch } from './plant.ts';
import type { SearchRequest, SeedProblem } from './search.ts';

const { listFile, id, isPlanted, first, count } = JSON.parse(process.argv[2] ?? '') as SearchRequest;
const bug = (await loadList(listFile)).find((each) => each.id === id);
if (bug === undefined) throw new Error(`${listFile} has no bug ${id}`);

process.on('disconnect', () => process.exit(1));
enableCompileCache();
if (isPlanted) plant(sourcesForSearch(bug));
const loadedFiles = new Set<string>();
registerHooks({
  load: (url, context, next) => {
    if (/^file:.*\.[jt]s$/.test(url) && !url.includes('/node_modules/')) loadedFiles.add(url);
    return next(url, context);
  },
});

for (let seed = first; seed < first + count; seed++) {
  const problems = await findProblems(bug.run, seed);
  const matching = problems.find((problem) => bug.symptom.test(problem));
  const text = matching ?? problems[0];
  if (text === undefined) continue;
  // A module that failed to load throws again here and ends the process, so its error never passes for a
  // symptom.
  for (const url of loadedFiles) await import(url);
  const problem: SeedProblem = { seed, text, isSymptom: matching !== undefined };
  await new Promise((sent) => process.send?.(problem, sent));
  if (problem.isSymptom) break;
}
// A failed run may leave timers behind.
process.exit(0);

async function findProblems(run: SeededRun, seed: number): Promise<readonly string[]> {
  try {
    return (await run(seed)) ?? [];
  } catch (error) {
    return [error instanceof Error ? error.message : String(error)];
  }
}
