import type { Platform } from '@smalti/core';
import { type Codec, type Cursor, type Outcome, SmaltiError, type StateMachine } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS, isBytes } from '@smalti/core/internal';
import { type Asker, copyOf, GuardedQuery, type QueryHooks, type SenderHooks } from '@smalti/core-internal';
import { callError, handleClosedError, unsupportedByService } from '../api/errors.ts';
import type {
  Answer,
  AskOptions,
  CommandOptions,
  Consistency,
  Done,
  Executed,
  ExecutedMany,
  Fed,
  GroupHandle,
  ReadyOptions,
} from '../api/group.ts';
import type { CallOptions } from '../api/options.ts';
import { checkCallOptions } from '../api/wait-for.ts';
import type { AnyCheckedMachine } from '../checked/checked-machine.ts';
import { copyAnswer } from '../machine/result-copies.ts';
import type { Health } from '../status/health.ts';
import type { Admission } from './admission.ts';
import type { CallMetrics } from './call-metrics.ts';
import type { Commands } from './commands.ts';
import { HandleCalls } from './handle-calls.ts';
import type { Reads } from './reads.ts';
import { checkedId, ENVELOPE_BYTES, type RequestKind, type Settle, type Settlement } from './request.ts';

/** The placeholder query of a read barrier, which does not call the state machine. */
const NO_QUERY = Symbol('no query');

/** A handle's interface to its group. */
export interface HandlePort<Command, Query, Result> {
  readonly machine: StateMachine<Command, Query, Result> &
    Partial<Pick<AnyCheckedMachine, 'isChanging' | 'checkReads'>>;
  /** Undefined unless the state machine is a service. */
  readonly service: (SenderHooks & QueryHooks) | undefined;
  readonly commands: Commands;
  readonly reads: Reads;
  readonly admission: Admission;
  readonly callMetrics: CallMetrics;
  readonly platform: Pick<Platform, 'clock' | 'scheduler'>;
  applied(): Cursor;
  /** Returns an upper bound on the staleness of the applied state, in milliseconds, or null if unknown. */
  ageMs(): number | null;
  /** Determines whether calls are accepted, and supplies the error for rejected calls. */
  readonly health: Pick<Health, 'acceptsCalls' | 'refusal'>;
}

/** Sends commands and queries to a group, and keeps them in order. */
export class Handle<Command, Query, Result> implements GroupHandle<Command, Query, Result> {
  readonly #port: HandlePort<Command, Query, Result>;
  readonly #calls: HandleCalls;
  #closed = false;

  constructor(port: HandlePort<Command, Query, Result>, isUrgent = false) {
    this.#port = port;
    this.#calls = new HandleCalls(isUrgent);
  }

