import {
  type Anchor,
  type AnyStateMachine,
  type ChunkName,
  compareBytes,
  SmaltiError,
  type SnapshotItem,
  type SnapshotWriter,
  showCursor,
  toHex,
} from '@smalti/core';
import {
  type CheckpointRoot,
  DamagedChunk,
  openRoot,
  type Section,
  TreeBuilder,
} from '@smalti/core/checkpoint';
import { type AsyncSessionContext, lastReports, PendingPromises } from './async-context.ts';

/**
 * A section's name and its items, in ascending order of their keys' bytes. An item's bytes may be reused for
 * the next item.
 */
export type ImportedSection = readonly [
  name: string,
  items: AsyncIterable<SnapshotItem> | Iterable<SnapshotItem>,
];

type Sections = AsyncIterable<ImportedSection> | Iterable<ImportedSection>;
type ImportContext = Pick<
  AsyncSessionContext<AnyStateMachine, unknown>,
  'anchor' | 'clock' | 'hasher' | 'install' | 'report' | 'sleep' | 'snapshots' | 'timing'
>;

/**
 * The bytes of chunks per put. One batch is built while the previous one is written, and waiting for a put
 * yields to the event loop.
 */
const PUT_BYTES = 256 * 1024;
/** The duration of the checkpoint lease, in milliseconds from its last renewal. */
const LEASE_MS = 60_000;

/**
 * Rebuilds an agreed checkpoint from its items, and installs it. A strategy can therefore carry a checkpoint
 * in any format that preserves the root chunk and the items' bytes. Resolves when the checkpoint has replaced
 * the state.
 *
 * It reads items only as fast as it stores their chunks, and leases the chunks until the install ends. It
 * reports the phases `importing` and `installing`, and adds the size of the chunks to the `bytesDone` that
 * the session reported last. The package's README lists its limits.
 *
 * @param context the context of an `asyncSession`.
 * @param anchor the value of `context.anchor` when the transfer began.
 * @param rootChunk the chunk named `anchor.root`, which lists the sections and their hashes.
 * @param sections every section of the root, even an empty one, in any order. A `Map` will do. Each section
 *   is read to its end before the next is requested, so all may come from one stream.
 * @throws SmaltiError `SYNC_REFUSED` if the anchor is not agreed, the root chunk does not match it, or a
 *   section is missing, unknown, repeated, out of order or has another hash. If a section is at fault,
 *   `details.section` names it. Nothing is installed, and the session may try again.
 * @throws SmaltiError `CONTEXT_REVOKED` as soon as the session ends, which a successful install may itself
 *   cause. Errors of the iterables, `put` and `install` are passed on.
 */
export async function importItems(
  context: ImportContext,
  anchor: Anchor | null,
  rootChunk: Uint8Array,
  sections: Sections,
): Promise<void> {
  if (typeof context.sleep !== 'function') {
    throw new TypeError('importItems needs the context of an asyncSession, not that of a polled session');
  }
  checkAgreed(anchor, context.anchor);
  const { snapshots } = context;
  if (snapshots === null) {
    throw refusedError(
      'this node keeps no checkpoints, or its log is durable and its checkpoint store is not',
    );
  }
  await new CheckpointImport(context, snapshots, anchor, new Uint8Array(rootChunk)).run(sections);
}

/**
 * Refuses, before any item is read, an anchor that no leader can have announced. The runtime's `install`
 * checks the older ones.
 */
function checkAgreed(anchor: Anchor | null, newest: Anchor | null): asserts anchor is Anchor {
  if (newest === null)
    throw refusedError('there is no agreed root, because no leader has announced a checkpoint');
  if (!anchor) throw refusedError('no agreed root was given; pass context.anchor');
  if (anchor.at.index >= newest.at.index && anchor.root !== newest.root) {
    const agreed = `the newest is ${newest.root} at ${newest.at.index}`;
    throw refusedError(`${anchor.root} at ${anchor.at.index} is not an agreed root; ${agreed}`);
  }
}

/** One call of {@link importItems}. */
class CheckpointImport {
  readonly #context: ImportContext;
  readonly #snapshots: SnapshotWriter;
  readonly #anchor: Anchor;
  readonly #rootChunk: Uint8Array;
  readonly #root: CheckpointRoot;
  /** The runtime drops the callbacks of a session that has ended, so a pending put must be rejected here. */
  readonly #promises = new PendingPromises();
  #batch = new Map<ChunkName, Uint8Array>();
  #batchBytes = 0;
  #pendingPut: Promise<void> = Promise.resolve();
  /**
   * The bytes of the chunks that are still to be built, and of those that were built since the last report.
   */
  #remainingBytes: number;
  #unreportedBytes = 0;

  constructor(context: ImportContext, snapshots: SnapshotWriter, anchor: Anchor, rootChunk: Uint8Array) {
    this.#context = context;
    this.#snapshots = snapshots;
    this.#anchor = anchor;
    this.#rootChunk = rootChunk;
    this.#root = verifyRoot(anchor, rootChunk, context);
    this.#remainingBytes = this.#root.sections.reduce((sum, { bytes }) => sum + bytes, rootChunk.length);
  }

