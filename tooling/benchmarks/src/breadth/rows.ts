/**
 * Turns each section into a row of the harness, whose lines are its operations and whose systems are builds.
 */
import { join } from 'node:path';
import { REDIS } from '../rows/peers.ts';
import type { Build, Measured, Row, RunSize } from '../rows/row.ts';
import { makeScratch, removeScratch } from '../scratch.ts';
import { Worker } from '../systems/child.ts';
import { LARGE_SIZE } from './data.ts';
import type { OperationFacts } from './section.ts';
import type { Reading, SectionTask } from './section-process.ts';
import { SECTIONS } from './sections/index.ts';
import { type ServerName, type ServerPlace, startServer } from './servers.ts';

/** The key of a floor's CPU microseconds in `Measured.more`. */
export const FLOOR_US = 'floor µs';
/** A full run has windows of 200 ms. */
const WINDOWS_PER_RUN = 15;

export interface BreadthRow extends Row {
  readonly operations: readonly OperationFacts[];
}

interface SelectedSection {
  readonly name: string;
  readonly servers: readonly ServerName[];
  readonly operations: readonly OperationFacts[];
}

/**
 * Returns a row for each section with an operation whose "section: name" matches the pattern.
 * @param onFailure is called for an operation that has failed. The others are still measured.
 */
export function breadthRows(
  builds: readonly Build[],
  pattern: RegExp,
  onFailure: (text: string) => void,
): BreadthRow[] {
  return SECTIONS.flatMap((each) => {
    const { name, servers, operations: all } = each<SelectedSection>((section) => section);
    const operations = all.filter((operation) => pattern.test(`${name}: ${operation.name}`));
    if (operations.length === 0) return [];
    const contenders = builds.map((build, at) => ({
      ...build,
      needs: servers.includes('redis') ? REDIS.needs : [],
      measure: (size: RunSize) =>
        measureBuild({ name, servers, operations }, build, size, at === 0, onFailure),
    }));
    const lines = operations.map((operation) => operation.name);
    return {
      name,
      title: 'CPU time for each unit',
      unit: 'ms',
      each: 'unit',
      slow: true,
      lines,
      contenders,
      operations,
    };
  });
}

async function measureBuild(
  section: SelectedSection,
  { name: build, root }: Build,
  { ms, share }: RunSize,
  withFloors: boolean,
  onFailure: (text: string) => void,
): Promise<Map<string, Measured>> {
  await using stack = new AsyncDisposableStack();
  const directory = stack.adopt(makeScratch(), removeScratch);
  const servers = {} as Record<ServerName, ServerPlace>;
  for (const name of section.servers) servers[name] = await startServer(name, root, stack);
  const operations = section.operations.map(({ name }) => name);
  const place = { root, directory, servers, size: LARGE_SIZE * share };
  const task: SectionTask = {
    ...place,
    section: section.name,
    operations,
    windowMs: ms / WINDOWS_PER_RUN,
    withFloors,
  };
  const args = [join(import.meta.dirname, 'section-process.ts'), JSON.stringify(task)];
  const worker = stack.adopt(new Worker(process.execPath, args), (each) => each.kill());
  const measured = new Map<string, Measured>();
  for (const name of operations) {
    const reading = await worker.next<Reading>();
    if ('error' in reading) onFailure(`${section.name}: ${name}: ${build}: ${reading.error}`);
    else {
      const more = reading.floorUs === null ? {} : { [FLOOR_US]: reading.floorUs };
      measured.set(name, { value: reading.us / 1_000, cpuUs: reading.us, latency: null, loadUs: null, more });
    }
  }
  return measured;
}