  execute(command: Command, options: CommandOptions = {}): Promise<Executed<Result>> {
    const { callMetrics } = this.#port;
    const since = callMetrics.now;
    // This is the hottest call, so it creates a single promise and awaits nothing.
    return new Promise((resolve, reject) => {
      this.#startRequest([command], false, options, (error, settlement) => {
        callMetrics.commands.recordCall(since, error);
        if (settlement === null) reject(error);
        else resolve(toExecuted(settlement));
      });
    });
  }

  async executeMany(
    commands: readonly Command[],
    options: CommandOptions = {},
  ): Promise<ExecutedMany<Result>> {
    const { results, first, last, term } = await this.#send(commands, false, options);
    return { results: results as readonly Result[], first, last, term };
  }

  feed(command: Command, options: CallOptions = {}): Promise<Fed> {
    return this.feedMany([command], options);
  }

  async feedMany(commands: readonly Command[], options: CallOptions = {}): Promise<Fed> {
    const { first, last, term } = await this.#send(commands, true, options);
    return { first, last, term };
  }

  async readBarrier(options: CallOptions = {}): Promise<Cursor> {
    return (await this.query(NO_QUERY as Query, 'strong', options)).at;
  }

  query(
    query: Query,
    consistency: Consistency = 'strong',
    options: CallOptions = {},
  ): Promise<Answer<Result>> {
    return new Promise((resolve, reject) => {
      checkCallOptions(options);
      const done: Done<Answer<Result>> = (error, answer) =>
        error === null && answer !== null ? resolve(answer) : reject(error);
      const isLocal = this.#isFreshEnough(consistency);
      if (isLocal && this.#port.machine.isChanging !== true) {
        const refusal = this.#refusalError('none');
        if (refusal !== null) reject(refusal);
        else if (this.#isForService(query)) this.#askService(query, this.#askerOf(options), done);
        else resolve(this.#queryMachine(query));
        return;
      }
      this.ask(query, done, isLocal ? { ...options, consistency } : options);
    });
  }

  submit(command: Command, done: Done<Executed<Result>>, options: CommandOptions = {}): void {
    const { callMetrics } = this.#port;
    const since = callMetrics.now;
    this.#startRequest([command], false, options, (error, settlement) => {
      callMetrics.commands.recordCall(since, error);
      if (settlement === null) {
        this.#invokeCallback(done, error, null);
        return;
      }
      this.#invokeCallback(done, null, toExecuted(settlement));
    });
  }

  ask(given: Query, done: Done<Answer<Result>>, options: AskOptions = {}): void {
    const port = this.#port;
    // The caller may reuse its buffer before the query runs.
    const query = isBytes(given) ? (copyOf(given) as Query) : given;
    const { callMetrics } = port;
    let since = 0;
    let asker: Asker | undefined;
    const finish = (error: SmaltiError | null, found: Answer<Result> | null = null): void => {
      callMetrics.reads.recordCall(since, error);
      this.#invokeCallback(done, error, found);
    };
    const answer = (): void => {
      let found: Answer<Result>;
      try {
        const refusal = this.#refusalError('none');
        if (refusal !== null) throw refusal;
        if (this.#isForService(query)) {
          this.#askService(query, asker, finish);
          return;
        }
        found = this.#queryMachine(query);
      } catch (error) {
        finish(error as SmaltiError);
        return;
      }
      finish(null, found);
    };
    try {
      const refusal = this.#refusalError('none');
      if (refusal !== null) throw refusal;
      if (this.#closed) throw handleClosedError();
      checkCallOptions(options);
      const isLocal = this.#isFreshEnough(options.consistency ?? 'strong');
      if (this.#isForService(query))
        asker = this.#askerOf(options, isLocal ? undefined : DEFAULT_CALL_TIMEOUT_MS);
      if (isLocal) {
        if (port.machine.isChanging === true) {
          port.platform.scheduler.endOfTurn(answer);
          since = callMetrics.now;
          return;
        }
        if (this.#isForService(query)) {
          this.#askService(query, asker, (error, found) => this.#invokeCallback(done, error, found));
          return;
        }
        const found = this.#queryMachine(query);
        port.platform.scheduler.endOfTurn(() => this.#invokeCallback(done, null, found));
        return;
      }
      since = callMetrics.now;
      port.reads.open(this.#calls, options, answer, finish);
    } catch (error) {
      port.platform.scheduler.endOfTurn(() => finish(error as SmaltiError));
    }
  }

  ready(options: ReadyOptions = {}): Promise<void> {
    const refusal = this.#refusalError('none');
    return refusal === null ? this.#port.admission.ready(this.#calls, options) : Promise.reject(refusal);
  }

  hasRoom(bytes: number | null, timeoutMs = DEFAULT_CALL_TIMEOUT_MS): boolean {
    const { admission } = this.#port;
    const { pending } = this.#calls;
    return bytes === null
      ? admission.canAdmitRead(pending)
      : admission.canAdmitCommand(pending, bytes + ENVELOPE_BYTES, timeoutMs);
  }

  /** Returns why this node rejects calls, or null. */
  #refusalError(outcome: Outcome): SmaltiError | null {
    const { health } = this.#port;
    return health.acceptsCalls ? null : health.refusal(outcome);
  }

  /**
   * Calls a user's callback. If the callback throws, the error is rethrown in a later event loop turn, so
   * that the error cannot disrupt consensus.
   */
  #invokeCallback<T>(done: Done<T>, error: SmaltiError | null, value: T | null): void {
    try {
      done(error, value);
    } catch (thrown) {
      this.#port.platform.scheduler.nextTurn(() => {
        throw thrown;
      });
    }
  }

  #isForService(query: Query): boolean {
    return this.#port.service !== undefined && query !== NO_QUERY && !(query instanceof GuardedQuery);
  }

  /** A service runs the query later, within its time limit, but on the state of this moment. */
  #askService(query: Query, asker: Asker | undefined, done: Done<Answer<Result>>): void {
    const ageMs = this.#port.ageMs();
    this.#port.service?.ask(
      query,
      (outcome) => {
        const refusal = this.#refusalError('none');
        if (refusal !== null) done(refusal, null);
        else if ('error' in outcome) done(outcome.error as SmaltiError, null);
        else done(null, { result: outcome.decode() as Result, at: outcome.at, ageMs });
      },
      asker,
    );
  }

  /** One deadline covers a query's read barrier and its wait in the service's queue. */
  #askerOf({ timeoutMs, signal }: CallOptions, defaultMs?: number): Asker {
    const ms = timeoutMs ?? defaultMs;
    return { source: this, deadline: ms === undefined ? ms : this.#port.platform.clock.now() + ms, signal };
  }

  #queryMachine(query: Query): Answer<Result> {
    const port = this.#port;
    const answer = query === NO_QUERY ? (null as Result) : port.machine.query(query);
    try {
      return { result: copyAnswer(port.machine, answer), at: port.applied(), ageMs: port.ageMs() };
    } finally {
      // The result codec can read a view too.
      if (query !== NO_QUERY) port.machine.checkReads?.();
    }
  }

  /**
   * Returns true if the local state is fresh enough.
   * @throws SmaltiError `BAD_OPTION`.
   */
  #isFreshEnough(consistency: Consistency): boolean {
    if (consistency === 'weak') return true;
    if (consistency === 'strong') return false;
    if (typeof consistency !== 'object' || consistency === null || !('maxAgeMs' in consistency)) {
      const text = `invalid consistency ${JSON.stringify(consistency)}: must be strong, weak or { maxAgeMs }`;
      throw new SmaltiError('BAD_OPTION', text, { details: { option: 'consistency', value: consistency } });
    }
    const { maxAgeMs } = consistency;
    if (typeof maxAgeMs !== 'number' || !(maxAgeMs >= 0)) {
      const text = `option maxAgeMs is ${String(maxAgeMs)}, but must be a number of milliseconds, at least 0`;
      throw new SmaltiError('BAD_OPTION', text, { details: { option: 'maxAgeMs', value: maxAgeMs } });
    }
    const age = this.#port.ageMs();
    return age !== null && age <= maxAgeMs;
  }

  async close(): Promise<void> {
    const isFirst = !this.#closed;
    this.#closed = true;
    await new Promise<void>((resolve) =>
      this.#calls.whenIdle(() => {
        if (isFirst) this.#port.commands.releaseSession(this.#calls);
        resolve();
      }),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #send(commands: readonly Command[], feed: boolean, options: CommandOptions): Promise<Settlement> {
    const { callMetrics, service } = this.#port;
    if (service !== undefined) throw unsupportedByService(feed ? 'feed or feedMany' : 'executeMany');
    const since = callMetrics.now;
    return new Promise((resolve, reject) => {
      this.#startRequest(commands, feed, options, (error, settlement) => {
        // A command sent with `feed` is not counted, because its outcome is not awaited.
        if (!feed) callMetrics.commands.recordCall(since, error);
        if (settlement === null) reject(error);
        else resolve(settlement);
      });
    });
  }

  #startRequest(commands: readonly Command[], feed: boolean, options: CommandOptions, settle: Settle): void {
    const port = this.#port;
    try {
      const refusal = this.#refusalError('not-applied');
      if (refusal !== null) throw refusal;
      if (this.#closed) throw handleClosedError();
      checkCallOptions(options, 'not-applied');
      if (!Array.isArray(commands))
        throw callError('BAD_OPTION', 'the commands must be an array', 'not-applied');
      const kind = feed ? FEED_KIND : chooseRequestKind(options);
      const service = port.commands.awaitsSwitch ? undefined : port.service;
      const bytes = commands.map((command) => encodeCommand(port.machine.commands, command, service));
      port.commands.send(bytes, kind, this.#calls, options, settle);
    } catch (error) {
      port.platform.scheduler.endOfTurn(() => settle(error as SmaltiError, null));
    }
  }
}

