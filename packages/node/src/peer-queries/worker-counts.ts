import { hash } from 'node:crypto';
import type { KvMachine } from '@smalti/keyspace';
import type { KvService } from '../service/node-service.ts';
import { ANSWER_TIMEOUT_MS, parseAnswer } from './answers.ts';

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

const countsOfMachines = new WeakMap<KvMachine, WorkerCounts>();

/** Returns the counts of the node that runs this machine. */
export function workerCountsOf(machine: KvMachine): WorkerCounts {
  const counts = countsOfMachines.get(machine) ?? new WorkerCounts();
  countsOfMachines.set(machine, counts);
  return counts;
}

/** The workers of some queues in the whole cluster. */
export interface ClusterWorkers {
  /**
   * The number for each queue's name. It is null instead of 0 if a member is `unreported`, and otherwise a
   * lower bound in that case.
   */
  readonly counts: ReadonlyMap<string, number | null>;
  /** The ids of the members that did not answer. */
  readonly unreported: readonly string[];
}

/** Asks all members for their workers of up to 2,000 queues, and adds this node's own. It never rejects. */
export async function askForWorkers(
  { group, machine }: Pick<KvService, 'group' | 'machine'>,
  names: readonly string[],
): Promise<ClusterWorkers> {
  const request = [WORKERS_REQUEST, ...names.map(hashName)].join(' ');
  const status = names.length === 0 ? undefined : group?.status();
  // A member that has been replaced shares its id with its successor, which must not be counted twice.
  const peers = [...new Set(status?.members.map(({ id }) => id))].filter((id) => id !== status?.id);
  const question = Buffer.from(request);
  const isValid = (counts: readonly number[]) =>
    counts.length === names.length && counts.every(Number.isSafeInteger);
  const answers = await Promise.all(
    peers.map(async (id) =>
      parseAnswer(await group?.questions.ask(id, question, ANSWER_TIMEOUT_MS), isValid),
    ),
  );
  const unreported = peers.filter((_, at) => answers[at] === undefined);
  const own = workerCountsOf(machine).answer(request);
  const counts = names.map((name, at) => {
    const sum = answers.reduce((total, answer) => total + (answer?.[at] ?? 0), own[at] ?? 0);
    return [name, sum === 0 && unreported.length > 0 ? null : sum] as const;
  });
  return { counts: new Map(counts), unreported };
}

function hashName(name: string): string {
  return hash('sha256', name, 'base64url').slice(0, DIGEST_CHARACTERS);
}
