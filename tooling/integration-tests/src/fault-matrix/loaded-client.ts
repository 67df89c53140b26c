import type { SmaltiClient } from '@smalti/client/internal';
import { defineMachine, mapOf } from '@smalti/machine';
import type { Simulation } from '@smalti/simulator';
import { TestClient, type TestHosts } from 'smalti/internal';

const WRITE_EVERY_MS = 6_000;
const VALUE = 'x'.repeat(120);

/** The machine of paged nodes. The keyspace cannot be paged. */
export const pagedMachine = defineMachine({
  name: 'example.com/rows',
  state: { rows: mapOf<string>() },
  commands: { set: ({ rows }, [key, value]: [string, string]) => void rows.set(key, value) },
  queries: { keys: ({ rows }) => [...rows.keys()] },
});

interface PagedApi {
  readonly commands: { set(row: [string, string], options: object): Promise<unknown> };
  readonly queries: { keys(): Promise<string[]> };
}

/** Reads all keys, linearizably, through the API of a node. */
export async function readKeys(api: unknown, isPaged: boolean): Promise<string[]> {
  if (isPaged) return await (api as PagedApi).queries.keys();
  const keys: string[] = [];
  for await (const [key] of (api as SmaltiClient).map('rows').entries()) keys.push(key);
  return keys;
}

/**
 * A real client that writes two new keys every few seconds. On the keyspace, it can also hold a lock and
 * watch the keys.
 */
export class LoadedClient {
  /** The writes that were started. `ackedAt` is infinite unless the write has succeeded. */
  readonly writes: { readonly key: string; readonly startedAt: number; ackedAt: number }[] = [];
  /** When the watch first showed each key. */
  readonly watchedAt = new Map<string, number>();
  hasLostLock = false;
  isWriting = true;
  readonly #client: TestClient;
  readonly #sim: Simulation;
  readonly #isPaged: boolean;

  constructor(id: string, hosts: TestHosts, isPaged: boolean) {
    this.#client = new TestClient(id, hosts);
    this.#sim = hosts.time.simulation;
    this.#isPaged = isPaged;
  }

  /** The node that the client is connected or reconnecting to; null before `connect`. */
  get node(): string | null {
    return this.#client.process?.connection.link.url ?? null;
  }

  /** Connects to `first`, with the addresses of all nodes. */
  async connect(first: string, nodes: readonly string[]): Promise<void> {
    // A client picks its first node at random.
    while (this.node !== first)
      await this.#client.start(nodes, this.#isPaged ? { machine: pagedMachine } : {});
  }

  async lockAndWatch(options: { readonly ttlMs?: number }): Promise<void> {
    const api = this.#api as SmaltiClient;
    const { signal } = await api.lock('lock', options).acquire();
    signal.addEventListener('abort', () => {
      this.hasLostLock = true;
    });
    const changes = api.map('rows').watch({ from: 0 });
    const record = (key: string) => this.watchedAt.set(key, this.watchedAt.get(key) ?? this.#sim.now);
    void (async () => {
      for await (const change of changes) {
        if (change.type === 'set') record(change.key);
        if (change.type === 'lagged') for (const [key] of change.state) record(key);
      }
    })();
  }

  get #api(): unknown {
    return this.#client.process?.api;
  }

  /** Writes until `isWriting` is false. */
  keepWriting(options: { readonly timeoutMs?: number } = {}): void {
    if (!this.isWriting) return;
    // With two entries in one batch, a node whose log window holds one entry has to read its log.
    this.#write(options);
    this.#write(options);
    this.#client.host.process.post(WRITE_EVERY_MS, 'write', () => this.keepWriting(options));
  }

  #write(options: { readonly timeoutMs?: number }): void {
    // The prefix scatters the keys, so that a paged node has to read chunks that are not cached.
    const key = `${(this.writes.length * 37) % 100} ${this.#client.id} ${this.writes.length}`;
    const write = { key, startedAt: this.#sim.now, ackedAt: Number.POSITIVE_INFINITY };
    this.writes.push(write);
    const call = this.#isPaged
      ? (this.#api as PagedApi).commands.set([key, VALUE], options)
      : (this.#api as SmaltiClient).map('rows').set(key, VALUE, options);
    const acknowledge = (): void => {
      write.ackedAt = this.#sim.now;
    };
    call.then(acknowledge, () => {});
  }
}
