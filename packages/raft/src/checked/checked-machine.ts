import type {
  ApplyContext,
  CheckpointView,
  Codec,
  Snapshot,
  SnapshotStateMachine,
  StateMachine,
} from '@smalti/core';
import { type PluginDescriptor, PluginMismatch, SmaltiError } from '@smalti/core';
import { missingMethod, NEWEST_ACTIVATION, synchronous, wrongResult } from '@smalti/core/internal';
import { checkedCodec, diagnosticsOf, GuardedQuery } from '@smalti/core-internal';
import { CheckedSnapshot } from '../cutting/checked-snapshot.ts';
import type { CheckpointViews } from '../paging/checkpoint-views.ts';
import { type ClosePorts, warnOfSlowClose } from './slow-calls.ts';

const METHODS = [
  'apply',
  'applyBatch',
  'beginBatch',
  'endBatch',
  'query',
  'nextDeadline',
  'tick',
  'timeJumped',
  'calendarLead',
  'setCalendarLead',
  'createSnapshot',
  'emptySnapshot',
  'installSnapshot',
  'openSnapshot',
] as const;
type Method = (typeof METHODS)[number];
const CODEC_PROPERTIES = ['commands', 'queries', 'results'] as const;

/** Receives the errors that have no caller to whom they could be thrown. */
export interface MachineListener {
  /**
   * Called when `beginBatch` or `endBatch` has failed. The state can no longer be trusted, and every later
   * call throws that error.
   */
  failed(error: SmaltiError): void;
  /** Called when the `release` of a snapshot has failed. */
  releaseFailed(error: Error): void;
}

/**
 * Makes the runtime's calls of a state machine, and has exactly the optional methods that the machine has.
 *
 * - A promise or a result of the wrong shape throws `PluginMismatch`, which names the method.
 * - A call that applies an entry begins a batch. Any other call ends the batch first.
 * - After a view has failed to read a chunk, a call that uses the state throws `OFFLINE`, whatever the
 *   machine has made of the failure.
 * - After `close`, no call reaches the machine or its snapshots.
 */
export class CheckedMachine<Command, Query, Result> implements StateMachine<Command, Query, Result> {
  /** The state machine itself. Call {@link finishBatch} before handing it to other code. */
  readonly inner: StateMachine<Command, Query, Result>;
  readonly descriptor: PluginDescriptor;
  readonly signature: string;
  readonly version: number;
  readonly oldestVersion: number;
  readonly freshResults: boolean;
  readonly commands: Codec<Command>;
  readonly queries: Codec<Query>;
  readonly results: Codec<Result>;
  declare readonly applyBatch?: (
    commands: readonly Command[],
    contexts: readonly ApplyContext[],
  ) => (Result | Error)[];
  declare readonly nextDeadline?: (version?: number) => number | null;
  declare readonly calendarLead?: (version: number) => number | null;
  declare readonly tick?: (context: ApplyContext) => void;
  declare readonly timeJumped?: (ms: number, context: ApplyContext) => void;
  declare readonly setCalendarLead?: (ms: number, context: ApplyContext) => void;
  declare readonly createSnapshot?: (version: number) => CheckedSnapshot;
  declare readonly emptySnapshot?: (version: number, bytes?: number) => CheckedSnapshot;
  declare readonly installSnapshot?: (snapshot: Snapshot) => void;
  declare readonly openSnapshot?: (view: CheckpointView, version: number) => CheckedSnapshot | null;
  readonly needsPaging: boolean;
  listener: MachineListener | null = null;
  /** The views that the machine reads, or null without paging. */
  views: CheckpointViews | null = null;
  /**
   * True while the machine is changing its state. A read that the machine itself starts meanwhile would see
   * half of the change.
   */
  isChanging = false;
  readonly #methodLabels: Readonly<Record<Method, string>>;
  readonly #hasBatches: boolean;
  readonly #snapshots = new Set<CheckedSnapshot>();
  #isInBatch = false;
  /** True while the machine's data is what an earlier process has left, which nothing has verified. */
  #isUnverified: boolean;
  /** The error that every further call throws, or null. */
  #refusalError: SmaltiError | null = null;
  #closePromise: Promise<void> | undefined;

