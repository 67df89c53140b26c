import { MAX_JOBS_PER_ENTRY, type TakenJob } from '@smalti/keyspace/wire';
import { valuesOf } from '../typed/results.ts';
import type { StoredKey } from '../typed/stored-key.ts';

interface Batch {
  readonly leases: [id: string, token: number][];
  /** Resolves with the ids of the jobs whose leases were lost. */
  readonly lost: Promise<ReadonlySet<string | null>>;
}

/** Acknowledges the jobs whose handlers return at the same moment with one command. No job waits for another. */
export class Completions {
  readonly #at: StoredKey;
  #open: Batch | null = null;

  constructor(at: StoredKey) {
    this.#at = at;
  }

  /** Resolves with false if the job's lease was lost. The command is sent in the next microtask, and needs machine version 4. */
  add({ id, token }: TakenJob): Promise<boolean> {
    const batch = this.#open ?? this.#begin();
    this.#open = batch.leases.push([id, token]) < MAX_JOBS_PER_ENTRY ? batch : null;
    return batch.lost.then((lost) => !lost.has(id));
  }

  #begin(): Batch {
    const leases: Batch['leases'] = [];
    const lost = Promise.resolve().then(async () => {
      if (this.#open?.leases === leases) this.#open = null;
      const { result } = await this.#at.execute({ op: 'finishjobs', name: this.#at.key, leases }, {});
      return new Set(valuesOf(result));
    });
    return { leases, lost };
  }
}
