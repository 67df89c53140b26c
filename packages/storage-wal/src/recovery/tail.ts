import { DecodeError, type GroupId } from '@smalti/core';
import { type ChainEnd, readBatchHead, readTable } from '../format/batch.ts';
import { readRecords } from '../format/records.ts';
import type { SectorReader } from '../format/sector.ts';

/** Classifies the data after the last valid batch of the last segment. */
export type Tail =
  /** Nothing was ever written there. */
  | { readonly kind: 'clean' }
  /** A batch with an unwritten sector. It was never synced, and therefore never acknowledged. */
  | { readonly kind: 'unsynced' }
  /**
   * A damaged batch that may have been acknowledged. `groups` lists the groups in it, or is null if they are
   * unknown.
   */
  | { readonly kind: 'doubtful'; readonly groups: readonly GroupId[] | null }
  /** A damaged batch that must have been synced, because a later batch follows it at `sector`. */
  | { readonly kind: 'corrupt'; readonly sector: number };

/**
 * Classifies the data after the last valid batch. `end` identifies that batch, `first` is the sector after
 * it, and `synced` is the highest sequence number known to have been synced.
 *
 * At most one batch is unsynced at any time, so any trace of batch n + 1 proves that batch n was synced. Each
 * sector is stamped with its batch and its position in that batch. Damage to one of these fields cannot
 * imitate a later batch, because both fields would have to change.
 */
export function classifyTail(sectors: SectorReader, first: number, end: ChainEnd, synced: number): Tail {
  const wasSynced = synced > end.sequence;
  let lastWritten = first - 1;
  for (let sector = first; sector < sectors.count; sector++)
    if (!sectors.isBlank(sector)) lastWritten = sector;
  if (lastWritten < first) return wasSynced ? { kind: 'doubtful', groups: null } : { kind: 'clean' };

  const later = laterSector(sectors, first, lastWritten, end.sequence + 1);
  if (later !== null) return { kind: 'corrupt', sector: later };

  const head = readBatchHead(sectors, first);
  const trusted = head !== null && head.sequence === end.sequence + 1;
  const until = trusted ? Math.min(first + head.sectors, sectors.count) : lastWritten + 1;
  // Data beyond the known end of this batch can only belong to a later batch.
  if (trusted && lastWritten >= until) return { kind: 'corrupt', sector: lastWritten };
  if (!wasSynced && hasBlankSector(sectors, first, until)) return { kind: 'unsynced' };
  return { kind: 'doubtful', groups: trusted ? groupsIn(readTable(sectors, first, head)) : null };
}

/** Returns a sector that belongs to a batch later than `sequence`, or null. */
function laterSector(sectors: SectorReader, first: number, last: number, sequence: number): number | null {
  for (let sector = first; sector <= last; sector++) {
    const number = sectors.numberOf(sector);
    if (number < 0 || number === sector - first) continue;
    if (sectors.stampOf(sector) === (sequence + 1) >>> 0 && number < sector - first) return sector;
    const head = readBatchHead(sectors, sector);
    if (head !== null && head.sequence > sequence) return sector;
  }
  return null;
}

function hasBlankSector(sectors: SectorReader, from: number, until: number): boolean {
  for (let sector = from; sector < until; sector++) if (sectors.isBlank(sector)) return true;
  return false;
}

function groupsIn(table: Uint8Array | null): readonly GroupId[] | null {
  if (table === null) return null;
  try {
    return readRecords(table).flatMap((record) => (record.kind === 'segment' ? [] : [record.group]));
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}
