import {
  type ArchiveObject,
  type ByteRange,
  backoffMs,
  type CheckpointArchive,
  type Clock,
  type Compressor,
  compareBytes,
  type Hasher,
  onAbort,
  type Random,
  SmaltiError,
  type Timer,
} from '@smalti/core';
import { isBytes } from '@smalti/core/internal';
import { checkGetResult, checkListedObject, requireIterable } from './checked-results.ts';

/**
 * The time limit of a request's first attempt. It doubles after each timeout, so that a slow link still
 * finishes.
 */
const FIRST_TIMEOUT_MS = 30_000;
/**
 * A request fails when an attempt of this length has timed out without progress. A large object gets ten
 * times its time until hanging.
 */
const MAX_TIMEOUT_MS = 60_000;
const SLOWEST_LINK_FACTOR = 10;
/** The average wait before the first retry. It doubles with each attempt. */
const FIRST_BACKOFF_MS = 100;
/** With this many attempts, a request outlasts an outage of about 12 seconds. */
const DEFAULT_ATTEMPTS = 8;
/**
 * A request counts as hanging after this long, and a listing this long after its last object. Larger objects
 * get as long as they need at `MIN_BYTES_PER_MS`.
 */
const HANGING_AFTER_MS = 10_000;
const MIN_BYTES_PER_MS = 100;
/** The keys of the objects that are read with their exact size, and can take long. */
const LARGE_OBJECT_KEY = /\/(packs|segments|segments-1)\//;
const MAX_CONCURRENT_REQUESTS = 8;
const MAX_LISTED_OBJECTS = 1_000_000;

/** The platform interfaces that the archive code depends on. */
export interface ArchivePorts {
  /** Provides the time and the timers. */
  readonly clock: Clock;
  /** Provides the randomness for names, retry delays and spot checks. */
  readonly random: Random;
  /** Computes hashes and checksums. */
  readonly hasher: Hasher;
  /** Without a compressor, the log is archived uncompressed, and a compressed log cannot be read. */
  readonly compressor?: Compressor | undefined;
}

/** A request that has neither succeeded nor used up its attempts. */
interface PendingRequest {
  readonly what: string;
  /** The size of the object, or 0 if it is small. */
  readonly bytes: number;
  hangsAt: number;
  failure: string | null;
}

/** Makes one attempt at a request. It may call `progress` whenever a part of the response has arrived. */
type AttemptRequest<T> = (signal: AbortSignal, progress: () => void) => Promise<T>;

/**
 * Adds timeouts and retries to an archive. A call rejects with `ARCHIVE_FAILED`, or with the reason of its
 * signal.
 */
export class ArchiveClient {
  /** The archive's location, as shown in messages. */
  readonly location: string;
  /** The ports that were passed to the constructor. */
  readonly ports: ArchivePorts;
  readonly #archive: CheckpointArchive;
  readonly #maxAttempts: number;
  readonly #warn: ((message: string) => void) | undefined;
  readonly #pendingRequests = new Set<PendingRequest>();
  #warningTimer: Timer | null = null;

  /**
   * @param attempts how often a request is tried if it fails with a retryable error. Default: 8.
   * @param warn receives the {@link trouble} every ten seconds, for as long as it lasts.
   */
  constructor(
    archive: CheckpointArchive,
    ports: ArchivePorts,
    attempts = DEFAULT_ATTEMPTS,
    warn?: (message: string) => void,
  ) {
    this.#warn = warn;
    this.location = archive.location;
    this.ports = ports;
    this.#archive = archive;
    this.#maxAttempts = attempts;
  }

  /**
   * Describes a request that is being retried or hangs, so that it can be reported long before its call
   * rejects. Null if there is no such request.
   */
  get trouble(): string | null {
    const now = this.ports.clock.now();
    for (const { what, hangsAt, failure } of this.#pendingRequests) {
      if (failure !== null) return failure;
      if (now >= hangsAt) return `${this.location}: ${what} hangs; check the network and the store`;
    }
    return null;
  }