function toExecuted<Result>({ results, last, term }: Settlement): Executed<Result> {
  return { result: results[0] as Result, at: { index: last, term } };
}

const SESSION_KIND: RequestKind = { type: 'session' };
const FEED_KIND: RequestKind = { type: 'feed' };

/** Returns the request kind: the handle's own session, or the id that the caller gave. */
function chooseRequestKind({ as, through = 0, first = false }: CommandOptions): RequestKind {
  return as === undefined ? SESSION_KIND : { type: 'given', id: checkedId(as, through), through, first };
}

/**
 * Encodes a command on the caller's node and checks that it decodes, because every committed command must be
 * decodable.
 */
export function encodeCommand<Command>(
  codec: Codec<Command>,
  command: Command,
  service: SenderHooks | undefined,
): Uint8Array {
  try {
    const bytes = codec.encode(service === undefined ? command : (service.outgoing(command) as Command));
    // Replicas decode a copy of the bytes, so check a copy here too if they are empty. `jsonCodec` accepts an
    // empty array only if it is the very instance that `jsonCodec` returned.
    codec.decode(bytes.length === 0 ? new Uint8Array(0) : bytes);
    return bytes;
  } catch (error) {
    if (error instanceof SmaltiError && error.code !== 'PLUGIN_MISMATCH') throw error;
    const why = error instanceof Error ? error.message : String(error);
    throw callError('ENCODING', `the command codec rejected the command: ${why}`, 'not-applied', error);
  }
}
