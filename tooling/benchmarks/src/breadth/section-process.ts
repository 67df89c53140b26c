/** `node section-process.ts TASK` measures operations of one section, and prints a JSON line for each. */
import { exitedChildrenTime, processorTime, runningThreadsTime } from '../processor-time.ts';
import type { Environment, MeteredProcess, Operation, Section, SectionPlace, Start } from './section.ts';
import { SECTIONS } from './sections/index.ts';
import { entryPointOf } from './servers.ts';
import { timeStep } from './timing.ts';

export interface SectionTask extends SectionPlace {
  readonly section: string;
  readonly operations: readonly string[];
  readonly windowMs: number;
  readonly withFloors: boolean;
}

/** The CPU microseconds of one unit of an operation, or the reason why it has failed. */
export type Reading = { readonly us: number; readonly floorUs: number | null } | { readonly error: string };

/** A floor's code is simple, so it needs less time to give a steady figure. */
const FLOOR_WINDOW_SHARE = 1 / 4;

const task = JSON.parse(process.argv[2] ?? '{}') as SectionTask;

function readCpuMs(name: MeteredProcess): number {
  if (name === 'children') return exitedChildrenTime();
  if (name === 'self') {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000;
  }
  const { pids } = task.servers[name];
  // A floor's windows are too short for the coarser meter. Smalti needs that one, because its threads can
  // end.
  return name === 'redis' || name === 'bareHttp' ? runningThreadsTime(pids) : processorTime(pids);
}

async function measureSection<Context>(section: Section<Context>, environment: Environment): Promise<void> {
  const context = await section.open(environment);
  const stored = new Set<unknown>();

  async function measure(operation: Operation<Context>): Promise<Reading> {
    const { data, floor, width = 1, isCold = false, per: [, units] = ['call', 1] } = operation;
    async function time(
      start: Start<Context>,
      meters: readonly MeteredProcess[],
      share: number,
    ): Promise<number> {
      await using cleanUp = new AsyncDisposableStack();
      const readCpuUs = (): number => 1_000 * meters.reduce((sum, name) => sum + readCpuMs(name), 0);
      const timing = { readCpuUs, windowUs: 1_000 * task.windowMs * share, width, isCold };
      return (await timeStep(await start(context, cleanUp), timing)) / units;
    }
    if (!stored.has(data)) await data?.(context);
    stored.add(data);
    const us = await time(operation.start, operation.meters ?? section.meters, 1);
    if (floor === undefined || !task.withFloors) return { us, floorUs: null };
    return { us, floorUs: await time(floor.start, floor.meters ?? ['self'], FLOOR_WINDOW_SHARE) };
  }

  for (const operation of section.operations.filter(({ name }) => task.operations.includes(name))) {
    const reading = await measure(operation).catch((error: Error) => ({ error: error.message }));
    process.stdout.write(`${JSON.stringify(reading)}\n`);
  }
}

const environment: Environment = { ...task, library: await import(entryPointOf(task.root)) };
const selected = SECTIONS.find((each) => each(({ name }) => name === task.section));
await selected?.((section) => measureSection(section, environment));
