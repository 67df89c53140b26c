/** The steps of the scale benchmark. Each prepares its own conditions, so any selection of them can run. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Deployment } from './deployment.ts';
import type { EngineReport, LoadFigures } from './engine-process.ts';
import type { EngineWorker } from './engine-worker.ts';
import { HOT_DOCUMENTS, type OperationName, RANGE_DOCUMENTS } from './operations.ts';

/** Figures by column heading. */
type Columns = Readonly<Record<string, number>>;

interface StepResult {
  readonly cpuMs: number;
  readonly more: Columns;
}

export interface Step {
  /** The name used with `--steps`. */
  readonly name: string;
  /** The step's line in the table, in which `#` stands for the count. */
  readonly label: string;
  /** Returns the number of operations for a state with this many documents. */
  count(documents: number): number;
  /** If true, SQLite has no counterpart of this step. */
  readonly isSmaltiOnly?: boolean;
  run(deployment: Deployment, count: number): Promise<StepResult>;
}

/**
 * A joining member gets this time to come online for each megabyte of the state, but at least the minimum.
 */
const JOIN_MS_PER_MEGABYTE = 400;
const MIN_JOIN_MS = 240_000;
const UPDATES_PER_JOIN_CHECK = 2_000;
const ARCHIVE_SCAN_MS = 2_000;

/** Measures one process during `work`, which performs `count` operations and may return further columns. */
async function measure(
  worker: EngineWorker,
  count: number,
  work: () => Promise<Columns>,
): Promise<StepResult> {
  const before = await worker.run({ type: 'report' });
  const columns = await work();
  const { cpuMs, status } = await worker.run({ type: 'report' });
  const reads = status && {
    'chunk reads each': (status.chunkReads - (before.status?.chunkReads ?? 0)) / count,
  };
  return { cpuMs: cpuMs - before.cpuMs, more: { ...reads, ...columns, ...worker.readResources() } };
}

function describeCalls({ longestCallMs, longestCallCpuMs }: LoadFigures): Columns {
  return { 'longest call s': longestCallMs / 1_000, 'longest call CPU s': longestCallCpuMs / 1_000 };
}

function describeStart(worker: EngineWorker, { ms, cpuMs }: Pick<EngineReport, 'ms' | 'cpuMs'>): StepResult {
  return { cpuMs, more: { 'online after s': ms / 1_000, ...worker.readResources() } };
}

function measureReads(operation: OperationName): Step['run'] {
  return (deployment, count) =>
    measure(deployment.leader, count, async () => describeCalls(await deployment.load(operation, count)));
}

function measureWrites(operation: OperationName): Step['run'] {
  return async (deployment, count) => {
    await deployment.untilCollecting();
    const { leader } = deployment;
    return measure(leader, count, async () => {
      const before = leader.writtenBytes;
      const load = await deployment.load(operation, count);
      await deployment.settle();
      const amplification = (leader.writtenBytes - before) / load.changedBytes;
      return { ...describeCalls(load), ...(load.changedBytes > 0 && { 'B written / B': amplification }) };
    });
  };
}

async function measureQueue(deployment: Deployment, count: number): Promise<StepResult> {
  await deployment.load('addJob', 2 * count);
  await deployment.settle();
  return measureWrites('replaceOldestJob')(deployment, count);
}

async function measureCheckpoints(deployment: Deployment, count: number): Promise<StepResult> {
  await deployment.untilCollecting();
  // The first two checkpoints release the garbage of earlier steps.
  await deployment.checkpointSingleChanges(2);
  return measure(deployment.leader, count, async () => {
    await deployment.checkpointSingleChanges(count);
    return {};
  });
}

async function measureRestart(deployment: Deployment, hotUpdates: number): Promise<StepResult> {
  await deployment.settle();
  await deployment.load('updateHot', hotUpdates);
  const report = await deployment.restart();
  return describeStart(deployment.leader, report);
}

function measureCatchUp(deployment: Deployment, count: number): Promise<StepResult> {
  const { leader } = deployment;
  return deployment.withJoiner(async (joiner) => {
    const untilCaughtUp = async (): Promise<void> => {
      const target = await leader.status();
      await joiner.untilStatus(({ applied, root }) => applied >= target.applied && root === target.root);
    };
    await joiner.nextReport();
    await deployment.compactLog();
    await untilCaughtUp();
    await joiner.untilIdle();
    return measure(joiner, count, async () => {
      joiner.signal('SIGSTOP');
      await leader.untilStatus(({ peers }) => peers === 0);
      await deployment.load('update', count);
      await deployment.compactLog();
      joiner.signal('SIGCONT');
      await untilCaughtUp();
      return {};
    });
  });
}