  /**
   * Stores an object under `key`. If the store refuses the write but already has the object, as a write-once
   * bucket may, the call succeeds.
   */
  put(key: string, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
    const send = async (attempt: AbortSignal): Promise<void> => {
      try {
        await this.#archive.put(key, bytes, attempt);
      } catch (error) {
        if (!isPermanent(error)) throw error;
        const range = { offset: 0, length: bytes.length + 1 };
        const stored = await Promise.resolve(this.#archive.get(key, range, attempt)).catch(
          (failure: unknown) => (isPermanent(failure) ? null : Promise.reject(failure)),
        );
        if (!isBytes(stored) || compareBytes(stored, bytes) !== 0) throw error;
      }
    };
    return this.#request(`writing ${key}`, signal, send, bytes.length);
  }

  /** Resolves with the bytes of an object, or of a range of it, or with null if the object does not exist. */
  get(key: string, range: ByteRange | null, signal: AbortSignal): Promise<Uint8Array | null> {
    const send = (attempt: AbortSignal) => this.#archive.get(key, range, attempt);
    const bytes = LARGE_OBJECT_KEY.test(key) ? range?.length : 0;
    return this.#request(`reading ${key}`, signal, send, bytes, (result) =>
      checkGetResult(this.#archive, result, range),
    );
  }

  /**
   * Returns true if the archive has the object, even if the object is in cold storage. It reads one byte,
   * which costs less than a listing.
   */
  async has(key: string, signal: AbortSignal): Promise<boolean> {
    try {
      return (await this.get(key, { offset: 0, length: 1 }, signal)) !== null;
    } catch (error) {
      if (isPermanent(error) && error.details.isCold === true) return true;
      throw error;
    }
  }

  /** Deletes the object under `key`, like {@link CheckpointArchive.delete}. */
  delete(key: string, signal: AbortSignal): Promise<void> {
    return this.#request(`deleting ${key}`, signal, (attempt) => this.#archive.delete(key, attempt));
  }

  /** Resolves with a complete listing. A listing that fails halfway is repeated from the start. */
  list(prefix: string, signal: AbortSignal): Promise<readonly ArchiveObject[]> {
    return this.#list(prefix, null, signal);
  }

