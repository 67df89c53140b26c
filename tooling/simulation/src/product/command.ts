import {
  BOOLEAN_FLAG,
  defineCommand,
  parseInteger,
  parseValues,
  SEED_FLAGS,
  selectSeeds,
} from '../command/flags.ts';
import { formatPromise } from './promises.ts';
import type { World } from './world.ts';

/** The prefix of a seed's name selects its kind. A seed of the keyspace has none. */
type Prefix = '' | 'service-' | 'paged-service-' | 'archive-';
type Seed = { readonly prefix: Prefix; readonly number: number };

const DEFAULT_SEEDS = 100;
/** A failure prints this many of the last lines of its timeline. */
const TIMELINE_LINES = 60;

const USAGE = `sim --product: simulates the whole product, with real nodes, servers and clients, under faults generated from a seed.

  --seeds N      run N seeds, starting at --first (default ${DEFAULT_SEEDS})
  --first N      the first seed (default 1)
  --hours H      run seeds for H hours of real time
  --seed N       run one seed, and print its whole timeline; a list such as 3,17 prints no timelines
  --service      run the seeds with a service instead: service-N and paged-service-N for each number N; --seed takes these names too
  --archive      run the seeds archive-N instead, which have forks, gaps and wrong clocks; the odd ones run a service

Every fourth seed runs in liveness mode. Exits with 0 if every promise held, with 1 if not, and with 2 if a flag is invalid.`;

/** The command `sim --product`. */
export const simulateProduct = defineCommand(USAGE, parseFlags, async ({ selected, isSingle }, print) => {
  const { drawPlan, drawServicePlan } = await import('./plan.ts');
  const { drawArchivePlan } = await import('./archive/seeds.ts');
  const { runPlan } = await import('./run.ts');
  const counts = new Map<string, number>();
  let [seeds, virtualMs] = [0, 0];
  const drawers = {
    '': drawPlan,
    'service-': (number: number) => drawServicePlan(number, false),
    'paged-service-': (number: number) => drawServicePlan(number, true),
    'archive-': drawArchivePlan,
  };
  for (const { prefix, number } of selected) {
    const world = await runPlan(drawers[prefix](number));
    seeds += 1;
    virtualMs += world.sim.now;
    for (const [name, count] of world.counts) counts.set(name, (counts.get(name) ?? 0) + count);
    const { violation } = world;
    if (isSingle || violation !== null)
      print(formatReport(world, isSingle ? Number.POSITIVE_INFINITY : TIMELINE_LINES));
    if (violation !== null) return 1;
    if (seeds % 25 === 0) print(`${seeds} seeds of the whole product, every promise held`);
  }
  for (const [name, count] of [...counts].sort()) print(`${String(count).padStart(9)}  ${name}`);
  print(`${seeds} seeds, ${Math.round(virtualMs / 60_000)} virtual minutes: every promise held`);
  return 0;
});

function formatReport({ plan, timeline, violation, sim }: World, maxLines: number): string {
  const { seed, ...rest } = plan;
  const lines = [
    ...timeline.slice(-maxLines),
    '',
    `seed ${seed}, digest ${sim.digest}: ${JSON.stringify(rest)}`,
  ];
  if (violation !== null) {
    lines.push(
      `seed ${seed} breaks ${violation.promise}: ${violation.text}`,
      `the promise: ${formatPromise(violation.promise)}`,
      `to replay it: pnpm sim --product --seed ${seed}`,
    );
  }
  return lines.join('\n');
}

/** @throws Error that names the invalid flag. */
function parseFlags(args: readonly string[]) {
  const values = parseValues(args, {
    ...SEED_FLAGS,
    product: BOOLEAN_FLAG,
    service: BOOLEAN_FLAG,
    archive: BOOLEAN_FLAG,
  });
  const seeds = selectSeeds(values, DEFAULT_SEEDS);
  const listed = values.seed?.split(',').map(parseSeed);
  const prefixes: Prefix[] = values.service ? ['service-', 'paged-service-'] : [];
  if (values.archive) prefixes.push('archive-');
  return {
    selected: withPrefixes(listed ?? seeds, prefixes.length > 0 ? prefixes : ['']),
    isSingle: listed?.length === 1,
  };
}

function parseSeed(text: string): Seed | number {
  const [, prefix, digits] = /^(service-|paged-service-|archive-)(.*)$/.exec(text) ?? [];
  const number = parseInteger('--seed', digits ?? text);
  return prefix === undefined ? number : { prefix: prefix as Prefix, number };
}

function* withPrefixes(seeds: Iterable<Seed | number>, prefixes: readonly Prefix[]): Iterable<Seed> {
  for (const seed of seeds)
    yield* typeof seed === 'number' ? prefixes.map((prefix) => ({ prefix, number: seed })) : [seed];
}
