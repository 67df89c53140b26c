import { SmaltiError } from '@smalti/core';
import { type KvQuery, type KvResult, type KvStep, OK, textOf } from '@smalti/keyspace/internal/wire';
import { readIdOf } from '../backend/keyspace-client.ts';
import { conditionsOn, viewOf } from '../backend/local-view.ts';
import type { Backend, Looked, RemoteBackend, StateView } from '../backend/state-view.ts';
import type { Call } from '../calls/call-options.ts';
import { badOption } from '../calls/option-checks.ts';
import type { Condition, Placed } from '../calls/results.ts';
import { toText } from '../calls/stored-text.ts';
import type { Job } from '../jobs/worker/job.ts';
import { withSharedRuns } from './batch-puts.ts';
import { checkConditionalWrites } from './conditional-writes.ts';
import { type InTransaction, isRemoval, isUnsupported, isWrite } from './in-transaction.ts';
import { type Source, sourceOf } from './sources.ts';

/** The `tx` that a transaction's function receives. */
export interface Transaction {
  /**
   * Returns a view of the collection whose reads and writes belong to this transaction.
   *
   * The view lacks `wait`, `watch`, `mirror`, `update` and `compareExchange`, and on a client its `peek`
   * throws. Of a job queue, only `put`, `putAll`, `cancel` and `retry` can take part, so a transaction cannot
   * read a queue. Locks, topics and rate limiters cannot take part. `increment` needs a collection without a
   * `schema`. An unsupported method fails with `BAD_OPTION`, and so does a call with another `signal` or
   * `timeoutMs` than the transaction's.
   *
   * Writes have no result, so two kinds of write need a read before them, and fail with `BAD_OPTION` without
   * it. A map's write with the option `if`, and `set` of a once, need a `get` which shows that they will not
   * be skipped. `pop`, `popFront`, `popMin`, `popMax` and `remove` do not return their item, and need a read
   * of their collection, such as `get(0)` or `min()`.
   *
   * @throws SmaltiError `BAD_OPTION` if the object cannot take part, or comes from another member or client.
   */
  on<C extends object>(collection: C): InTransaction<C>;
  /**
   * Acknowledges the job, and stores `result` if the job was put with `keepResultMs` or `batch`. The
   * transaction is applied only if no other worker has the job. The value that the handler returns afterwards
   * is ignored.
   *
   * A transaction that calls `done` can use the [memory reserve](docs/reference/memory.md#the-reserve), so it
   * still runs when memory is full and ordinary writes are refused. If the transaction adds more data than
   * removing the job frees, it is refused once its share of the reserve is used up. The job then waits until
   * memory is free.
   */
  done(job: Job<unknown>, result?: unknown): void;
}

/** The function of a transaction. */
export type TransactionWork = (tx: Transaction) => unknown;

/**
 * A transaction step, with a description of the call that created it. The description is for error messages,
 * for example `set of map users`.
 */
export interface WrittenStep {
  readonly what: string;
  readonly step: KvStep;
}

/**
 * A call that writes. Its steps are complete once its values are encoded. An asynchronous schema delays the
 * encoding.
 */
interface WriteCall {
  readonly what: string;
  readonly method: PropertyKey;
  readonly steps: readonly KvStep[];
  readonly failure: Promise<{ readonly error: unknown } | null>;
}

/** The values that iterators have yielded to earlier attempts of a transaction. */
export type DrainedIterators = Map<unknown, readonly unknown[]>;

/** A placeholder position for writes within a transaction, whose results the program never sees. */
const PLACEHOLDER_POSITION = Object.freeze({ index: 0, term: 0 }) as Placed['at'];

/** The reads and writes of one run of a transaction's function. */
export class Attempt implements Transaction {
  /** The conditions whose failure ends the transaction instead of causing a retry. */
  readonly needed: Condition[] = [];
  /** The conditions that check that every value read is still unchanged. */
  readonly read: Condition[] = [];
  readonly #client: Backend;
  readonly #catchUp: () => Promise<Placed>;
  readonly #drainedIterators: DrainedIterators;
  readonly #call: Call;
  readonly #ended: Promise<void>;
  readonly #writeCalls: WriteCall[] = [];
  readonly #jobs: Job<unknown>[] = [];
  /** The reads in flight. */
  readonly #pendingReads = new Set<string>();
  /** The collections that were read, by their names in messages. */
  readonly #readCollections = new Set<string>();
  readonly #readValues = new Map<string, string>();
  #isFinished = false;