function measureBusyJoin(deployment: Deployment): Promise<StepResult> {
  return deployment.withJoiner(async (joiner) => {
    const timeoutMs = Math.max(MIN_JOIN_MS, joiner.options.megabytes * JOIN_MS_PER_MEGABYTE);
    const deadline = performance.now() + timeoutMs;
    let isJoining = true;
    const keepWriting = async (): Promise<void> => {
      while (isJoining && performance.now() < deadline)
        await deployment.load('update', UPDATES_PER_JOIN_CHECK);
      if (isJoining)
        deployment.warnings.add(
          `the new member was not online until the writes stopped after ${timeoutMs / 1_000} s`,
        );
    };
    const online = joiner.nextReport().finally(() => {
      isJoining = false;
    });
    const [report] = await Promise.all([online, keepWriting()]);
    return describeStart(joiner, report);
  });
}

/**
 * Adds the sizes of an archive's finished objects to `sizes`, and returns the sum, which includes objects
 * that are deleted by now.
 */
function scanArchive(directory: string, sizes: Map<string, number>): number {
  const scanFolder = (folder: string): void => {
    try {
      for (const entry of readdirSync(folder, { withFileTypes: true })) {
        const path = join(folder, entry.name);
        if (entry.name.startsWith('.') || sizes.has(path)) continue;
        if (entry.isDirectory()) scanFolder(path);
        else sizes.set(path, statSync(path, { throwIfNoEntry: false })?.size ?? 0);
      }
    } catch (error) {
      // Retention may delete a folder during the scan.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  };
  scanFolder(directory);
  return [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
}

async function measureArchivedUpdates(deployment: Deployment, count: number): Promise<StepResult> {
  const archive = await deployment.enableArchive();
  await deployment.untilCollecting();
  const sizes = new Map<string, number>();
  const before = scanArchive(archive, sizes);
  const scanner = setInterval(() => scanArchive(archive, sizes), ARCHIVE_SCAN_MS);
  return measure(deployment.leader, count, async () => {
    const load = await deployment.load('update', count);
    // The last checkpoint counts too, so that an archive gains nothing by postponing its uploads.
    await deployment.settle();
    return {
      ...describeCalls(load),
      'B uploaded / B': (scanArchive(archive, sizes) - before) / load.changedBytes,
    };
  }).finally(() => clearInterval(scanner));
}

/**
 * The steps run in this order. Reads precede removals because they expect every document, and the archive
 * stays on once it is enabled.
 */
export const STEPS: readonly Step[] = [
  { name: 'get', label: '# scattered gets', count: () => 10_000, run: measureReads('get') },
  { name: 'range', label: `# ranges of ${RANGE_DOCUMENTS}`, count: () => 500, run: measureReads('range') },
  { name: 'lookup', label: '# lookups by the index', count: () => 300, run: measureReads('lookup') },
  {
    name: 'update',
    label: '# scattered updates',
    count: (documents) => Math.min(documents, 100_000),
    run: measureWrites('update'),
  },
  { name: 'insert', label: '# inserts', count: () => 5_000, run: measureWrites('insert') },
  { name: 'remove', label: '# removals', count: () => 5_000, run: measureWrites('remove') },
  { name: 'queue', label: '# jobs through a queue', count: () => 1_000, run: measureQueue },
  { name: 'checkpoint', label: '# checkpoints of one change', count: () => 5, run: measureCheckpoints },
  {
    name: 'catch-up',
    label: 'catch-up on # changes',
    count: () => 1_000,
    isSmaltiOnly: true,
    run: (deployment, count) => deployment.withoutLogTail(() => measureCatchUp(deployment, count)),
  },
  {
    name: 'restart',
    label: 'restart after a checkpoint',
    count: () => 1,
    run: (deployment) => measureRestart(deployment, 0),
  },
  {
    name: 'restart-hot',
    label: `restart after # updates of ${HOT_DOCUMENTS.toLocaleString('en-US')} keys`,
    count: () => 150_000,
    run: measureRestart,
  },
  {
    name: 'join',
    label: 'join under saturating updates',
    count: () => 1,
    isSmaltiOnly: true,
    run: measureBusyJoin,
  },
  {
    name: 'archive-checkpoint',
    label: '# checkpoints of one change, with an archive',
    count: () => 5,
    isSmaltiOnly: true,
    async run(deployment, count) {
      await deployment.enableArchive();
      return measureCheckpoints(deployment, count);
    },
  },
  {
    name: 'archive-update',
    label: '# steady updates, with an archive',
    count: (documents) => Math.min(documents, 300_000),
    isSmaltiOnly: true,
    run: measureArchivedUpdates,
  },
];
