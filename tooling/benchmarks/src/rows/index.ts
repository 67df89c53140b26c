import { bullmqRow } from './bullmq.ts';
import { busyFailoverRow, busyWriteRow } from './busy-host.ts';
import {
  joinBusyRow,
  joinLargeRow,
  joinSmallRow,
  logCatchUpRow,
  restartCheckpointRow,
  restartManyRow,
  restartRow,
} from './catch-up.ts';
import { checkpointManyRow, checkpointRow } from './checkpoint.ts';
import { embeddedRow, groupsRow, machinesRow, sizesRow } from './embedded.ts';
import { jobBacklogRow, jobsRow } from './jobs.ts';
import { keysRow, manyKeysRow } from './keys.ts';
import { liveViewersRow } from './live-viewers.ts';
import { bulkLoadRow, largeBulkLoadRow } from './load.ts';
import { locksRow } from './locks.ts';
import { nodesRow } from './nodes.ts';
import { pagingRow } from './paging.ts';
import type { Build, Row } from './row.ts';
import { scaleRows } from './scale.ts';
import { joinLinkRow, returnRow } from './slow-link.ts';
import { steadyRow } from './steady.ts';
import { getCommandRow, pipelineRow, scriptRow, setCommandRow } from './throughput.ts';

/** Returns all benchmarks in order. The first build is the baseline for the others. */
export function allRows(builds: readonly Build[], scaleSteps: readonly string[] | null = null): Row[] {
  const rows = [
    setCommandRow,
    pipelineRow,
    scriptRow,
    bullmqRow,
    getCommandRow,
    steadyRow,
    embeddedRow,
    jobsRow,
    jobBacklogRow,
    locksRow,
    nodesRow,
    groupsRow,
    sizesRow,
    keysRow,
    manyKeysRow,
    logCatchUpRow,
    joinLargeRow,
    joinSmallRow,
    joinBusyRow,
    joinLinkRow,
    returnRow,
    checkpointRow,
    checkpointManyRow,
    restartRow,
    restartCheckpointRow,
    restartManyRow,
    machinesRow,
    liveViewersRow,
    busyWriteRow,
    busyFailoverRow,
    pagingRow,
    bulkLoadRow,
    largeBulkLoadRow,
  ].map((row) => row(builds));
  return [...rows, ...scaleRows(builds, scaleSteps)];
}
