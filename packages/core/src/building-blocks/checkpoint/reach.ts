import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import type { Hasher } from '../../ports/hasher.ts';
import { checkChunk, type ExpectedChunk, mayHaveChildren } from './expected-chunk.ts';
import type { CheckpointFormat } from './format.ts';
import type { InnerChunk } from './inner-chunk.ts';
import { openRoot } from './verify.ts';

/**
 * One step of {@link reach}: the names of reachable chunks (once per reference), or a request for the bytes
 * of some chunks.
 */
export type ReachStep = { readonly names: readonly ChunkName[] } | { readonly get: readonly ChunkName[] };

/**
 * A traversal in progress. After a `get`, resume it with the bytes of each chunk in order, using null for a
 * missing chunk.
 */
export type Reach = Generator<ReachStep, void, readonly (Uint8Array | null)[] | undefined>;

type KnownAt = NonNullable<Parameters<typeof reach>[3]>;

const MAX_BATCH_CHUNKS = 64;

/**
 * Lists all chunks reachable from a root, which are the chunks that a store must keep. The traversal reads
 * only the chunks that may have children, which are a few percent of all chunks. A missing chunk is listed
 * but not descended into. A chunk for which `known` returns true is skipped with its subtree.
 *
 * @param knownAt answers as `known` does, for the name whose 32 bytes start at `offset`. It is optional, and
 * saves decoding the names of known chunks, which are most children after scattered changes. If `isChildless`
 * is true, the traversal would only list the chunk, so the caller may handle it at once and return true. A
 * step of the traversal may then have an empty list of `names`.
 * @throws DamagedChunk if a chunk fails verification.
 */
export function* reach(
  root: ChunkName,
  hasher: Hasher,
  known: (name: ChunkName) => boolean,
  knownAt?: (bytes: Uint8Array, offset: number, isChildless: boolean) => boolean,
): Reach {
  if (known(root)) return;
  yield { names: [root] };
  const [bytes] = (yield { get: [root] }) ?? [];
  if (bytes === undefined || bytes === null) return;
  const { format, sections } = openRoot(root, bytes, hasher);
  const tops: ExpectedChunk[] = [];
  for (const { top, items, bytes: all } of sections) {
    if (top !== null) tops.push({ kind: 'node', name: top, level: null, items, bytes: all });
  }
  yield* reachAll(tops, format, hasher, known, knownAt);
}

function* reachAll(
  chunks: readonly ExpectedChunk[],
  format: CheckpointFormat,
  hasher: Hasher,
  known: (name: ChunkName) => boolean,
  knownAt: KnownAt | undefined,
): Reach {
  const fresh = chunks.filter(({ name }) => !known(name));
  // An empty step lets a caller that works in `knownAt` end its time slice.
  if (fresh.length === 0 && knownAt === undefined) return;
  yield { names: fresh.map(({ name }) => name) };
  const inner = fresh.filter((chunk) => mayHaveChildren(chunk, format));
  for (let at = 0; at < inner.length; at += MAX_BATCH_CHUNKS) {
    const some = inner.slice(at, at + MAX_BATCH_CHUNKS);
    const answers = yield { get: some.map(({ name }) => name) };
    for (const [i, expected] of some.entries()) {
      const bytes = answers?.[i] ?? null;
      if (bytes === null) continue;
      const checked = checkChunk(bytes, expected, format, hasher);
      const below =
        checked.chunk.kind === 'inner' && knownAt !== undefined
          ? unknownChildren(checked.chunk, format, knownAt)
          : checked.below;
      yield* reachAll(below, format, hasher, known, knownAt);
    }
  }
}

function unknownChildren(node: InnerChunk, format: CheckpointFormat, knownAt: KnownAt): ExpectedChunk[] {
  const areChildless = !mayHaveChildren(node.childAt(node.largestChildIndex), format);
  return node.childrenExcept((bytes, offset) => knownAt(bytes, offset, areChildless));
}