  /** Returns `machine` itself if it is a `CheckedMachine`. */
  static of<C, Q, R>(machine: StateMachine<C, Q, R>): CheckedMachine<C, Q, R> {
    return machine instanceof CheckedMachine ? machine : new CheckedMachine(machine);
  }

  private constructor(inner: StateMachine<Command, Query, Result>) {
    const name = inner.descriptor?.name;
    refuseOlderDefinition(inner);
    this.inner = inner;
    this.descriptor = inner.descriptor;
    this.signature = inner.signature;
    this.version = inner.version ?? 1;
    this.oldestVersion = inner.oldestVersion ?? 1;
    this.freshResults = inner.freshResults ?? false;
    this.needsPaging = Reflect.get(inner, 'needsPaging') === true;
    this.#isUnverified = this.needsPaging;
    this.commands = checkedCodec(inner.commands, 'commands', name);
    this.queries = checkedCodec(inner.queries, 'queries', name);
    this.results = checkedCodec(inner.results, 'results', name);
    this.#methodLabels = Object.fromEntries(METHODS.map((each) => [each, `${each} of ${name}`])) as Record<
      Method,
      string
    >;
    this.#hasBatches = this.#hasMethod('beginBatch') || this.#hasMethod('endBatch');
    const optional = Object.entries(this.#wrapOptionalMethods()).filter(([each]) =>
      this.#hasMethod(each as Method),
    );
    Object.assign(this, Object.fromEntries(optional));
  }

