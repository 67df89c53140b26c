// This file implements the state machine of a service, and the hooks through which its node calls it. Every
// replica applies the writes in the log and answers queries. Only the leader runs commands and scheduled
// tasks. The state changes only when a committed entry is applied.
import { type ApplyContext, RejectCommand, SmaltiError, type Snapshot } from '@smalti/core';
import {
  type Asker,
  type CallOrigin,
  type CommandTurns,
  type DefinedCall,
  type ReadSetShare,
  type RoundCall,
  type RoundReview,
  resolveShortCursor,
  SERVICE,
  SERVICE_CONTRACT_VERSION,
  type ServiceHooks,
  type ServiceHost,
  type ServiceStats,
  type TaskRunnerHost,
  type TrackedQuery,
} from '@smalti/core-internal';
import { CallCounts } from '../calls/call-counts.ts';
import {
  checkedInput,
  encodeResult,
  findHandler,
  findOperation,
  pendingSchema,
  requireCall,
  stampOrigin,
} from '../calls/dispatch.ts';
import { toError, toFailure } from '../calls/failures.ts';
import { type CallKind, outcomeOf } from '../declaration/call-input.ts';
import { HIDDEN_PREFIX } from '../declaration/handler-table.ts';
import type { QueryContext } from '../declaration/service-types.ts';
import type {
  CommandContext,
  MachineCommand,
  MachineDefinition,
  MachineQuery,
} from '../declaration/types.ts';
import { countKeysByMap } from '../defined-machine/diagnostics.ts';
import { HandlerMachine } from '../defined-machine/handler-machine.ts';
import { Form } from '../formats/raw-call.ts';
import {
  asCall,
  decodeCommand,
  type LoggedWrites,
  readSentAtIndex,
  type ServiceCall,
  type ServiceCommand,
  serviceCall,
} from '../formats/service-codecs.ts';
import { CATALOG_KEY } from '../indexes/catalog.ts';
import { CallCursors } from '../indexes/cursors.ts';
import { listIndexes, readIndexRows, readOnlyAccess } from '../indexes/index-admin.ts';
import { IndexBuilder } from '../indexes/index-builder.ts';
import { dropIndex } from '../indexes/index-calls.ts';
import { addIndexes } from '../indexes/index-reader.ts';
import { rowsOf } from '../indexes/index-work.ts';
import { ReplicaIndexes } from '../indexes/replica-indexes.ts';
import { createState, HandlerScope, MapReader } from '../maps/machine-map.ts';
import { LiveReads, MarkingScope } from '../queries/live-reads.ts';
import { isDeferred, QueryQueue } from '../queries/query-queue.ts';
import { applyWrites } from '../store/writes.ts';
import { createRateLimiters, type RateLimiter } from '../tasks/rate-limits.ts';
import { Repetitions, type ServiceTable } from '../tasks/repetitions.ts';
import { decodeTaskCall, scheduledTasks } from '../tasks/task-calls.ts';
import { TaskRunner } from '../tasks/task-runner.ts';
import { readPage, selectTasks } from '../tasks/task-selection.ts';
import { changesTasks, type TaskRef, Tasks } from '../tasks/tasks.ts';
import { LimitedRuns } from '../time-limits/limited-runs.ts';
import { decodeText, encodeText } from '../values/binary-string.ts';
import { decodeStored, encodeStored, orderedValueCodec } from '../values/value-codec.ts';
import {
  loggableCommand,
  replicatedContext,
  toMachineCommand,
  toMachineResult,
  withoutIndexes,
} from './before-switch.ts';
import { CommandRunner, createCommandTurns, NOT_RUN } from './command-runner.ts';

/**
 * The first logged writes store this key, so that no later declaration can make the replicas run handlers
 * again.
 */
export const SWITCH_KEY = `${HIDDEN_PREFIX}service\0`;
const MAX_PAGE_BYTES = 1024 * 1024;
const UNENFORCED_UNIQUE =
  'unique indexes refuse no duplicates until the group has reached logWritesSince: upgrade all members';

interface Attachment {
  readonly host: ServiceHost;
  readonly runs: LimitedRuns;
  readonly turns: CommandTurns;
  readonly queries: QueryQueue;
  readonly counts: CallCounts;
}

