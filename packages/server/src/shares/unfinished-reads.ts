import type { KvMachine } from '@smalti/keyspace';
import type { KvStream } from '@smalti/keyspace/internal';
import type { KvService } from '@smalti/node/internal';
import { queueMicrotask } from '@smalti/platform-node/internal';
import { largestOf } from './shares.ts';

/** The reads are checked whenever writes have replaced this much of their data. */
const CHECK_EVERY_BYTES = 256 * 1024;

/** A client that reads from snapshots. */
export interface Reader {
  /** Identifies the client. The connections of one ticket subject count as one client. */
  readonly owner: object;
  /** True for a ticket holder with a share, whose reads are ended first. */
  readonly isLimited: boolean;
  /** Ends the read, and releases its snapshot. */
  end(): void;
}

/** The unfinished reads of one key, or of a whole database. */
interface Subject {
  /** The bytes that writes have replaced since the first of the reads. */
  replaced: number;
  readonly reads: Set<Read>;
}

interface Read {
  readonly reader: Reader;
  /** Returns an estimate of the old data that this read would keep if it were the only one. */
  retained(): number;
  /** The value of `replaced` when the read began. */
  readonly since: number;
  remove(): void;
}

/**
 * Bounds the old data that the unfinished reads of all clients keep in memory. A read keeps the version of
 * the data at which it began, and the heap shows that only after a garbage collection. So the writes are
 * counted instead, and reads are ended before the memory is full.
 */
export class UnfinishedReads {
  readonly #machine: Pick<KvMachine, 'reportReplacedTo'>;
  readonly #limit: () => number;
  /** The subjects of each database, by their keys. */
  readonly #subjectsByDb = new Map<number, Map<string | null, Subject>>();
  #uncheckedBytes = 0;

  /** @param limit returns the bytes that the reads may keep. */
  constructor(machine: Pick<KvMachine, 'reportReplacedTo'>, limit: () => number) {
    this.#machine = machine;
    this.#limit = limit;
  }

  /** Registers a read that has just begun, and returns the function to call when it has ended. */
  add({ db, key, bytes }: KvStream['source'], reader: Reader): () => void {
    if (this.#subjectsByDb.size === 0) this.#machine.reportReplacedTo(this.#onReplaced);
    const subjects = this.#subjectsByDb.get(db) ?? new Map<string | null, Subject>();
    const subject = subjects.get(key) ?? { replaced: 0, reads: new Set() };
    const read: Read = {
      reader,
      since: subject.replaced,
      retained: () => Math.min(bytes, subject.replaced - read.since),
      remove: () => {
        if (!subject.reads.delete(read) || subject.reads.size > 0) return;
        subjects.delete(key);
        if (subjects.size === 0) this.#subjectsByDb.delete(db);
        if (this.#subjectsByDb.size === 0) this.#machine.reportReplacedTo(null);
      },
    };
    subject.reads.add(read);
    this.#subjectsByDb.set(db, subjects.set(key, subject));
    return read.remove;
  }

  readonly #onReplaced = (db: number, key: string | null, bytes: number): void => {
    const subjects = this.#subjectsByDb.get(db);
    if (subjects === undefined) return;
    const wasDue = this.#uncheckedBytes >= CHECK_EVERY_BYTES;
    for (const subject of key === null ? subjects.values() : [subjects.get(key), subjects.get(null)]) {
      if (subject === undefined) continue;
      subject.replaced += bytes;
      this.#uncheckedBytes += bytes;
    }
    if (!wasDue && this.#uncheckedBytes >= CHECK_EVERY_BYTES) queueMicrotask(() => this.#enforceLimit());
  };

  /**
   * Ends the reads of the client that keeps the most, those with the most old data first, until the rest are
   * within the limit.
   */
  #enforceLimit(): void {
    this.#uncheckedBytes = 0;
    const subjects = [...this.#subjectsByDb.values()].flatMap((each) => [...each.values()]);
    const limit = this.#limit();
    while (sum(subjects, retainedBy) > limit) {
      const stale = subjects.flatMap(({ reads }) => [...reads]).filter((read) => read.retained() > 0);
      const limited = stale.filter(({ reader }) => reader.isLimited);
      const victim = victimAmong(limited.length > 0 ? limited : stale);
      victim?.remove();
      victim?.reader.end();
    }
  }
}

/**
 * Reads of the same data share it, so together they keep no more than was replaced since the oldest began.
 */
function retainedBy({ replaced, reads }: Subject): number {
  const [oldest] = reads;
  return Math.min(
    replaced - (oldest?.since ?? replaced),
    sum(reads, (read) => read.retained()),
  );
}

function victimAmong(reads: readonly Read[]): Read | undefined {
  const totals = new Map<object, number>();
  for (const { reader, retained } of reads)
    totals.set(reader.owner, retained() + (totals.get(reader.owner) ?? 0));
  const owner = largestOf(totals, ([, total]) => total)?.[0];
  return largestOf(
    reads.filter(({ reader }) => reader.owner === owner),
    (read) => read.retained(),
  );
}

function sum<Item>(items: Iterable<Item>, amountOf: (item: Item) => number): number {
  let total = 0;
  for (const item of items) total += amountOf(item);
  return total;
}

const registries = new WeakMap<KvMachine, UnfinishedReads>();

/** Returns the one registry of a node, which its Redis and client connections share. */
export function unfinishedReadsOf(service: KvService): UnfinishedReads {
  const { machine } = service;
  const reads =
    registries.get(machine) ?? new UnfinishedReads(machine, () => service.gateway.maxRetainedBytes);
  registries.set(machine, reads);
  return reads;
}
