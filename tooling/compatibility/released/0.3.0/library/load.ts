/** Adds a counter, a schedule, and a lock and a job that are held for long, to the load of 0.2.0. */
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import type { Collections, Smalti } from 'smalti';
import { Load as EarlierLoad, LEASE_MS } from '../../0.2.0/library/load.ts';
import { collect } from '../../0.2.0/library/helpers.ts';

const PAUSE_MS = 40;

export class Load {
  readonly #smalti: Collections;
  readonly #process: string;
  readonly #earlier: EarlierLoad;
  readonly #stop = new AbortController();
  readonly #running: Promise<unknown>;

  constructor(smalti: Collections, process: string, journal: string) {
    this.#smalti = smalti;
    this.#process = process;
    this.#earlier = new EarlierLoad(smalti as Smalti, process, journal);
    this.#running = Promise.all([this.#count(), this.#tick()].map((each) => each.catch((error) => this.#fail(error))));
  }

  /** Stops everything but the worker of the queue `jobs`, and resolves when the calls in flight have ended. */
  async stopProducing(): Promise<void> {
    this.#stop.abort();
    await Promise.all([this.#earlier.stopProducing(), this.#running]);
  }

  async stop(): Promise<void> {
    await Promise.all([this.stopProducing(), this.#earlier.stop()]);
  }

  /**
   * Acquires the lock `name`, and starts a job of the queue `name`. Returns a function that ends both, and fails if either was lost in
   * the meantime.
   */
  async hold(name: string): Promise<() => Promise<void>> {
    const held = await this.#smalti.lock(name, { ttlMs: LEASE_MS }).acquire();
    this.#earlier.record({ type: 'acquired', lock: name, token: held.token });
    const jobs = this.#smalti.queue<string, boolean>(name, { leaseMs: LEASE_MS, keepResultMs: 3_600_000 });
    const { id } = await jobs.put(name);
    const stop = new AbortController();
    const steps = new EventEmitter();
    const [started, finished] = [once(steps, 'start'), once(steps, 'finish')];
    const working = jobs.work(
      async (job) => {
        steps.emit('start');
        await finished;
        return job.signal.aborted;
      },
      { signal: stop.signal },
    );
    await started;
    return async () => {
      steps.emit('finish');
      assert.equal(await jobs.result(id), false, `the handler of ${name} was aborted`);
      assert.partialDeepStrictEqual(await jobs.status(id), { attempts: 1, lostLeases: 0 });
      stop.abort();
      await working;
      const { applied } = await this.#smalti.transaction((tx) => tx.on(this.#smalti.cell(name)).set(1), { if: [held.held] });
      assert.ok(applied && !held.lostSignal.aborted, `the lock ${name} was lost`);
      this.#earlier.record({ type: 'releasing', lock: name, token: held.token });
      await held.release();
    };
  }

  /** An increment that is lost or applied twice shows in the next result. */
  async #count(): Promise<void> {
    const counts = this.#smalti.map<number>('counts');
    for (let expected = 1; !this.#stop.signal.aborted; expected++) {
      assert.equal((await counts.increment(this.#process)).value, expected);
      await pause(PAUSE_MS);
    }
  }

  #tick(): Promise<void> {
    const options = { leaseMs: LEASE_MS, signal: this.#stop.signal };
    return this.#smalti.schedule('tick', '* * * * * *', options, async (job) => {
      await this.#smalti.transaction((tx) => {
        tx.on(this.#smalti.vec('ticks')).push(Number(job.value.scheduledAt));
        tx.done(job);
      });
    });
  }

  #fail(error: unknown): void {
    this.#earlier.record({ type: 'failed', error: String(error) });
  }
}

/** Returns what the load has stored. */
export async function resultsOf(smalti: Collections) {
  const writes = await collect(smalti.map<string>('writes').entries());
  return {
    writes: writes.map(([, id]) => id),
    done: await collect(smalti.vec<string>('done').values()),
    ticks: await collect(smalti.vec<number>('ticks').values()),
  };
}
