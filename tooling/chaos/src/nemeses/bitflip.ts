import { until } from '@smalti/integration-tests/processes';
import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import type { ChaosNode } from '../cluster/chaos-node.ts';
import { findExitReason } from '../cluster/exits.ts';
import { timeUntilWritable } from '../cluster/writable.ts';
import { flipBit, newestSegments, SECTOR_BYTES, type WalFile, walFiles } from '../machine/wal-files.ts';
import { type Nemesis, pick, selectVictims } from './nemesis.ts';

const REFUSES_WITHIN_MS = 20_000;
const CONTINUES_WITHIN_MS = 10_000;
/**
 * The maximum size of a write batch in the log. A node's error message gives only the start of the batch with
 * the flipped bit, so the reported offset can be off by this much.
 */
const BATCH_BYTES = 9 * 1024 * 1024;

/**
 * Flips a bit in a closed segment of a stopped node. The node must refuse to start and name the file and
 * offset, while the others continue. The bit is then restored.
 */
export const bitflip: Nemesis = {
  async inject(cluster, { variant, picks }) {
    const [victim] = await selectVictims(cluster, variant, picks);
    if (victim === undefined) throw new Error('there is a node');
    await victim.kill();
    const files = walFiles(victim.server.location.data);
    const { last } = newestSegments(files);
    const closed = files.filter(({ name, end }) => name < last.name && end > 0);
    if (closed.length === 0) throw new Error(`the log of ${victim.id} has no closed segment yet`);
    const file = pick(closed, picks[1]);
    // If the log's tail was truncated, the end of the segment is unused. Pick from the segment's first half,
    // which is always in use.
    const at = Math.floor((picks[2] ?? 0) * (file.end / 2) * SECTOR_BYTES);
    const bit = Math.floor((picks[3] ?? 0) * 8);
    flipBit(file, at, bit);
    victim.launch(true);
    await checkRefusesToStart(cluster, victim, file, at);
    await checkClusterContinues(cluster, victim);
    return {
      description: `flipped bit ${bit} of byte ${at} of ${file.name} of ${victim.id}`,
      heal: async () => {
        await victim.kill();
        flipBit(file, at, bit);
        await victim.restart();
      },
    };
  },
};

async function checkRefusesToStart(
  cluster: ChaosCluster,
  victim: ChaosNode,
  file: WalFile,
  at: number,
): Promise<void> {
  const where = `${victim.id} with a flipped bit in ${file.name}, byte ${at}`;
  try {
    await until(`${where} ends`, () => !victim.server.alive, REFUSES_WITHIN_MS);
  } catch (error) {
    cluster.problems.push((error as Error).message);
    return;
  }
  const { code } = await victim.server.ended;
  const fault = refusalProblem(findExitReason(victim.output), code, file.name, at);
  if (fault !== null) cluster.problems.push(`${where}: ${fault}`);
}

/** Checks that a node refused to start in the expected way. Returns a description of the problem, or null. */
export function refusalProblem(
  reason: string | null,
  code: number | null,
  file: string,
  at: number,
): string | null {
  if (reason === null) return `it exited with ${code} without a reason`;
  if (code !== 1) return `it ended with ${code}: ${reason}`;
  const [, named, byte] = /^smalti: STORAGE_CORRUPT \S*\/(\S+), byte (\d+): /.exec(reason) ?? [];
  if (named === undefined) return `it named no file and no offset: ${reason}`;
  const offset = Number(byte);
  if (named !== file || offset > at || offset + BATCH_BYTES < at)
    return `it named another location: ${reason}`;
  return null;
}

async function checkClusterContinues(cluster: ChaosCluster, victim: ChaosNode): Promise<void> {
  const others = cluster.nodes.filter((node) => node !== victim);
  const took = await timeUntilWritable(others, CONTINUES_WITHIN_MS);
  if (took === null) {
    cluster.problems.push(`no write within ${CONTINUES_WITHIN_MS} ms while ${victim.id} refuses to start`);
  }
}