  /**
   * @param upToDate resolves when this process has applied every write that was acknowledged before the
   * transaction.
   * @param drained is shared by all attempts of the transaction.
   * @param call the transaction's own signal and timeout.
   * @param given the conditions of the option `if`.
   * @param ended settles as the transaction does.
   */
  constructor(
    client: Backend,
    upToDate: () => Promise<Placed>,
    drained: DrainedIterators,
    call: Call,
    given: readonly Condition[],
    ended: Promise<void>,
  ) {
    this.#ended = ended;
    for (const each of given)
      if ('held' in each && each.held !== null)
        this.#readValues.set(
          readIdOf(each.key, 'member' in each ? toText(each.member) : ''),
          textOf(each.held),
        );
    this.#call = call;
    this.#drainedIterators = drained;
    this.#client = client;
    this.#catchUp = upToDate;
  }

  on<C extends object>(collection: C): InTransaction<C> {
    const source = sourceOf(collection, this.#client);
    return new Proxy(collection, {
      get: (_, name) => {
        const member: unknown = Reflect.get(collection, name);
        if (typeof member === 'function')
          return (...given: readonly unknown[]) => this.#callMethod(source, name, given);
        if (member !== undefined && isUnsupported(name))
          throw unsupportedError(`${String(name)} of ${source.where}`);
        return undefined;
      },
    }) as unknown as InTransaction<C>;
  }

  done(job: Job<unknown>, result?: unknown): void {
    if (typeof job?.endingWith !== 'function')
      throw badOption('tx.done', 'the job', job, 'the job object that work or take provides');
    const what = `done of job ${job.id}`;
    if (this.#isFinished) throw finishedError(what);
    this.needed.push(job.held);
    this.#jobs.push(job);
    job.followTransaction(this.#ended);
    // Acknowledge the job first. Otherwise a job that this transaction puts could be dropped as a duplicate
    // of the acknowledged job.
    const steps = [job.endingWith(result)];
    this.#writeCalls.unshift({ what, method: 'done', steps, failure: Promise.resolve(null) });
  }

  /**
   * Runs the transaction's function and returns its steps: first the job acknowledgements, and then the other
   * writes in call order.
   */
  async run(work: TransactionWork): Promise<readonly WrittenStep[]> {
    try {
      await work(this);
    } finally {
      this.#isFinished = true;
    }
    for (const what of this.#pendingReads) throw finishedError(what);
    for (const { failure } of this.#writeCalls) {
      const failed = await failure;
      if (failed !== null) throw failed.error;
    }
    checkConditionalWrites(this.#writeCalls, this.read);
    const written = this.#writeCalls.flatMap(({ what, steps }) => steps.map((step) => ({ what, step })));
    return withSharedRuns(written, this.#jobs);
  }

  /**
   * Returns the condition of a read whose value has since changed. If there is none, all the values that were
   * read existed at the same moment.
   */
  async conflict(): Promise<Condition | undefined> {
    if (this.read.length === 0) return undefined;
    return this.read[(await viewOf(this.#client).holds(this.read)).indexOf(false)];
  }

  /** Called when the transaction was applied. */
  applied(): void {
    for (const job of this.#jobs) job.endedElsewhere();
  }

  #callMethod({ where, hasSchema, make }: Source, name: PropertyKey, given: readonly unknown[]): unknown {
    const what = `${typeof name === 'symbol' ? 'iteration' : String(name)} of ${where}`;
    if (this.#isFinished) throw finishedError(what);
    if (name === 'update' || name === 'compareExchange')
      throw unsupportedError(what, 'read the current value, and write the new one');
    if (name === 'increment' && hasSchema)
      throw unsupportedError(what, 'its schema must check the sum, so read the value, and set the sum');
    if (isUnsupported(name)) throw unsupportedError(what);
    const call = (client: Backend): unknown => {
      const collection = make(client) as Record<PropertyKey, (...given: readonly unknown[]) => unknown>;
      return collection[name]?.(
        ...(name === 'putAll' || name === 'extend' ? this.#materializeIterator(given) : given),
      );
    };
    if (!isWrite(name)) {
      if (this.#writeCalls.length > 0)
        throw usageError(`${what} comes after a write: a transaction must do all its reads first`);
      this.#readCollections.add(where);
      return this.#trackRead(what, call(this.#createReadBackend(what)));
    }
    if (isRemoval(name) && !this.#readCollections.has(where)) throw lostItemError(what);
    const steps: KvStep[] = [];
    const failure = Promise.resolve(
      call(createWriteBackend(what, steps, this.#client, this.#readValues, this.#call)),
    ).then(
      () => null,
      (error: unknown) => ({ error }),
    );
    this.#writeCalls.push({ what, method: name, steps, failure });
    return isRemoval(name) ? missingItem(what) : undefined;
  }

  /**
   * Replaces an iterator in the first argument with its values. A second attempt would otherwise find it
   * empty, and write nothing.
   */
  #materializeIterator([values, ...rest]: readonly unknown[]): readonly unknown[] {
    const iterator = values as Partial<IterableIterator<unknown>> | undefined;
    if (
      typeof iterator?.next === 'function' &&
      Symbol.iterator in iterator &&
      !this.#drainedIterators.has(values)
    )
      this.#drainedIterators.set(values, Array.from(values as Iterable<unknown>));
    return [this.#drainedIterators.get(values) ?? values, ...rest];
  }

  /**
   * Tracks a pending read. It is an error if the transaction's function does not await a read, because that
   * read cannot have influenced the writes.
   */
  #trackRead(what: string, answer: unknown): unknown {
    if (!(answer instanceof Promise)) return answer;
    const over = (): void => void this.#pendingReads.delete(what);
    this.#pendingReads.add(what);
    answer.then(over, over);
    return answer;
  }

  #createReadBackend(what: string): Backend {
    const look = async (query: KvQuery, options?: Call): Promise<Looked & { readonly placed: Placed }> => {
      refuseOwnOptions(what, options, this.#call);
      const { at } = await this.#catchUp();
      const versioned = await viewOf(this.#client).look(this.#checkReadable(what, query));
      this.#addConditions(what, versioned.conditions);
      return { ...versioned, at: at.index, placed: { result: versioned.result, at } };
    };
    return restrictTo<RemoteBackend>(what, {
      query: async (query, _, options) => (await look(query, options)).placed,
      pages: (query) => this.#readPages(what, query),
      logger: this.#client.logger,
      ended: this.#client.ended,
      readValues: this.#readValues,
      peek: (query) => this.#peek(what, query),
      view: restrictTo<StateView>(what, { look }),
    });
  }

  #peek(what: string, query: KvQuery): KvResult {
    const client = this.#client;
    if ('view' in client) throw usageError(`${what} cannot be part of a transaction on a client: use get`);
    this.#addConditions(what, conditionsOn(this.#checkReadable(what, query), client));
    return client.peek(query);
  }

  async *#readPages(what: string, query: KvQuery): AsyncIterable<KvResult> {
    await this.#catchUp();
    for await (const { result, conditions } of viewOf(this.#client).lookPages(
      this.#checkReadable(what, query),
    )) {
      this.#addConditions(what, conditions);
      yield result;
    }
  }

  /** @throws SmaltiError `BAD_OPTION` if no condition can cover the query. */
  #checkReadable(what: string, query: KvQuery): KvQuery {
    if (this.#isFinished) throw finishedError(what);
    if (!('key' in query || 'keys' in query)) throw unsupportedError(what);
    return query;
  }

  /** Makes the transaction depend on the conditions of a read. */
  #addConditions(what: string, conditions: readonly Condition[]): void {
    if (this.#isFinished) throw finishedError(what);
    for (const condition of conditions) this.read.push(condition);
  }
}

/** Returns a client that collects the steps of a call and returns placeholder results. */
function createWriteBackend(
  what: string,
  steps: KvStep[],
  client: Backend,
  readValues: Map<string, string>,
  call: Call,
): Backend {
  const { logger, ended } = client;
  return restrictTo<RemoteBackend>(what, {
    logger,
    ended,
    clock: client.clock,
    time: () => client.time(),
    leadMs: () => client.leadMs?.() ?? 0,
    isTransaction: true,
    hasTicket: client.hasTicket === true,
    readValues,
    execute: async (command, options) => {
      refuseOwnOptions(what, options, call);
      if (command.op !== 'transaction') {
        steps.push(command);
        return { result: OK, at: PLACEHOLDER_POSITION };
      }
      if (command.conditions.length > 0) throw unsupportedError(what);
      steps.push(...command.steps);
      return { result: { kind: 'results', results: command.steps.map(() => OK) }, at: PLACEHOLDER_POSITION };
    },
    // An empty write queries the current log index.
    query: async () => ({ result: OK, at: PLACEHOLDER_POSITION }),
  });
}

/**
 * Returns an object with only these members. A method that uses any other member cannot be part of a
 * transaction.
 */
function restrictTo<T extends object>(what: string, allowed: Partial<T>): T {
  return new Proxy(allowed as T, {
    get(target, name) {
      if (name in target) return Reflect.get(target, name);
      throw unsupportedError(what);
    },
  });
}

/** A call may repeat the options of its transaction, which have the same effect there. */
function refuseOwnOptions(what: string, options: Call | undefined, ofTransaction: Call): void {
  const isOwn = (name: keyof Call): boolean =>
    options?.[name] !== undefined && options[name] !== ofTransaction[name];
  if (isOwn('signal') || isOwn('timeoutMs'))
    throw usageError(
      `${what} cannot have its own signal or timeoutMs in a transaction: pass them to transaction()`,
    );
}

function unsupportedError(what: string, remedy = 'use it before or after the transaction'): SmaltiError {
  return usageError(`${what} is not supported in a transaction: ${remedy}`);
}

/**
 * Stands in for the result of a removal, so that a program cannot mistake it for that of an empty collection.
 */
function missingItem(what: string): object {
  return {
    get value(): never {
      throw lostItemError(what);
    },
  };
}

function lostItemError(what: string): SmaltiError {
  return usageError(
    `${what} cannot return its item in a transaction: read the item first, with tx.on(vec).get(index), or with min() or max() of a priority queue, and ignore the result of the removal`,
  );
}

function finishedError(what: string): SmaltiError {
  return usageError(
    `${what} was called after its transaction ended: await every call inside the transaction's callback`,
  );
}

function usageError(text: string): SmaltiError {
  return new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
}
