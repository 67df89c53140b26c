// This file implements the state machine that `defineMachine` creates. Every replica runs the handler of each
// logged command, so the outcome may depend only on the state and the log entry. If a handler rejects or
// throws, its writes are undone. The state machine of a service extends this one.
import {
  type ApplyContext,
  type CheckpointView,
  type Codec,
  type PluginDescriptor,
  RejectCommand,
  type Snapshot,
} from '@smalti/core';
import { BEFORE_READ, DIAGNOSTICS, ServiceReason } from '@smalti/core-internal';
import type { Handler, HandlerTable } from '../declaration/handler-table.ts';
import type {
  CommandContext,
  DefinedMachine,
  MachineCommand,
  MachineDefinition,
  MachineQuery,
} from '../declaration/types.ts';
import { requireOperation } from '../formats/machine-codecs.ts';
import { createState, HandlerScope, MapReader, MapWriter } from '../maps/machine-map.ts';
import { PagedState } from '../store/paged-state.ts';
import { Store } from '../store/store.ts';
import { inputCodec } from '../values/value-codec.ts';
import { Diagnostics } from './diagnostics.ts';

/** A command that was logged before this activation has run in spite of a mistake, and keeps that result. */
const REFUSES_MISTAKES_SINCE = 6;
/** Before this activation, `has` and `delete` refuse the index that an iterator passes to its callback. */
const IGNORES_CALLBACK_INDEX_SINCE = 7;

/**
 * Rejections are stored in client sessions, and so in checkpoints. This text must never change, or replicas
 * would differ.
 */
export const NEEDS_VERSION_MESSAGE =
  'the command needs a newer version of the state machine: upgrade all members first';

/** Runs the handlers of a defined machine on one replica. */
export class HandlerMachine implements DefinedMachine {
  readonly descriptor: PluginDescriptor;
  readonly signature: string;
  readonly version: number;
  readonly oldestVersion: number;
  readonly commands: Codec<MachineCommand>;
  readonly queries: Codec<MachineQuery>;
  readonly results: Codec<unknown>;
  readonly #table: HandlerTable;
  protected readonly diagnostics: Diagnostics;
  protected store: Store | PagedState = new Store();

  constructor(table: HandlerTable, codecs: MachineDefinition['codecs']) {
    const { name, version } = table;
    this.descriptor = { name, version: String(version), contract: 'state-machine', contractVersion: 1 };
    this.signature = table.signature;
    this.version = version;
    this.oldestVersion = table.oldestVersion;
    this.commands = codecs.commands;
    this.queries = codecs.queries;
    this.results = codecs.results;
    this.#table = table;
    this.diagnostics = new Diagnostics(table, () => this.createSnapshot());
    Object.defineProperty(this, DIAGNOSTICS, { value: this.diagnostics });
  }

  get memory(): number {
    return this.store.bytes;
  }

  get overlayBytes(): number {
    return this.store.bytes;
  }

  versionFor({ since }: MachineCommand): number {
    return since;
  }

  grows({ name }: MachineCommand): boolean {
    return this.#table.commands.get(name)?.grows ?? true;
  }

  apply({ name, since, input }: MachineCommand, applied: ApplyContext): unknown {
    const { time, at, version } = applied;
    // Check the version before looking up the handler, so that replicas give the same result whether or not
    // their code has the command.
    if (/* mark: command-since */ since > version) throw new RejectCommand('version', NEEDS_VERSION_MESSAGE);
    const run = this.#findHandler('command', name, /* mark: handler-version */ version);
    const scope = this.createCommandScope();
    scope.ignoresCallbackIndex = (applied.activation ?? 0) >= IGNORES_CALLBACK_INDEX_SINCE;
    scope.digest = this.diagnostics.digest;
    scope.digest.beginRun();
    let rejection: RejectCommand | null = null;
    const reject = (reason: string, message: string = reason): never => {
      rejection ??= new RejectCommand(String(reason), String(message));
      throw rejection;
    };
    let isRefused = false;
    const refuse: HandlerScope['refuse'] = (mistake, reason = ServiceReason.exception) => {
      isRefused = true;
      reject(reason, mistake);
    };
    scope.refuse =
      (applied.activation ?? 0) >= /* mark: refuses-from-activation */ REFUSES_MISTAKES_SINCE
        ? refuse
        : (mistake, reason) => this.diagnostics.warnBeforeActivation(name, mistake, reason);
    try {
      const context = this.extendContext({ time, at: { ...at }, version, reject });
      const result = run(this.createCommandState(scope), inputCodec.decode(input), context);
      if (/* mark: caught-rejection */ rejection !== null) throw rejection;
      // The runtime refuses a promise.
      const isPromise = typeof (result as Partial<PromiseLike<unknown>> | null)?.then === 'function';
      this.diagnostics.failedCommand = isPromise ? name : null;
      return result;
    } catch (thrown) {
      // A caller's input can cause a refusal, so a handler that wraps it must not stop the replicas.
      const error = isRefused ? rejection : thrown;
      this.diagnostics.failedCommand = error instanceof RejectCommand ? null : name;
      /* mark: rolls-back */ scope.rollBack();
      throw error;
    } finally {
      scope.close();
    }
  }

  query({
    name,
    input,
    [BEFORE_READ]: beforeRead,
  }: MachineQuery & { readonly [BEFORE_READ]?: () => void }): unknown {
    const run = this.#findHandler('query', name, this.version);
    const scope = new HandlerScope(this.store, this.diagnostics.warn, beforeRead);
    try {
      return run(createState(this.#table.maps, MapReader, scope), inputCodec.decode(input));
    } finally {
      scope.close();
    }
  }

  createSnapshot(): Store | PagedState {
    return this.store instanceof PagedState ? this.store.capture() : this.store.clone();
  }

  emptySnapshot(): Snapshot {
    return new Store();
  }

  openSnapshot(view: CheckpointView): Snapshot {
    return new PagedState(view);
  }

  installSnapshot(snapshot: Snapshot): void {
    const before = this.store;
    this.diagnostics.failedCommand = null;
    // The runtime releases the snapshot after this call.
    if (snapshot instanceof Store) {
      this.store = /* mark: installed-store */ snapshot.clone();
    } else if (snapshot instanceof PagedState) {
      this.store = new PagedState();
      this.store.install(snapshot);
    } else {
      throw new TypeError('the snapshot belongs to another kind of machine');
    }
    if (before instanceof PagedState) before.release();
  }

  protected createCommandScope(): HandlerScope {
    return new HandlerScope(this.store, this.diagnostics.warn);
  }

  protected createCommandState(scope: HandlerScope): object {
    return createState(this.#table.maps, MapWriter, scope);
  }

  /** Returns the context that a handler receives when this replica applies its call. */
  protected extendContext(context: CommandContext): CommandContext {
    return context;
  }

  #findHandler(kind: 'command' | 'query', name: string, version: number): Handler {
    const handler = requireOperation(this.#table, kind, name).handlers.find((each) => each.since <= version);
    if (handler === undefined) throw new RangeError(`${name} has no handler at version ${version}`);
    return handler.run;
  }
}