  async run(sections: Sections): Promise<void> {
    const { clock, timing } = this.#context;
    const lease = this.#snapshots.lease(null, clock.now() + LEASE_MS);
    // This loop also notices the end of the session while the import waits for an item, because `sleep` then
    // rejects.
    const keepAlive = async (): Promise<void> => {
      for (;;) {
        await this.#context.sleep(Math.min(timing.electionMs, LEASE_MS / 4));
        if (this.#promises.ended !== null) return;
        lease.renew(clock.now() + LEASE_MS);
        if (this.#unreportedBytes > 0) this.#reportProgress('importing');
      }
    };
    try {
      await Promise.race([this.#import(sections), keepAlive()]);
    } finally {
      this.#promises.end();
      lease.release();
    }
  }

  async #import(sections: Sections): Promise<void> {
    const known = this.#root.sections;
    const missing = new Set(known);
    for await (const [name, items] of sections) {
      const section = known.find((each) => each.name === name);
      if (section === undefined) {
        throw sectionError(name, `is unknown; the root lists ${known.map((each) => each.name).join(', ')}`);
      }
      if (!missing.delete(section)) throw sectionError(name, 'was given twice');
      await this.#importSection(section, items);
    }
    const [absent] = missing;
    if (absent !== undefined) throw sectionError(absent.name, 'is missing');
    this.#addChunk(this.#anchor.root, this.#rootChunk);
    await this.#flushBatch();
    await this.#pendingPut;
    this.#reportProgress('installing');
    await this.#context.install(this.#anchor);
  }

  async #importSection(section: Section, items: ImportedSection[1]): Promise<void> {
    const differs = (how: string): SmaltiError =>
      sectionError(section.name, `does not match its hash in the agreed root: ${how}`);
    let builtBytes = 0;
    const builder = new TreeBuilder(this.#root.format, this.#context.hasher, ({ name, bytes }) => {
      builtBytes += bytes.length;
      // A source that never ends must not fill the disk.
      if (builtBytes > section.bytes) throw differs(`its chunks exceed ${section.bytes} bytes`);
      this.#addChunk(name, bytes);
    });
    let previous: Uint8Array | null = null;
    for await (const item of items) {
      if (this.#promises.ended !== null) throw this.#promises.ended;
      const key = checkedKey(section.name, item, previous);
      previous = key;
      for (const _ of builder.add({ key, value: item.value })) {
        if (this.#batchBytes >= PUT_BYTES) await this.#flushBatch();
      }
      if (this.#batchBytes >= PUT_BYTES) await this.#flushBatch();
    }
    if (builder.items !== section.items) {
      throw differs(`it has ${builder.items} items instead of ${section.items}`);
    }
    const { top } = builder.finish();
    if (top !== section.top) throw differs(`its items hash to ${top} instead of ${section.top}`);
  }

  /**
   * Adds a chunk to the batch even if the store has it, because the lease protects only chunks that are put.
   */
  #addChunk(name: ChunkName, bytes: Uint8Array): void {
    this.#batch.set(name, bytes);
    this.#batchBytes += bytes.length;
    this.#remainingBytes -= bytes.length;
    this.#unreportedBytes += bytes.length;
  }

  /** Waits for the previous put, and starts the next. */
  async #flushBatch(): Promise<void> {
    await this.#pendingPut;
    this.#reportProgress('importing');
    const batch = this.#batch;
    this.#batch = new Map();
    this.#batchBytes = 0;
    this.#pendingPut = this.#promises.make((settle) => this.#snapshots.put(batch, (error) => settle(error)));
  }

  /**
   * Continues from the session's last report, because the runtime sees progress only in a `bytesDone` above
   * all earlier ones. Bytes count before their section is verified, because a large section takes longer than
   * the runtime waits for progress.
   */
  #reportProgress(phase: string): void {
    const context = this.#context;
    const last = lastReports.get(context) ?? { bytesDone: 0, partsReused: 0, peers: [], sources: new Map() };
    const bytesDone = last.bytesDone + this.#unreportedBytes;
    this.#unreportedBytes = 0;
    const bytesTotal = bytesDone + this.#remainingBytes;
    const progress = { ...last, phase, bytesDone, bytesTotal, remainingMs: null };
    context.report(progress);
    // A strategy may pass a wrapper of its context, whose reports are recorded under the wrapped one.
    lastReports.set(context, progress);
  }
}

function verifyRoot(anchor: Anchor, rootChunk: Uint8Array, { hasher }: ImportContext): CheckpointRoot {
  const mismatch = `the root chunk does not match the anchor at ${showCursor(anchor.at)}`;
  let root: CheckpointRoot;
  try {
    root = openRoot(anchor.root, rootChunk, hasher);
  } catch (error) {
    throw error instanceof DamagedChunk ? refusedError(`${mismatch}: ${error.message}`) : error;
  }
  if (root.anchor.index !== anchor.at.index || root.anchor.term !== anchor.at.term) {
    throw refusedError(`${mismatch}: it was taken at ${showCursor(root.anchor)}`);
  }
  return root;
}

/** Validates an item, and returns a copy of its key, which must outlast the source's buffer. */
function checkedKey(section: string, item: SnapshotItem, previous: Uint8Array | null): Uint8Array {
  if (!ArrayBuffer.isView(item?.key) || !ArrayBuffer.isView(item.value)) {
    throw sectionError(section, 'has an item whose key or value is not a Uint8Array');
  }
  if (previous !== null && compareBytes(previous, item.key) >= 0) {
    const [key, before] = [item.key, previous].map((bytes) => toHex(bytes.subarray(0, 40)));
    throw sectionError(section, `has items out of order: key 0x${key} came after 0x${before}`);
  }
  return new Uint8Array(item.key);
}

function sectionError(section: string, problem: string): SmaltiError {
  return refusedError(`section ${JSON.stringify(section)} ${problem}`, { section });
}

function refusedError(reason: string, details: Readonly<Record<string, unknown>> = {}): SmaltiError {
  return new SmaltiError('SYNC_REFUSED', `cannot import the checkpoint: ${reason}`, { details });
}