  /**
   * Finds the mistakes that show without a call.
   * @throws PluginMismatch if a method is declared async, or `apply` is missing.
   */
  checkMethods(): void {
    refuseAsync(this.inner);
    if (!this.#hasMethod('apply') && !this.#hasMethod('applyBatch'))
      throw missingMethod(this.#methodLabels.apply);
  }

  apply(command: Command, context: ApplyContext): Result {
    this.#beginBatch();
    this.isChanging = true;
    try {
      return synchronous(this.inner.apply(command, context), this.#methodLabels.apply);
    } finally {
      this.isChanging = false;
      this.checkReads();
    }
  }

  query(query: Query): Result {
    this.#leaveBatch();
    this.checkReads();
    if (typeof this.inner.query !== 'function') throw missingMethod(this.#methodLabels.query);
    try {
      if (!(query instanceof GuardedQuery))
        return synchronous(this.inner.query(query), this.#methodLabels.query);
      return query.run((each) =>
        synchronous(this.inner.query(each as Query), this.#methodLabels.query),
      ) as Result;
    } finally {
      this.checkReads();
    }
  }

  /** @throws PluginMismatch if the machine's value is not a number of bytes. */
  get overlayBytes(): number {
    const bytes: unknown = Reflect.get(this.inner, 'overlayBytes') ?? 0;
    if (typeof bytes === 'number' && bytes >= 0) return bytes;
    throw wrongResult(`overlayBytes of ${this.descriptor.name}`, bytes, 'a number of bytes');
  }

  /** True from a failed read of a view until the repair. No result of the machine counts meanwhile. */
  get isDamaged(): boolean {
    return this.views !== null && this.views.damage !== null;
  }

  /**
   * Call this before and after code that reads {@link inner}.
   * @throws SmaltiError `OFFLINE` if the state may not be used.
   */
  checkReads(): void {
    if (this.views === null) return;
    const cause = /* mark: damage-flag */ this.views.damage;
    if (cause === null && !this.#isUnverified) return;
    const why = cause === null ? 'has not loaded its state yet' : `cannot read its state (${cause.message})`;
    throw new SmaltiError('OFFLINE', `this node ${why}: try another node`, { retryable: true, cause });
  }

  /** Ends the open batch, if there is one. An error goes to the listener. */
  finishBatch(): void {
    if (!this.#isInBatch) return;
    this.#isInBatch = false;
    this.#callHook('endBatch');
  }

  /**
   * Releases the remaining snapshots, and closes the state machine once. Returns undefined if the machine has
   * no `close`.
   * @param ports log a warning if `close` takes long.
   * @throws SmaltiError `MACHINE_FAILED`.
   */
  close(ports?: ClosePorts): Promise<void> | undefined {
    if (typeof this.inner.close === 'function') this.#closePromise ??= this.#close(ports);
    return this.#closePromise;
  }

  async #close(ports: ClosePorts | undefined): Promise<void> {
    this.finishBatch();
    for (const snapshot of this.#snapshots) snapshot.release();
    this.#refusalError = new SmaltiError('GROUP_CLOSED', `the state machine ${this.signature} was closed`);
    const method = `close of the state machine ${this.signature}`;
    const slowClose = ports && warnOfSlowClose(method, ports);
    try {
      await this.inner.close?.();
    } catch (error) {
      throw machineError(method, error);
    } finally {
      slowClose?.cancel();
    }
  }

  #wrapOptionalMethods() {
    const applying =
      (method: Method) =>
      (...args: unknown[]): unknown => {
        this.#beginBatch();
        return this.#callOnState(method, args);
      };
    const betweenBatches = (method: Method, argument: unknown): unknown => {
      this.#leaveBatch();
      return this.#callOnState(method, [argument]);
    };
    // These methods do not use the current state, so they work during its repair too.
    const loading = (method: Method, ...args: unknown[]): unknown => {
      this.#leaveBatch();
      return this.#call(method, args);
    };
    const milliseconds = (method: Method) => (version?: number) => {
      let ms: unknown = null;
      try {
        if (!this.#isUnverified) ms = betweenBatches(method, version) ?? null;
      } catch (error) {
        if (!this.isDamaged) throw error;
      }
      if (ms === null || (typeof ms === 'number' && !Number.isNaN(ms))) return ms;
      throw wrongResult(this.#methodLabels[method], ms, 'a number of milliseconds, or null');
    };
    const applyBatch = applying('applyBatch');
    return {
      applyBatch: (commands: readonly Command[], contexts: readonly ApplyContext[]) => {
        const results = applyBatch(commands, contexts);
        if (!Array.isArray(results) || results.length !== commands.length)
          throw wrongResult(this.#methodLabels.applyBatch, results, `an array of length ${commands.length}`);
        return refusePromises(results, this.#methodLabels.applyBatch);
      },
      tick: applying('tick'),
      timeJumped: applying('timeJumped'),
      setCalendarLead: applying('setCalendarLead'),
      nextDeadline: milliseconds('nextDeadline'),
      calendarLead: milliseconds('calendarLead'),
      createSnapshot: (version: number) =>
        this.#trackSnapshot(betweenBatches('createSnapshot', version), 'createSnapshot'),
      emptySnapshot: (version: number, bytes?: number) =>
        this.#trackSnapshot(loading('emptySnapshot', version, bytes), 'emptySnapshot'),
      openSnapshot: (view: CheckpointView, version: number) => {
        const snapshot = loading('openSnapshot', view, version);
        return snapshot === null ? null : this.#trackSnapshot(snapshot, 'openSnapshot');
      },
      installSnapshot: (given: Snapshot) => {
        loading('installSnapshot', given instanceof CheckedSnapshot ? given.inner : given);
        this.#isUnverified = false;
        this.checkReads();
      },
    };
  }

  #trackSnapshot(inner: unknown, method: Method): CheckedSnapshot {
    const snapshot = new CheckedSnapshot(inner as Snapshot, {
      method: this.#methodLabels[method],
      released: (each, error) => {
        this.#snapshots.delete(each);
        if (error !== null) this.listener?.releaseFailed(error);
      },
      ...(method === 'createSnapshot' ? { checkRead: () => this.checkReads() } : {}),
    });
    this.#snapshots.add(snapshot);
    return snapshot;
  }

  #callOnState(method: Method, args: readonly unknown[]): unknown {
    this.checkReads();
    try {
      return this.#call(method, args);
    } finally {
      this.checkReads();
    }
  }

  #beginBatch(): void {
    this.checkReads();
    if (this.#hasBatches && !this.#isInBatch && this.#refusalError === null)
      this.#isInBatch = this.#callHook('beginBatch');
    if (this.#hasBatches) this.checkReads();
    if (this.#refusalError !== null) throw this.#refusalError;
  }

  #leaveBatch(): void {
    this.finishBatch();
    if (this.#refusalError !== null) throw this.#refusalError;
  }

  /** Returns false if the hook has failed. */
  #callHook(hook: 'beginBatch' | 'endBatch'): boolean {
    try {
      if (this.#hasMethod(hook)) this.#call(hook, []);
      return true;
    } catch (error) {
      // The repair replaces the whole state, so this failure need not be final.
      if (this.isDamaged) return false;
      this.#refusalError = machineError(this.#methodLabels[hook], error);
      this.listener?.failed(this.#refusalError);
      return false;
    }
  }

  #call(method: Method, args: readonly unknown[]): unknown {
    const inner = this.inner as Required<SnapshotStateMachine<Command, Query, Result>>;
    const { isChanging } = this;
    this.isChanging = true;
    try {
      return synchronous(Reflect.apply(inner[method], inner, args), this.#methodLabels[method]);
    } finally {
      this.isChanging = isChanging;
    }
  }

  #hasMethod(method: Method): boolean {
    return Reflect.get(this.inner, method) != null;
  }
}

// biome-ignore lint/suspicious/noExplicitAny: the runtime passes commands, queries and results on without looking at them
export type AnyCheckedMachine = CheckedMachine<any, any, any>;

/** Returns a `MACHINE_FAILED` error that names the method that threw `cause`. */
export function machineError(method: string, cause: unknown): SmaltiError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  const text = cause instanceof PluginMismatch ? reason : `${method} failed: ${reason}`;
  return new SmaltiError('MACHINE_FAILED', text, { cause });
}

/** Checks every result, so that no rejected promise is left unhandled. */
function refusePromises(results: unknown[], method: string): unknown[] {
  let mismatch: unknown;
  for (const result of results) {
    try {
      synchronous(result, method);
    } catch (error) {
      mismatch = error;
    }
  }
  if (mismatch !== undefined) throw mismatch;
  return results;
}

/** A definition from an older package would ignore the activation, and so differ from the other replicas. */
function refuseOlderDefinition(machine: Pick<StateMachine<never, never, unknown>, 'descriptor'>): void {
  const diagnostics = diagnosticsOf(machine);
  if (diagnostics === undefined || (diagnostics.activation ?? 0) >= NEWEST_ACTIVATION) return;
  const text = `the machine ${machine.descriptor.name} comes from an older release of Smalti: upgrade the package that defines it (smalti or @smalti/machine)`;
  throw new PluginMismatch('PLUGIN_MISMATCH', text);
}

/**
 * An async method would take effect at a different time on each replica, and the body of a generator would
 * never run.
 */
function refuseAsync(machine: StateMachine<unknown, unknown, unknown>): void {
  const methods: [string, unknown][] = METHODS.map((each) => [each, Reflect.get(machine, each)]);
  for (const codec of CODEC_PROPERTIES)
    for (const each of ['encode', 'decode'] as const)
      methods.push([`${codec}.${each}`, machine[codec]?.[each]]);
  for (const [method, value] of methods) {
    const kind = typeof value === 'function' ? value.constructor.name : '';
    if (!/^(Async|Generator)/.test(kind)) continue;
    const what = kind.startsWith('Async') ? 'async' : 'a generator';
    const text = `${method} of ${machine.descriptor.name} is ${what}, but a state machine must be synchronous: use synchronous I/O, and do slow work before sending the command`;
    throw new PluginMismatch('PLUGIN_MISMATCH', text, { details: { method } });
  }
}
