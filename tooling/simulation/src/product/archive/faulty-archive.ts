import { type ArchiveObject, type ByteRange, type CheckpointArchive, SmaltiError } from '@smalti/core';
import type { Simulation } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';

const { signal: NEVER_ABORTED } = new AbortController();

/**
 * One node's connection to a shared archive, on virtual time. Requests are delayed, lost, or applied without
 * a response. They ignore their abort signal, so a request that has timed out still takes effect later.
 */
export class FaultyArchive implements CheckpointArchive {
  readonly descriptor = new MemoryArchive().descriptor;
  readonly location = 'simulated';
  /** The probability of each kind of fault. */
  faults = 0.02;
  /** The number of keys in a page of a listing. */
  pageKeys = 12;
  /** Until this time, the node sends no request and handles no response. */
  pausedUntil = 0;
  readonly #sim: Simulation;
  readonly #sharedArchive: MemoryArchive;
  readonly #onChanged: (key: string) => void;

  /** @param changed is called after each put and delete. */
  constructor(sim: Simulation, shared: MemoryArchive, changed: (key: string) => void) {
    this.#sim = sim;
    this.#sharedArchive = shared;
    this.#onChanged = changed;
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    await this.#stallAtManifest(key);
    await this.#request(() => {
      const { objects, storedAt, clock } = this.#sharedArchive;
      objects.set(key, bytes);
      if (clock !== undefined) storedAt.set(key, clock.wallNow());
      this.#onChanged(key);
    });
  }

  get(key: string, range: ByteRange | null): Promise<Uint8Array | null> {
    return this.#request(() => this.#sharedArchive.get(key, range, NEVER_ABORTED));
  }

  async *list(prefix: string): AsyncGenerator<ArchiveObject, void> {
    const { objects, storedAt } = this.#sharedArchive;
    for (let last = ''; ;) {
      const page = await this.#request(() =>
        [...objects.keys()]
          .filter((key) => key.startsWith(prefix) && key > last)
          .sort()
          .slice(0, this.pageKeys)
          .map((key) => ({
            key,
            bytes: objects.get(key)?.length ?? 0,
            ...(storedAt.has(key) && { storedAt: storedAt.get(key) as number }),
          })),
      );
      yield* page;
      if (page.length < this.pageKeys) return;
      last = page.at(-1)?.key ?? '';
    }
  }

  async delete(key: string): Promise<void> {
    await this.#stallAtManifest(key);
    await this.#request(() => {
      this.#sharedArchive.objects.delete(key);
      this.#onChanged(key);
    });
  }

  /**
   * Randomly delays requests for a manifest. A race is possible between a node's listing of the archive and
   * its write or deletion of a manifest. The delay widens that window.
   */
  async #stallAtManifest(key: string): Promise<void> {
    const sim = this.#sim;
    if (this.faults === 0 || !key.includes('/manifests/') || sim.random.next() < 0.5) return;
    await new Promise<void>((resolve) => sim.schedule(sim.random.next() * 5_000, 'stall', resolve));
  }

  async #request<T>(apply: () => T | Promise<T>): Promise<T> {
    await this.#delayOrFail();
    const result = await apply();
    await this.#delayOrFail();
    return result;
  }

  async #delayOrFail(): Promise<void> {
    const sim = this.#sim;
    const latencyMs = sim.random.next() * (sim.random.next() < this.faults / 8 ? 60_000 : 20);
    const delayMs = Math.max(latencyMs, this.pausedUntil - sim.now);
    await new Promise<void>((resolve) => sim.schedule(delayMs, 'archive', resolve));
    if (sim.random.next() < this.faults) throw new SmaltiError('ARCHIVE_FAILED', 'lost', { retryable: true });
  }
}
