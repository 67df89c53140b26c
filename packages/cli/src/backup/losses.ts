/** Finds the moments at which a cluster lost much of its data, so that an operator can choose `--to`. */
import type { ArchivedCheckpoint, ArchivedHistory, DatedEntries, LogPoint } from '@smalti/backup';
import { DecodeError, type Entry, EntryKind, payloadOf } from '@smalti/core';
import { kvCommands } from '@smalti/keyspace/internal';
import { decodeEnvelope } from '@smalti/raft/internal';

/** A command that empties a database, with its index and calendar time. */
export interface Flush extends LogPoint {
  /** `FLUSHALL`, or `FLUSHDB` and the number of the database. */
  readonly command: string;
  /** True in a transaction with conditions, such as `WATCH`. The log does not show whether they held. */
  readonly isConditional: boolean;
}

/** Two consecutive checkpoints, of which the second is much smaller. */
export interface SizeDrop {
  readonly before: LogPoint & { readonly bytes: number };
  readonly after: LogPoint & { readonly bytes: number };
}

/** An operation of the keyspace. Transactions and the effects of scripts have steps. */
interface Operation {
  readonly op: string;
  readonly db?: number | undefined;
  readonly steps?: readonly Operation[];
  readonly conditions?: readonly unknown[];
}

/** Returns the flushes in a log of the keyspace, in ascending order. */
export async function findFlushes(log: AsyncIterable<DatedEntries>): Promise<Flush[]> {
  const flushes: Flush[] = [];
  const pieces: Uint8Array[] = [];
  /** A session applies a command once, although a retry can log it again. */
  const applied = new Set<string>();
  for await (const { entries, leadMs } of log) {
    for (const entry of entries) {
      const { operation, id } = decodeCommand(entry, pieces) ?? {};
      const commands = operation === undefined ? [] : flushCommandsOf(operation);
      if (commands.length === 0 || id === undefined || applied.has(id)) continue;
      applied.add(id);
      const isConditional = (operation?.conditions?.length ?? 0) > 0;
      for (const command of new Set(commands))
        flushes.push({ index: entry.index, time: entry.stamp - leadMs, command, isConditional });
    }
  }
  return flushes;
}

/** Returns the large losses between two checkpoints that no flush explains. */
export function findSizeDrops(
  history: ArchivedHistory,
  sizes: ReadonlyMap<ArchivedCheckpoint, number>,
  flushes: readonly Flush[],
): SizeDrop[] {
  const sized = (each: ArchivedCheckpoint) => ({ ...history.pointOf(each), bytes: sizes.get(each) ?? 0 });
  return history
    .drops(sizes)
    .filter(([before, after]) => !flushes.some(({ index }) => before.index < index && index < after.index))
    .map(([before, after]) => ({ before: sized(before), after: sized(after) }));
}

/**
 * Returns the command that an entry completes, and an id that its retries share. Null for other entries.
 * @param pieces holds the beginning of a command that is split over several entries.
 */
function decodeCommand(entry: Entry, pieces: Uint8Array[]): { operation: Operation; id: string } | null {
  if (entry.kind !== EntryKind.command) return null;
  try {
    const envelope = decodeEnvelope(payloadOf(entry));
    if (envelope.type === 'plain')
      return { operation: kvCommands.decode(envelope.command), id: `${entry.index}` };
    if (envelope.type !== 'command') return null;
    const { session, sequence, part, of, isSplit, command } = envelope;
    if (!isSplit || part === 0) pieces.length = 0;
    pieces.push(command);
    if (isSplit && pieces.length < of) return null;
    return { operation: kvCommands.decode(Buffer.concat(pieces)), id: `${session} ${sequence} ${part}` };
  } catch (error) {
    // A skipped command may be invalid, and a newer release has operations that this one lacks.
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

function flushCommandsOf({ op, db = 0, steps = [] }: Operation): string[] {
  if (op === 'flushdbs') return ['FLUSHALL'];
  return op === 'flushall' ? [`FLUSHDB ${db}`] : steps.flatMap(flushCommandsOf);
}
