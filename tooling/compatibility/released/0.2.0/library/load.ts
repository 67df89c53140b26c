/** A steady load of writes, lock turns and jobs. Every process appends what it observes to one journal file. */
import { appendFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { type Job, type Smalti, SmaltiError } from 'smalti';

export type JournalEvent =
  | { readonly type: 'written' | 'put' | 'done'; readonly id: string }
  | { readonly type: 'acquired' | 'releasing'; readonly lock: string; readonly token: number }
  | { readonly type: 'failed'; readonly error: string }
  /** The parent records this after it has killed the process. */
  | { readonly type: 'killed' };

/** Appends are atomic, so the order of the lines is the order in which the events happened. */
export type JournalLine = JournalEvent & { readonly process: string };

/** The TTL of locks and job leases. It outlasts a change of leader on a busy machine. */
export const LEASE_MS = 6_000;
const PAUSE_MS = 20;

export class Load {
  readonly #smalti: Smalti;
  readonly #process: string;
  readonly #journal: string;
  readonly #stopProducing = new AbortController();
  readonly #stop = new AbortController();
  readonly #producing: Promise<unknown>;
  readonly #working: Promise<unknown>;

  constructor(smalti: Smalti, process: string, journal: string) {
    this.#smalti = smalti;
    this.#process = process;
    this.#journal = journal;
    const jobs = smalti.queue<string>('jobs', { leaseMs: LEASE_MS });
    this.#producing = Promise.all([
      this.#repeat(async (id) => {
        await smalti.map('writes').set(id, id);
        this.record({ type: 'written', id });
      }),
      this.#repeat(async (id) => {
        await jobs.put(id);
        this.record({ type: 'put', id });
      }),
      this.#repeat(() => this.#takeTurn()),
    ]);
    const work = async (job: Job<string>): Promise<void> => {
      await pause(PAUSE_MS);
      const { applied } = await smalti.transaction((tx) => {
        tx.on(smalti.vec('done')).push(job.value);
        tx.done(job);
      });
      if (applied) this.record({ type: 'done', id: job.value });
    };
    this.#working = jobs.work(work, { signal: this.#stop.signal, concurrency: 2 });
  }

  record(event: JournalEvent): void {
    appendFileSync(this.#journal, `${JSON.stringify({ process: this.#process, ...event })}\n`);
  }

  /** Stops everything but the worker, and resolves when the calls in flight have ended. */
  async stopProducing(): Promise<void> {
    this.#stopProducing.abort();
    await this.#producing;
  }

  /** Resolves when the calls and the jobs in flight have ended. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all([this.stopProducing(), this.#working]);
  }

  async #takeTurn(): Promise<void> {
    await this.#smalti.lock('turn', { ttlMs: LEASE_MS }).run(async ({ token }) => {
      this.record({ type: 'acquired', lock: 'turn', token });
      await pause(PAUSE_MS / 4);
      this.record({ type: 'releasing', lock: 'turn', token });
    });
  }

  async #repeat(step: (id: string) => Promise<void>): Promise<void> {
    for (let n = 0; !this.#stopProducing.signal.aborted; n++) {
      try {
        await step(`${this.#process} ${n}`);
      } catch (error) {
        this.record({ type: 'failed', error: error instanceof SmaltiError ? `${error.code}: ${error.message}` : String(error) });
      }
      await pause(PAUSE_MS);
    }
  }
}
