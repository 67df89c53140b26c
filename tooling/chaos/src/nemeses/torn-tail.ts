import { SimRandom } from '@smalti/simulator';
import type { ChaosNode } from '../cluster/chaos-node.ts';
import {
  findLastBatch,
  newestSegments,
  readBytes,
  SECTOR_BYTES,
  walFiles,
  writeBytes,
} from '../machine/wal-files.ts';
import { type Nemesis, selectVictims } from './nemesis.ts';

/**
 * Simulates kill -9 during a write that reached the disk partly or garbled. Most variants change only the
 * space after the last batch, because that batch may have been acknowledged. One variant corrupts the last
 * batch itself. The node must then remember that it may have lost acknowledged entries. The node must restart
 * in every case.
 */
export const tornTail: Nemesis = {
  async inject(cluster, { variant, picks }) {
    // Pick the leader half of the time, because it writes the most. A node that may already have lost
    // acknowledged entries (it is in doubt) must not lose another batch before it has recovered.
    const [victim] = await selectVictims(
      cluster,
      (picks[0] ?? 0) < 0.5 ? 'leader' : 'follower',
      picks.slice(1),
    );
    if (victim === undefined) throw new Error('there is a node');
    await victim.kill();
    const random = new SimRandom(`tail ${picks.join(' ')}`);
    const what = tearTail(victim, variant, random);
    return { description: `killed ${victim.id} and ${what}`, heal: () => victim.restart() };
  },
};

/** Damages the log's tail and returns a description. */
function tearTail(victim: ChaosNode, variant: string, random: SimRandom): string {
  const { last, next } = newestSegments(walFiles(victim.server.location.data));
  const first = findLastBatch(last);
  if (first === null) return `found the end of ${last.name} torn already`;
  const capacity = last.sectors - last.end;
  const count = 2 + random.below(6);
  const end = last.end * SECTOR_BYTES;
  if (variant === 'rotten batch') {
    const sector = first + random.below(last.end - first);
    writeBytes(last, sector * SECTOR_BYTES + 8 + random.below(492), random.bytes(8));
    return `corrupted the last batch of ${last.name}, in sector ${sector}`;
  }
  if (variant === 'next segment' && next !== null) {
    writeBytes(next, 0, random.bytes(count * SECTOR_BYTES));
    return `left garbage at the beginning of ${next.name}, which was still unused`;
  }
  if (capacity < count + 1) return `found ${last.name} full`;
  if (variant === 'stale') {
    const from = Math.max(0, first - count);
    writeBytes(last, end, readBytes(last, from * SECTOR_BYTES, Math.min(count, first) * SECTOR_BYTES));
    return `repeated earlier sectors after the end of ${last.name}`;
  }
  writeBytes(last, end, random.bytes(SECTOR_BYTES));
  // The `hole` variant leaves a gap of one unwritten sector.
  const gap = variant === 'hole' ? 1 : 0;
  writeBytes(last, end + (1 + gap) * SECTOR_BYTES, random.bytes((count - 1 - gap) * SECTOR_BYTES));
  return `left ${gap === 0 ? '' : 'half-written '}garbage after the end of ${last.name}`;
}
