import {
  type ChunkName,
  type Cursor,
  cursor,
  type Manifest,
  type SnapshotLease,
  type SnapshotStore,
  type StoreCallback,
} from '@smalti/core';
import { type SimPorts, SimRandom, Simulation } from '@smalti/simulator';
import {
  MemorySnapshotStore,
  type MemorySnapshotStoreOptions,
  type MemorySnapshots,
} from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import {
  failuresOf,
  registerCases,
  type SnapshotStoreAbility,
  type SnapshotStoreFactory,
  simulatedSnapshotStore,
  snapshotStoreSuite,
} from '../src/index.ts';

type CreateStore = (ports: SimPorts, data: MemorySnapshots | undefined) => MemorySnapshotStore;

const ABILITIES: readonly SnapshotStoreAbility[] = ['reopen', 'crash', 'full', 'failure', 'damage'];

/** Returns a factory for in-memory stores. Each store uses a medium that outlives the store. */
function inMemory(make: CreateStore, abilities = ABILITIES): SnapshotStoreFactory {
  return {
    abilities,
    async create(seed) {
      const sim = new Simulation({ seed });
      const node = sim.node('n1');
      let data: MemorySnapshots | undefined;
      let store: MemorySnapshotStore | null = null;
      let capacity = Number.POSITIVE_INFINITY;
      const random = new SimRandom(seed);
      return {
        async open() {
          store = make(node.ports, data);
          store.capacity = capacity;
          data = store.data;
          return store;
        },
        drive: (work) => sim.complete(work),
        async pass() {
          for (let i = random.below(4); i > 0; i--) sim.step();
          await sim.settle();
        },
        wait: (ms) => sim.runFor(ms),
        now: () => node.clock.now(),
        async crash() {
          store?.crash();
        },
        async fill() {
          capacity = [...(data?.parts.values() ?? [])].reduce((sum, { length }) => sum + length, 0);
          if (store !== null) store.capacity = capacity;
        },
        async free() {
          capacity = Number.POSITIVE_INFINITY;
          if (store !== null) store.capacity = capacity;
        },
        async breakDown() {
          store?.fail();
        },
        async damage(bytes) {
          for (const chunk of data?.parts.values() ?? []) {
            if (Buffer.from(chunk).equals(bytes)) chunk[0] = (chunk[0] as number) ^ 1;
          }
        },
        async dispose() {},
      };
    },
  };
}

const memory: CreateStore = (ports, data) =>
  new MemorySnapshotStore({ ...ports, ...(data === undefined ? {} : { data }) });
registerCases({ describe, it }, 'the snapshot store suite, in memory', snapshotStoreSuite(inMemory(memory)));

/** The base class of in-memory stores with a planted bug. */
abstract class BrokenStore extends MemorySnapshotStore {
  /** Runs `work` in a microtask. */
  protected later(work: () => void): void {
    queueMicrotask(work);
  }
}

class ReturnsDamaged extends BrokenStore {
  override get(name: ChunkName, done: StoreCallback<Uint8Array | null>): void {
    const bytes = this.data.parts.get(name);
    if (bytes === undefined) super.get(name, done);
    else this.later(() => done(null, Uint8Array.from(bytes)));
  }
}

class ReturnsOwnBuffer extends BrokenStore {
  override get(name: ChunkName, done: StoreCallback<Uint8Array | null>): void {
    const bytes = this.data.parts.get(name) ?? null;
    super.get(name, (error, copy) => done(error, copy === null ? null : bytes));
  }
}

class ReturnsDamagedNow extends BrokenStore {
  override getNow(name: ChunkName): Uint8Array | null {
    return this.data.parts.get(name) ?? null;
  }
}

class TakesPresentForWhole extends BrokenStore {
  hasTree(name: ChunkName): boolean {
    return this.has(name);
  }
}

class ReusesReadBuffer extends BrokenStore {
  readonly #buffer = new Uint8Array(65_536);

  override getNow(name: ChunkName): Uint8Array | null {
    const bytes = super.getNow(name);
    this.#buffer.set(bytes ?? []);
    return bytes && this.#buffer.subarray(0, bytes.length);
  }
}

class HidesChunksDuringDrop extends BrokenStore {
  #isDropping = false;

  override drop(anchor: Cursor, done: StoreCallback): void {
    this.#isDropping = true;
    super.drop(anchor, (error) => {
      this.#isDropping = false;
      done(error);
    });
  }

  override getNow(name: ChunkName): Uint8Array | null {
    return this.#isDropping ? null : super.getNow(name);
  }
}

class TrustsNames extends BrokenStore {
  override put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback): void {
    for (const [name, bytes] of chunks) this.data.parts.set(name, bytes);
    this.later(() => done(null));
  }
}

class CommitsAnything extends BrokenStore {
  override commit(manifest: Manifest, done: StoreCallback): void {
    const others = this.data.manifests.filter(({ anchor }) => anchor.index !== manifest.anchor.index);
    this.data.manifests = [...others, manifest].sort((a, b) => a.anchor.index - b.anchor.index);
    this.later(() => done(null));
  }
}

class KeepsOldManifest extends BrokenStore {
  override commit(manifest: Manifest, done: StoreCallback): void {
    if (this.data.manifests.some(({ anchor }) => anchor.index === manifest.anchor.index))
      this.later(() => done(null));
    else super.commit(manifest, done);
  }
}

class NeverCollects extends BrokenStore {
  constructor(options: MemorySnapshotStoreOptions) {
    super(options);
    this.data.parts.delete = () => false;
  }
}

class IgnoresLeases extends BrokenStore {
  override lease(root: ChunkName | null): SnapshotLease {
    return super.lease(root, 0);
  }
}

