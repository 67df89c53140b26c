import { setTimeout as sleep } from 'node:timers/promises';
import { fillKeys } from '../load/run-load.ts';
import { processorTime } from '../processor-time.ts';
import { bareTransfer } from '../systems/bare-transfer.ts';
import { SmaltiMembers } from '../systems/smalti.ts';
import { MANUAL_CHECKPOINTS } from './catch-up.ts';
import { BARE_TRANSFER } from './peers.ts';
import type { Build, Measured, Row } from './row.ts';

const ITEM_BYTES = 100;
const FULL_LABEL = 'the whole state';
const INCREMENTAL_LABEL = 'after one write';
/**
 * A leader waits one second between requested checkpoints, and garbage collection starts one second after
 * each checkpoint. This pause keeps both the wait and the garbage collection out of the measurement.
 */
const SETTLE_MS = 3_000;

async function measure(root: string, nodes: number, keys: number): Promise<Map<string, Measured>> {
  const members = await SmaltiMembers.start({ root, nodes, config: { checkpoints: MANUAL_CHECKPOINTS } });
  const timed = async (): Promise<Measured> => {
    await sleep(SETTLE_MS);
    const [began, cpuBefore] = [performance.now(), processorTime(members.pids)];
    // Older builds count the timeout from the request, not from the last progress.
    await members.requestCheckpoint('?timeout=600000');
    const value = performance.now() - began;
    await members.untilIdle();
    return {
      value,
      latency: null,
      cpuUs: ((processorTime(members.pids) - cpuBefore) * 1_000) / keys,
      loadUs: null,
    };
  };
  try {
    await fillKeys(members.endpoint, keys, ITEM_BYTES, { together: true });
    const full = await timed();
    await members.writeOneKey();
    const incremental = await timed();
    const more = { '% of the whole': (100 * incremental.value) / full.value };
    return new Map([
      [FULL_LABEL, full],
      [INCREMENTAL_LABEL, { ...incremental, more }],
    ]);
  } finally {
    await members.close();
  }
}

function createRow(builds: readonly Build[], name: string, nodes: number, keys: number): Row {
  const where = nodes === 1 ? 'one idle node' : `${nodes} idle nodes`;
  return {
    name,
    title: `A checkpoint of ${keys.toLocaleString('en-US')} keys of ${ITEM_BYTES} B on ${where}`,
    unit: 'ms',
    each: 'key',
    lines: [FULL_LABEL, INCREMENTAL_LABEL],
    contenders: [
      ...builds.map(({ name, about, root }) => ({
        name,
        about,
        needs: [],
        measure: ({ share }: { readonly share: number }) => measure(root, nodes, keys * share),
      })),
      {
        ...BARE_TRANSFER,
        measure: async ({ share }) =>
          new Map([[FULL_LABEL, await bareTransfer(keys * share * ITEM_BYTES, keys * share, nodes)]]),
      },
    ],
  };
}

export function checkpointRow(builds: readonly Build[]): Row {
  return createRow(builds, 'checkpoint', 3, 1_000_000);
}

export function checkpointManyRow(builds: readonly Build[]): Row {
  return { ...createRow(builds, 'checkpoint-10m', 1, 10_000_000), slow: true };
}
