import type { ArchiveObject, ByteRange, CheckpointArchive, Clock } from '@smalti/core';

/** A checkpoint archive in memory, for tests. Give the same instance to all nodes of a group. */
export class MemoryArchive implements CheckpointArchive {
  /** Names the plugin, its version, and the version of the contract that it implements. */
  readonly descriptor = {
    name: '@smalti/storage-memory',
    version: '0.10.0-dev' as string,
    contract: 'checkpoint-archive',
    contractVersion: 1,
  } as const;
  readonly location = 'memory';
  /** The objects by key. A test may change them at any time. */
  readonly objects = new Map<string, Uint8Array>();
  /** The time of each object's last put, by key. A test may change them at any time. */
  readonly storedAt = new Map<string, number>();
  /** The store's own clock. Without it, listings have no timestamps. */
  readonly clock: Pick<Clock, 'wallNow'> | undefined;

  constructor(options: { readonly clock?: Pick<Clock, 'wallNow'> } = {}) {
    this.clock = options.clock;
  }

  async put(key: string, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    this.objects.set(key, new Uint8Array(bytes));
    if (this.clock !== undefined) this.storedAt.set(key, this.clock.wallNow());
  }

  async get(key: string, range: ByteRange | null, signal: AbortSignal): Promise<Uint8Array | null> {
    signal.throwIfAborted();
    const bytes = this.objects.get(key);
    if (bytes === undefined) return null;
    return new Uint8Array(range === null ? bytes : bytes.subarray(range.offset, range.offset + range.length));
  }

  async *list(prefix: string, signal: AbortSignal): AsyncGenerator<ArchiveObject, void> {
    signal.throwIfAborted();
    const objects = [...this.objects].filter(([key]) => key.startsWith(prefix));
    yield* objects
      .map(([key, { length }]) => {
        const storedAt = this.storedAt.get(key);
        return { key, bytes: length, ...(storedAt !== undefined && { storedAt }) };
      })
      .sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  async delete(key: string, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    this.objects.delete(key);
    this.storedAt.delete(key);
  }
}