export class ServiceMachine extends HandlerMachine implements ServiceHooks {
  readonly #table: ServiceTable;
  readonly #liveReads = new LiveReads();
  readonly #indexes: ReplicaIndexes;
  readonly #rateLimiters: ReadonlyMap<string, RateLimiter>;
  readonly #roundLimit = { calls: Number.POSITIVE_INFINITY };
  #attachment: Attachment | null = null;
  #indexBuilder: IndexBuilder | null = null;
  #taskRunner: TaskRunner | null = null;
  #freeBytes: ServiceHost['freeBytes'] = (isLimited) => this.#attached.host.freeBytes(isLimited);
  /** Caches whether the state has {@link SWITCH_KEY}. */
  #hasSwitchKey: boolean | undefined;

  constructor(table: ServiceTable, codecs: MachineDefinition['codecs']) {
    super(table, codecs);
    this.#table = table;
    this.#rateLimiters = createRateLimiters(table.actions);
    this.#indexes = new ReplicaIndexes(table, () => this.#attachment?.host.cluster?.() ?? '');
    Object.assign(this.descriptor, { contractVersion: SERVICE_CONTRACT_VERSION, [SERVICE]: true });
    Object.defineProperty(this, SERVICE, { value: this });
  }

  get logsWrites(): boolean {
    return this.#logsWritesAt(this.#attachment?.host.version() ?? 1);
  }

  attach(host: ServiceHost): void {
    this.close();
    const runs = new LimitedRuns(host, this.diagnostics.warn);
    const queries = new QueryQueue(runs, {
      current: () => this.store,
      capture: () => this.#indexes.captured(this.createSnapshot()),
      changeCount: () => this.#liveReads.changeCount,
      run: (call, scope, onCallerRead) => this.#runQuery(call, scope, onCallerRead),
    });
    this.#attachment = {
      host,
      runs,
      turns: createCommandTurns(runs),
      queries,
      counts: new CallCounts(this.#table, host.clock.wallNow()),
    };
  }

  onInstalled(term: number): void {
    this.#indexes.onInstall(term);
  }

  track(query: DefinedCall, onStale: () => void, share?: ReadSetShare): TrackedQuery {
    return this.#liveReads.track(requireCall('query', query), onStale, share);
  }

  pin(): ReturnType<ServiceHooks['pin']> {
    return this.#attached.queries.pin();
  }

  limitMemory(freeBytes: ServiceHost['freeBytes'], readSetBytes?: number): void {
    this.#freeBytes = freeBytes;
    if (readSetBytes !== undefined) this.#liveReads.budgetBytes = readSetBytes;
  }

