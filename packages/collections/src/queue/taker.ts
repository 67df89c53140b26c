import { SmaltiError } from '@smalti/core';
import { jobsKey, type KvResult } from '@smalti/keyspace';
import { isFinal } from '../locks/claim.ts';
import { Lines } from '../locks/lines.ts';
import { type Listen, Patience } from '../locks/patience.ts';
import type { CallOptions } from '../typed/keyspace-client.ts';
import type { StoredKey } from '../typed/stored-key.ts';
import type { Values } from '../typed/values.ts';
import { Job } from './job.ts';
import type { JobTerms } from './options.ts';
import { stateOf } from './state.ts';

/** After a call that the group has not answered, in milliseconds. */
const AGAIN_MS = 1_000;
/** What was not due just now is so later than that, in milliseconds. */
const SOON_MS = 10;
/** The one line of a queue. */
const LINE = '';

/** Takes jobs for this process, and waits for them: that is no state, so nothing is handed to who is gone. */
export class Taker<V> {
  readonly #at: StoredKey;
  readonly #terms: JobTerms;
  readonly #values: Values<V>;
  readonly #lines = new Lines();

  constructor(at: StoredKey, terms: JobTerms, values: Values<V>) {
    this.#at = at;
    this.#terms = terms;
    this.#values = values;
  }

  /** At least one job and at most so many; none if none has come in time. */
  async take(most: number, options: CallOptions): Promise<readonly Job<V>[]> {
    const patience = new Patience(this.#at.client.clock, options, () => `${this.#at.where} has no job`);
    if (options.timeoutMs !== undefined) {
      // Who does not wait for ever wants what anybody has put there before.
      const jobs = await this.#ask(most, options.signal, patience);
      if (jobs.length > 0) return jobs;
    }
    const place = this.#lines.join(LINE);
    try {
      // Whoever waits longest in this process is the one that asks.
      await patience.wait(Number.POSITIVE_INFINITY, (wake) => {
        void place.first.then(wake);
        return () => {};
      });
      for (let leastMs = 0; ; leastMs = SOON_MS) {
        await this.#untilDue(patience, leastMs);
        const jobs = await this.#ask(most, options.signal, patience);
        if (jobs.length > 0) return jobs;
      }
    } catch (error) {
      if (error instanceof SmaltiError && error.code === 'TIMEOUT') return [];
      throw error;
    } finally {
      place.leave();
    }
  }

  /** As far as this process knows. It asks nobody until then. */
  async #untilDue(patience: Patience, leastMs: number): Promise<void> {
    const { client, key } = this.#at;
    const changed: Listen = (wake) => {
      const leave = client.systemChanges.follow(jobsKey(key), wake);
      client.ended.addEventListener('abort', wake);
      return () => {
        leave();
        client.ended.removeEventListener('abort', wake);
      };
    };
    let wait = Math.max(leastMs, this.#dueIn());
    // Once this process has left the group, whoever asks is told so.
    while (wait > 0 && !client.ended.aborted) {
      await patience.wait(wait, changed);
      wait = this.#dueIn();
    }
  }

  #dueIn(): number {
    const { client, key: name } = this.#at;
    const { due, time } = stateOf(client.peek({ op: 'jobs', name, after: null, dead: 0 }));
    return due === null ? Number.POSITIVE_INFINITY : due - (client.time() ?? time);
  }

  /** As often as it takes to hear from the group, and as there is time. */
  async #ask(most: number, signal: AbortSignal | undefined, patience: Patience): Promise<readonly Job<V>[]> {
    for (;;) {
      try {
        const jobs = await unlessAborted(() => this.#send(most), signal);
        return jobs.filter((job) => !job.lost);
      } catch (error) {
        if (isFinal(error)) throw error;
        await patience.wait(AGAIN_MS).catch((end: SmaltiError) => {
          throw end.code === 'TIMEOUT' ? error : end;
        });
      }
    }
  }

  async #send(most: number): Promise<readonly Job<V>[]> {
    const { client, key: name } = this.#at;
    const began = client.clock.now();
    const command = {
      op: 'take',
      name,
      lease: this.#terms.leaseMs,
      attempts: this.#terms.attempts,
      count: most,
    } as const;
    return this.#jobsIn((await this.#at.execute(command, {})).result, began);
  }

  #jobsIn(result: KvResult, began: number): readonly Job<V>[] {
    if (result.kind !== 'jobs') return [];
    return result.jobs.map((job) => {
      return new Job(this.#at, this.#terms, job, began, () => this.#values.fromStored(job.value));
    });
  }
}

/** The group is not told that somebody has given up: what it has handed out by then is given back, or nobody would have it for a while. */
async function unlessAborted<V>(
  take: () => Promise<readonly Job<V>[]>,
  signal: AbortSignal | undefined,
): Promise<readonly Job<V>[]> {
  if (signal === undefined) return await take();
  if (signal.aborted) throw aborted();
  const taken = take();
  return await new Promise((resolve, reject) => {
    const giveUp = (): void => {
      reject(aborted());
      taken.then((jobs) => Promise.all(jobs.map((job) => job.giveBack()))).catch(() => {});
    };
    taken.then(
      (jobs) => {
        signal.removeEventListener('abort', giveUp);
        resolve(jobs);
      },
      (error) => {
        signal.removeEventListener('abort', giveUp);
        reject(error);
      },
    );
    signal.addEventListener('abort', giveUp);
  });
}

function aborted(): SmaltiError {
  return new SmaltiError('ABORTED', 'the call was aborted by its caller', { outcome: 'not-applied' });
}
