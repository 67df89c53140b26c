import type { KvResult } from '@smalti/collections';
import type { KvStep } from '@smalti/keyspace/internal';

/**
 * A stream with at most one consumer group. An ID is its milliseconds times 2^64, plus its sequence number.
 */
interface Stream {
  until: number;
  lastId: bigint;
  ids: bigint[];
  /** The last ID that was delivered to the group; null if there is no group. */
  deliveredId: bigint | null;
  readonly pending: Set<bigint>;
}

/** Streams as plain arrays, for the changes that the `collections` workload makes. */
export class StreamsModel {
  readonly #streams = new Map<string, Stream>();

  /**
   * Applies a change, and returns what is wrong with its result or with the stream; null if nothing is.
   *
   * @param seen is the result of an `xinfo` with all entries and all pending entries.
   */
  applyAndCheck(
    key: string,
    change: KvStep,
    changed: KvResult | undefined,
    seen: KvResult | undefined,
    time: number,
  ): string | null {
    if ((this.#streams.get(key)?.until ?? time) <= time || change.op === 'del') this.#streams.delete(key);
    if (!this.#streams.has(key) && (change.op === 'xadd' || change.op === 'xgroupadd'))
      this.#streams.set(key, {
        until: Number.POSITIVE_INFINITY,
        lastId: 0n,
        ids: [],
        deliveredId: null,
        pending: new Set(),
      });
    const stream = this.#streams.get(key);
    const delivered = stream === undefined ? [] : applyChange(stream, change, time);
    const found = JSON.stringify([entryIds(changed), entryIds(seen), pendingCount(seen)].map(String));
    const expected = JSON.stringify([delivered, stream?.ids ?? [], stream?.pending.size ?? 0].map(String));
    return found === expected
      ? null
      : `${change.op} delivered, kept and left pending ${found} at ${key}, not ${expected}`;
  }
}

/** Returns the IDs that the change delivers. */
function applyChange(stream: Stream, change: KvStep, time: number): readonly bigint[] {
  const { deliveredId, pending } = stream;
  if (change.op === 'xadd') {
    const now = BigInt(time) << 64n;
    stream.lastId = now > stream.lastId ? now : stream.lastId + 1n;
    stream.ids.push(stream.lastId);
  }
  if ((change.op === 'xadd' || change.op === 'xtrim') && change.trim !== null) {
    const [, length, unit] = change.trim;
    const excess = Math.max(0, stream.ids.length - Number(length));
    stream.ids = stream.ids.slice(length === 0n ? excess : excess - (excess % unit));
  }
  if (change.op === 'expire') stream.until = time + Number(change.in);
  if (change.op === 'xgroupadd') stream.deliveredId ??= 0n;
  if (change.op !== 'xreadgroup' || deliveredId === null) return [];
  const delivered = stream.ids.filter((id) => id > deliveredId).slice(0, change.count);
  for (const id of delivered) pending.add(id);
  stream.deliveredId = delivered.at(-1) ?? deliveredId;
  return delivered;
}

function tokensOf(result: KvResult | undefined): readonly (string | null)[] {
  return result?.kind === 'values' ? result.values : [];
}

/**
 * Extracts the entry IDs from a result. Each entry is encoded as a token: `e`, the ID in 16 bytes, and the
 * fields.
 */
function entryIds(result: KvResult | undefined): bigint[] {
  const entries = tokensOf(result).filter((token) => token?.startsWith('e'));
  return entries.map((token) => BigInt(`0x${Buffer.from(token ?? '', 'latin1').toString('hex', 1, 17)}`));
}

function pendingCount(result: KvResult | undefined): number {
  const tokens = tokensOf(result);
  const at = tokens.indexOf('$pel-count');
  return at < 0 ? 0 : Number(tokens[at + 1]?.slice(1));
}