  fromOutside(
    kind: CallKind,
    call: DefinedCall,
    origin: CallOrigin,
    given: Uint8Array | null = null,
  ): DefinedCall {
    return stampOrigin(this.#table, kind, call, origin, given, this.logsWrites);
  }

  outgoing(command: unknown): unknown {
    const call = requireCall('command', command);
    return this.logsWrites
      ? /* mark: outgoing-call */ command
      : toMachineCommand(this.#table, this.#attached.runs, call);
  }

  readonly sentAtIndex = readSentAtIndex;

  reportAbandoned(command: Uint8Array): void {
    try {
      this.#attached.runs.faults.reportAbandoned(decodeCommand(command).name);
    } catch {
      // No handler has run for a malformed call.
    }
  }

  lead(leadership: TaskRunnerHost): void {
    this.#taskRunner = new TaskRunner(this.#table, this.#attached.runs, leadership, {
      rateLimiters: this.#rateLimiters,
      openScope: () => new HandlerScope(this.store, this.diagnostics.warn),
      logsWrites: () => this.logsWrites,
    });
    this.#indexBuilder = new IndexBuilder({
      indexes: this.#indexes,
      runs: this.#attached.runs,
      leadership,
      currentState: () => this.store,
      logsWrites: () => this.logsWrites,
      freeBytes: () => this.#freeBytes(true),
    });
  }

  readonly scheduled = scheduledTasks;
  readonly selectTasks = selectTasks;
  readonly dropIndex = dropIndex;

  nextTaskAt(): number {
    return this.#indexBuilder?.isBusy ? 0 : (this.#taskRunner?.nextAt ?? 0);
  }

  hasRepetitions(): boolean {
    return this.#table.repetitions.size > 0;
  }

  runningActions(): readonly TaskRef[] {
    return this.#taskRunner?.runningActions ?? [];
  }

  pauseMs(): number {
    return this.#attached.runs.pauses.allMs();
  }

  turns(): CommandTurns {
    return this.#attached.turns;
  }

  prepare(
    calls: readonly RoundCall[],
    maxBytes: number,
    onProvisional?: (review: RoundReview) => void,
  ): readonly Uint8Array[] {
    const table = this.#table;
    if (!this.#logsWritesAt(calls[0]?.context.version ?? 1)) {
      if (table.indexes.some(({ isUnique }) => isUnique)) this.diagnostics.warn('unique', UNENFORCED_UNIQUE);
      return calls.map(({ command }) => loggableCommand(table, command));
    }
    const { runs } = this.#attached;
    const deps = {
      table,
      runs,
      fork: /* mark: round-fork */ this.createSnapshot(),
      freeBytes: this.#freeBytes,
      indexes: this.#indexes,
      roundLimit: this.#roundLimit,
      rateLimiters: this.#rateLimiters,
      runningActions: () => this.runningActions(),
    };
    return new CommandRunner(deps, calls, maxBytes).prepare(onProvisional);
  }

  ask(query: unknown, done: Parameters<ServiceHooks['ask']>[1], asker?: Asker): void {
    const { queries, counts } = this.#attached;
    queries.ask(
      query,
      (outcome, ms) => {
        if (!isDeferred(outcome))
          counts.addQuery(asCall(query)?.name ?? '', 'error' in outcome ? outcome.error : undefined);
        done(outcome, ms);
      },
      asker,
    );
  }

  stats(maxFailedTasks = 0): ServiceStats {
    const { counts } = this.#attached;
    const { maps, commands, actions } = this.#table;
    const scope = new HandlerScope(this.store, this.diagnostics.warn);
    const tasks = new Tasks(scope);
    return this.#readChecked(() => {
      const failed = tasks.list({ state: 'failed', limit: maxFailedTasks });
      return {
        maps: maps.map((name) => ({ name, keys: new MapReader(scope, name).size })),
        calls: counts.list(),
        scheduled: tasks.summarize([...commands.keys(), ...actions.keys()]),
        failedTasks: failed.map(({ key, name, attempts, error }) => ({ key, name, attempts, error })),
        unhandledTasks: tasks.findUnhandled(this.#table),
        heldSince: tasks.heldSince,
        liveQueries: this.#liveReads.size,
        indexes: listIndexes(this.#indexes, this.store),
      };
    });
  }

  adminCall(kind: CallKind, name: string, input: Uint8Array): DefinedCall {
    const denied = (text: string) => new SmaltiError('DENIED', text, { outcome: outcomeOf(kind) });
    if (name.startsWith(HIDDEN_PREFIX))
      throw denied(`${name} is reserved for Smalti: call a declared ${kind}`);
    if (kind === 'command' && this.#table.actions.has(name))
      throw denied(`${name} is an action, so only a handler can schedule it: call a command instead`);
    return serviceCall(name, input, 0, '');
  }

  describe(): ReturnType<ServiceHooks['describe']> {
    const { maps, commands, queries } = this.#table;
    const sizes = this.#readChecked(() => countKeysByMap(this.createSnapshot()));
    const names = [...new Set([...maps, ...sizes.keys()])].filter((name) => !name.startsWith(HIDDEN_PREFIX));
    return {
      maps: names.map((name) => ({ name, keys: sizes.get(name) ?? 0 })),
      commands: [...commands.keys()],
      queries: [...queries.keys()],
    };
  }

  rows(
    map: string,
    { prefix = '', after, limit }: Parameters<ServiceHooks['rows']>[1],
  ): ReturnType<ServiceHooks['rows']> {
    const mapPrefix = `${encodeText(map)}\0`;
    const low = mapPrefix + encodeText(prefix);
    const { store } = this;
    function* keysFrom(start: string): Generator<string, undefined> {
      for (const [key] of rowsOf(store, mapPrefix, start)) yield key;
    }
    return this.#readChecked(() => {
      const last = after === undefined ? '' : mapPrefix + resolveShortCursor(encodeText(after), keysFrom);
      const rows: [string, unknown][] = [];
      let bytes = 0;
      for (const [key, value] of this.store.entries(last < low ? low : `${last}\0`, false)) {
        if (!key.startsWith(low)) break;
        if (rows.length >= limit || bytes >= MAX_PAGE_BYTES) return { rows, hasMore: true };
        rows.push([decodeText(key.slice(mapPrefix.length)), decodeStored(value)]);
        bytes += key.length + value.length;
      }
      return { rows, hasMore: false };
    });
  }

  indexRows(page: Parameters<ServiceHooks['indexRows']>[0]): ReturnType<ServiceHooks['indexRows']> {
    const scope = new HandlerScope(this.store, this.diagnostics.warn);
    return this.#readChecked(() => readIndexRows(this.#indexes, scope, page, MAX_PAGE_BYTES));
  }

  #readChecked<T>(read: () => T): T {
    const { host } = this.#attached;
    host.checkReads();
    try {
      return read();
    } finally {
      host.checkReads();
    }
  }

  override versionFor({ name }: MachineCommand): number {
    return this.#table.commands.get(name)?.since ?? 1;
  }

  /** After the switch, the leader measures the growth of each call, so the receiving node need not guess. */
  override grows(command: MachineCommand): boolean {
    return !this.logsWrites && super.grows(command);
  }

  override apply(command: ServiceCommand, context: ApplyContext): unknown {
    const counts = this.#attachment?.counts;
    try {
      const result = this.#applyEntry(command, context);
      counts?.addEntry(command, context.time);
      return result;
    } catch (error) {
      if (error instanceof RejectCommand) counts?.addEntry(command, context.time, error);
      throw error;
    }
  }

  /**
   * The form of an entry decides its meaning. The declaration must not, because it may have changed since the
   * entry was logged.
   */
  #applyEntry(command: ServiceCommand, context: ApplyContext): unknown {
    if (command.form === undefined) return /* mark: logged-call */ this.#applyCall(command, context);
    if (command.form === Form.writes) return this.#applyWrites(command, context.at.term);
    const { reason, message } = command.form === Form.rejection ? command : NOT_RUN;
    throw new RejectCommand(reason, message);
  }

  /** Runs a query at once, without a time limit. Nodes use {@link ask}. */
  override query(query: MachineQuery): unknown {
    const call = requireCall('query', query);
    const scope = new HandlerScope(this.store, this.diagnostics.warn);
    try {
      return orderedValueCodec.decode(this.#runQuery(call, scope));
    } catch (thrown) {
      throw toError('query', toFailure(`the query ${call.name}`, thrown));
    } finally {
      scope.close();
    }
  }

  override installSnapshot(snapshot: Snapshot): void {
    this.#attachment?.queries.beforeInstall();
    /* mark: install-marks-all */ this.#liveReads.markAll();
    this.#hasSwitchKey = undefined;
    this.#indexes.onInstall(null);
    super.installSnapshot(snapshot);
    this.#indexBuilder?.wake();
    this.#taskRunner?.tasksChanged();
  }

  close(): void {
    this.#attachment?.queries.close();
  }

  protected override createCommandScope(): HandlerScope {
    return new MarkingScope(this.store, this.diagnostics.warn, this.#liveReads);
  }

  protected override createCommandState(scope: HandlerScope): object {
    return withoutIndexes(super.createCommandState(scope), this.#table);
  }

  protected override extendContext(context: CommandContext): CommandContext {
    return replicatedContext(context);
  }

  get #attached(): Attachment {
    if (this.#attachment !== null) return this.#attachment;
    throw new SmaltiError(
      'BAD_OPTION',
      `this replica of ${this.#table.name} has no group: pass it to join first`,
    );
  }

  /** @param writes is null for a command that this replica runs itself. */
  #beforeWrite(writes: LoggedWrites | null, term: number): void {
    this.#attachment?.queries.beforeWrite();
    // A live query that has read entries would miss a write that changes only their rows.
    if (this.#indexes.beforeApply(writes, term)) /* mark: distrust-marks-all */ this.#liveReads.markAll();
  }

  #applyWrites(writes: LoggedWrites, term: number): unknown {
    this.#beforeWrite(writes, term);
    this.#liveReads.markWrites(writes);
    if (!this.#readSwitchKey()) this.store.put(SWITCH_KEY, encodeStored(true));
    this.#hasSwitchKey = true;
    applyWrites(this.store, writes);
    if (changesTasks(writes)) this.#taskRunner?.tasksChanged();
    if (writes.keys.some(([key]) => key === CATALOG_KEY)) this.#indexBuilder?.wake();
    return writes.result;
  }

  /** Runs the handler of a command that was logged in the form of `defineMachine`. */
  #applyCall(command: MachineCommand, context: ApplyContext): unknown {
    const { name, logWritesSince } = this.#table;
    if (context.version >= logWritesSince) {
      const message = `${name} has a command that defineMachine logged at version ${context.version}, but logWritesSince is ${logWritesSince}. Members that still run defineMachine will stop at the first write. To switch an existing group, deploy unchanged handlers with both version and logWritesSince set to the group's next version`;
      this.#attachment?.runs.faults.report(command.name, { reason: 'version', message, frames: '' });
    }
    this.#beforeWrite(null, context.at.term);
    const result = super.apply(command, context);
    return /* mark: sorts-replicated-result */ toMachineResult(result);
  }

  /** Returns the encoded result. It is never stored, so it keeps its order even before `logWritesSince`. */
  #runQuery(call: ServiceCall, scope: HandlerScope, onCallerRead?: () => void): Uint8Array {
    const builtIn = decodeTaskCall(call);
    if (builtIn?.[0] === '@list')
      return encodeResult(
        new Repetitions(this.#table, scope, this.#attachment?.host).listWithTasks(builtIn[1]),
        true,
      );
    if (builtIn?.[0] === '@page') {
      const [, ...input] = builtIn;
      const repetitions = new Repetitions(this.#table, scope, this.#attachment?.host);
      return encodeResult(readPage(new Tasks(scope), repetitions, input), true);
    }
    const operation = findOperation(this.#table, 'query', call);
    const input = checkedInput('query', call, pendingSchema(this.#table, call, operation));
    const state = createState(this.#table.maps, MapReader, scope);
    const { declared } = this.#indexes;
    if (declared.length > 0)
      addIndexes(state, declared, readOnlyAccess(this.#indexes, scope), new CallCursors(scope, call));
    let rejection: RejectCommand | undefined;
    const context: QueryContext = {
      caller: call.caller || null,
      reject(reason, message) {
        rejection ??= new RejectCommand(reason, message);
        throw rejection;
      },
    };
    const given = onCallerRead === undefined ? context : watchCaller(context, onCallerRead);
    try {
      const result = encodeResult(findHandler(operation, this.version)(state, input, given), true);
      if (rejection !== undefined) throw rejection;
      return result;
    } catch (thrown) {
      throw rejection ?? thrown;
    }
  }

  #logsWritesAt(version: number): boolean {
    if (Math.max(version, this.oldestVersion) >= this.#table.logWritesSince) return true;
    try {
      return this.#readSwitchKey();
    } catch {
      // The runtime has recorded the damaged chunk, and discards this node's rounds and answers until the
      // repair.
      return false;
    }
  }

  #readSwitchKey(): boolean {
    this.#hasSwitchKey ??= this.store.get(SWITCH_KEY) !== undefined;
    return this.#hasSwitchKey;
  }
}

/**
 * Returns an equal context that reports each read of `caller`. The accessor is an own, enumerable property,
 * so a copy of the context counts as a read too.
 */
function watchCaller({ caller, reject }: QueryContext, onRead: () => void): QueryContext {
  let current = caller;
  return {
    get caller() {
      onRead();
      return current;
    },
    // A wrapper in JavaScript may replace the caller.
    set caller(replacement) {
      current = replacement;
    },
    reject,
  };
}