  /** Returns true if a key that starts with `prefix` matches `pattern`. The listing ends at the first one. */
  async hasKey(prefix: string, pattern: RegExp, signal: AbortSignal): Promise<boolean> {
    return pattern.test((await this.#list(prefix, pattern, signal)).at(-1)?.key ?? '');
  }

  #list(prefix: string, until: RegExp | null, signal: AbortSignal): Promise<readonly ArchiveObject[]> {
    return this.#request(`listing ${prefix}`, signal, async (attempt, progress) => {
      const objects: ArchiveObject[] = [];
      for await (const object of requireIterable(this.#archive, this.#archive.list(prefix, attempt))) {
        checkListedObject(this.#archive, object, prefix);
        progress();
        if (until?.test(object.key)) return [object];
        if (objects.push(object) <= MAX_LISTED_OBJECTS) continue;
        const message = `${this.location}: more than ${MAX_LISTED_OBJECTS} objects start with ${prefix}; give the archive a prefix of its own, and the nodes the right to delete`;
        throw new SmaltiError('ARCHIVE_FAILED', message);
      }
      return objects;
    });
  }

  async #request<T>(
    what: string,
    signal: AbortSignal,
    send: AttemptRequest<T>,
    bytes = 0,
    check?: (result: T) => void,
  ): Promise<T> {
    const hangsAt = this.ports.clock.now() + Math.max(HANGING_AFTER_MS, bytes / MIN_BYTES_PER_MS);
    const open: PendingRequest = { what, bytes, hangsAt, failure: null };
    this.#pendingRequests.add(open);
    if (this.#pendingRequests.size === 1) this.#warnLater();
    try {
      const result = await this.#retry(open, signal, send);
      check?.(result);
      return result;
    } finally {
      this.#pendingRequests.delete(open);
      if (this.#pendingRequests.size === 0) this.#warningTimer?.cancel();
    }
  }

  #warnLater(): void {
    const warn = this.#warn;
    if (warn === undefined) return;
    // A timer can fire a moment before the clock shows its time.
    this.#warningTimer = this.ports.clock.setTimer(HANGING_AFTER_MS + 10, () => {
      const { trouble } = this;
      if (trouble !== null) warn(trouble);
      this.#warnLater();
    });
  }

  async #retry<T>(open: PendingRequest, signal: AbortSignal, send: AttemptRequest<T>): Promise<T> {
    const { clock, random } = this.ports;
    let [timeoutMs, progressAt, isHopeless] = [FIRST_TIMEOUT_MS, clock.now(), false];
    const lastTimeoutMs = Math.max(MAX_TIMEOUT_MS, (SLOWEST_LINK_FACTOR * open.bytes) / MIN_BYTES_PER_MS);
    const progress = (): void => {
      progressAt = clock.now();
      open.hangsAt = clock.now() + HANGING_AFTER_MS;
    };
    for (let attempt = 1; ; attempt++) {
      signal.throwIfAborted();
      const request = new AbortController();
      const timer = clock.setTimer(timeoutMs, () => {
        isHopeless = timeoutMs >= lastTimeoutMs && clock.now() - progressAt >= FIRST_TIMEOUT_MS;
        request.abort(new Error(`timed out after ${timeoutMs} ms; check the network and the store`));
        timeoutMs *= 2;
      });
      const unsubscribe = onAbort([signal], (reason) => request.abort(reason));
      try {
        return await untilAborted(request.signal, (each) => send(each, progress));
      } catch (error) {
        signal.throwIfAborted();
        const failure = this.#toArchiveError(open.what, error);
        open.failure = failure.message;
        if (!failure.retryable || attempt >= this.#maxAttempts || isHopeless) throw failure;
      } finally {
        timer.cancel();
        unsubscribe();
      }
      await sleep(clock, backoffMs(FIRST_BACKOFF_MS, attempt - 1) * (0.5 + random.next()), signal);
    }
  }

  #toArchiveError(what: string, error: unknown): SmaltiError {
    if (error instanceof SmaltiError) return error;
    const message = `${this.location}: ${what} failed: ${error instanceof Error ? error.message : String(error)}`;
    return new SmaltiError('ARCHIVE_FAILED', message, { retryable: true, cause: error });
  }
}

/**
 * Runs `work` for each item, a few at a time. After a failure it starts no more, and rejects once the running
 * ones have settled.
 */
export async function forEachConcurrently<T>(
  items: Iterable<T>,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const queue = [...items].reverse();
  const errors: unknown[] = [];
  const worker = async (): Promise<void> => {
    while (errors.length === 0 && queue.length > 0) {
      await work(queue.pop() as T).catch((error: unknown) => errors.push(error));
    }
  };
  await Promise.all(Array.from({ length: MAX_CONCURRENT_REQUESTS }, worker));
  if (errors.length > 0) throw errors[0];
}

function isPermanent(error: unknown): error is SmaltiError {
  return error instanceof SmaltiError && !error.retryable;
}

/** Rejects as soon as the signal is aborted, even if `work` ignores it. */
async function untilAborted<T>(signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  let unsubscribe = (): void => {};
  try {
    return await new Promise<T>((resolve, reject) => {
      unsubscribe = onAbort([signal], reject);
      Promise.resolve(work(signal)).then(resolve, reject);
    });
  } finally {
    unsubscribe();
  }
}

/** Resolves after `ms`, or as soon as the signal is aborted. */
export function sleep(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const timer = clock.setTimer(ms, () => {
      unsubscribe();
      resolve();
    });
    const unsubscribe = onAbort([signal], () => {
      timer.cancel();
      resolve();
    });
  });
}
