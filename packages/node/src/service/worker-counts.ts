import { hash } from 'node:crypto';

/**
 * The start of the request with which a node asks a peer for its numbers of workers. The digests of the
 * queues follow, separated by spaces.
 */
export const WORKERS_REQUEST = 'smalti queue workers 1';
/**
 * With digests of this length, a request for 2,000 queues stays within the 64 KiB that a peer accepts,
 * however long their names are.
 */
const DIGEST_CHARACTERS = 22;

interface ObservedQueue {
  readonly name: string;
  workers: number;
  observations: number;
}

/**
 * The workers that observe queues through one node: those of its own process, and those of its clients. The
 * counts are not replicated.
 */
export class WorkerCounts {
  /** Keyed by the digests of the names. */
  readonly #queues = new Map<string, ObservedQueue>();

  /** The names of the observed queues. Such a queue need not exist in the state. */
  get names(): string[] {
    return Array.from(this.#queues.values(), ({ name }) => name);
  }

  /**
   * Counts an observation that stands for this many workers. Returns the function that ends it, which must be
   * called once.
   */
  add(name: string, workers: number): () => void {
    const digest = hashName(name);
    const queue = this.#queues.get(digest) ?? { name, workers: 0, observations: 0 };
    this.#queues.set(digest, queue);
    queue.workers += workers;
    queue.observations++;
    return () => {
      queue.workers -= workers;
      if (--queue.observations === 0) this.#queues.delete(digest);
    };
  }

  /** Returns the number of workers for each digest in a {@link WORKERS_REQUEST} request. */
  answer(request: string): number[] {
    const digests = request.slice(WORKERS_REQUEST.length).split(' ').slice(1);
    return digests.map((digest) => this.#queues.get(digest)?.workers ?? 0);
  }
}

/** Returns the request for the workers of these queues. */
export function workersRequest(names: readonly string[]): string {
  return [WORKERS_REQUEST, ...names.map(hashName)].join(' ');
}

function hashName(name: string): string {
  return hash('sha256', name, 'base64url').slice(0, DIGEST_CHARACTERS);
}
