import type {
  ChunkName,
  Manifest,
  PluginDescriptor,
  SmaltiError,
  SnapshotLease,
  SnapshotStore,
  StoreCallback,
} from '@smalti/core';

/** Returns a chunk name made of one repeated digit. */
export const chunkName = (digit: number): ChunkName => digit.toString(16).repeat(64) as ChunkName;

/** An in-memory snapshot store whose operations complete when the test releases them. */
export class FakeSnapshots implements SnapshotStore {
  readonly descriptor: PluginDescriptor = {
    name: 'test-snapshots',
    version: '1.0.0',
    contract: 'snapshot-store',
    contractVersion: 1,
  };
  readonly chunks = new Map<ChunkName, Uint8Array>();
  readonly all: Manifest[] = [];
  /** If set, reads fail with this error. */
  refusal: SmaltiError | null = null;
  readonly gets: (() => void)[] = [];
  readonly puts: ((error?: SmaltiError) => void)[] = [];
  readonly leases: { readonly root: ChunkName | null; until: number; released: boolean }[] = [];

  manifests(): readonly Manifest[] {
    return this.all;
  }

  has(name: ChunkName): boolean {
    return this.chunks.has(name);
  }

  get(name: ChunkName, done: StoreCallback<Uint8Array | null>): void {
    this.gets.push(() => {
      if (this.refusal === null) done(null, this.chunks.get(name) ?? null);
      else done(this.refusal, null);
    });
  }

  put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback): void {
    this.puts.push((error) => {
      if (error === undefined) for (const [name, bytes] of chunks) this.chunks.set(name, bytes);
      done(error ?? null);
    });
  }

  commit(_: Manifest, done: StoreCallback): void {
    done(null);
  }

  drop(_: unknown, done: StoreCallback): void {
    done(null);
  }

  lease(root: ChunkName | null, untilMs: number): SnapshotLease {
    const lease = { root, until: untilMs, released: false };
    this.leases.push(lease);
    return {
      root,
      renew: (until) => {
        lease.until = until;
      },
      release: () => {
        lease.released = true;
      },
    };
  }

  close(done: StoreCallback): void {
    done(null);
  }
}