class IgnoresReleases extends BrokenStore {
  override lease(root: ChunkName | null, untilMs: number): SnapshotLease {
    return { ...super.lease(root, untilMs), release: () => {} };
  }
}

class ForgetsRootless extends BrokenStore {
  override lease(root: ChunkName | null, untilMs: number): SnapshotLease {
    return super.lease(root, root === null ? 0 : untilMs);
  }
}

class CallsBackSynchronously extends BrokenStore {
  override put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback): void {
    super.put(chunks, () => {});
    done(null);
  }
}

class CallsBackTooEarly extends BrokenStore {
  override commit(manifest: Manifest, done: StoreCallback): void {
    super.commit(manifest, () => {});
    this.later(() => done(null));
  }
}

class UndoesDrops extends BrokenStore {
  override drop(_anchor: Cursor, done: StoreCallback): void {
    this.later(() => done(null));
  }
}

class WorksAfterClose extends BrokenStore {
  override close(done: StoreCallback): void {
    this.later(() => done(null));
  }
}

class SortsAsText extends BrokenStore {
  override manifests(): readonly Manifest[] {
    const key = ({ anchor }: Manifest) => String(anchor.index).padStart(4, '0');
    return super.manifests().toSorted((a, b) => (key(a) < key(b) ? -1 : 1));
  }
}

class TruncatesTerms extends BrokenStore {
  constructor(options: MemorySnapshotStoreOptions) {
    super(options);
    this.data.manifests = this.data.manifests.map(({ anchor, ...rest }) => ({
      ...rest,
      anchor: cursor(anchor.term >>> 0 || 1, anchor.index),
    }));
  }
}

describe('the snapshot store suite', () => {
  const failure = async (make: CreateStore, id: string, abilities = ABILITIES): Promise<string | null> => {
    const cases = snapshotStoreSuite(inMemory(make, abilities), { seeds: 10 });
    const [failed] = await failuresOf(cases.filter((each) => each.id === `snapshot-store/${id}`));
    return failed === undefined ? null : String(failed.error);
  };

  it.each<
    [string, new (...given: ConstructorParameters<typeof MemorySnapshotStore>) => SnapshotStore, string]
  >([
    ['returns damaged chunks', ReturnsDamaged, 'damage'],
    ['returns its own buffers', ReturnsOwnBuffer, 'own-copies'],
    ['returns damaged chunks from getNow', ReturnsDamagedNow, 'get-now-damage'],
    ['answers getNow after it was closed', ReturnsDamagedNow, 'get-now'],
    ['takes a stored root for a whole tree', TakesPresentForWhole, 'has-tree'],
    ['takes a damaged tree for a whole one', TakesPresentForWhole, 'has-tree-damage'],
    ['reuses the buffer of getNow', ReusesReadBuffer, 'get-now-stable'],
    ['hides chunks from getNow during a drop', HidesChunksDuringDrop, 'get-now-collection'],
    ['trusts any chunk name', TrustsNames, 'put-misnamed'],
    ['commits an incomplete checkpoint', CommitsAnything, 'commit-whole'],
    ['keeps the old manifest of a checkpoint', KeepsOldManifest, 'commit'],
    ['never collects', NeverCollects, 'drop'],
    ['ignores leases', IgnoresLeases, 'lease'],
    ['ignores the release of a lease', IgnoresReleases, 'lease'],
    ['ignores leases without a root', ForgetsRootless, 'lease-of-puts'],
    ['calls back synchronously', CallsBackSynchronously, 'put-get'],
    ['reports a commit before it is durable', CallsBackTooEarly, 'crash'],
    ['forgets to drop', UndoesDrops, 'drop'],
    ['keeps working after it was closed', WorksAfterClose, 'closed'],
    ['sorts manifests by four decimal digits', SortsAsText, 'large-indices'],
    ['loads terms as 32 bits', TruncatesTerms, 'reopen-large-indices'],
  ])('detects a store that %s', async (_, store, id) => {
    const make: CreateStore = (ports, data) =>
      new store({ ...ports, ...(data === undefined ? {} : { data }) }) as MemorySnapshotStore;
    expect(await failure(make, id)).toMatch(
      new RegExp(`^ComplianceError: snapshot-store/${id}, seed \\d+: `),
    );
  });

  it('detects a store that loses data, accepts writes when full, or continues after a failure', async () => {
    const forgetful: CreateStore = (ports) => memory(ports, undefined);
    expect(await failure(forgetful, 'reopen')).toMatch(/snapshot-store\/reopen/);
    class NeverFull extends BrokenStore {
      override put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback): void {
        this.capacity = Number.POSITIVE_INFINITY;
        super.put(chunks, done);
      }

      override fail(): void {}
    }
    const unbounded: CreateStore = (ports, data) =>
      new NeverFull({ ...ports, ...(data === undefined ? {} : { data }) });
    expect(await failure(unbounded, 'full')).toMatch(/a full store failed with/);
    expect(await failure(unbounded, 'failure')).toMatch(/STORAGE_FAILED/);
    expect(await failure(memory, 'abilities', ['rots' as never])).toMatch(/unknown abilities: rots/);
  });

  it('accepts a store without getNow', async () => {
    const plain: CreateStore = (ports, data) => Object.assign(memory(ports, data), { getNow: undefined });
    for (const id of ['get-now', 'get-now-stable', 'get-now-collection', 'get-now-damage'])
      expect(await failure(plain, id)).toBeNull();
  });

  it('detects a store that can be opened twice', async () => {
    const cases = snapshotStoreSuite(
      simulatedSnapshotStore({ open: async (ports) => memory(ports, undefined) }),
    );
    const [failed] = await failuresOf(cases.filter(({ id }) => id === 'snapshot-store/lock'));
    expect(String(failed?.error)).toMatch(/a second opening should fail/);
  });
});
