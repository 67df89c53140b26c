import type { ApplyContext, CheckpointView, Snapshot, SnapshotStateMachine } from '@smalti/core';
import { defineMachine, mapOf, PagedStore, type WritableState } from '@smalti/machine';
import {
  type AppliedAt,
  KV_CODECS,
  KV_SIGNATURE,
  type KvCommand,
  type KvResult,
  type PoisonHandling,
  valueAfter,
} from './kv-machine.ts';
import { EMPTY_HISTORY, extendHistory, type HistoryDigest } from './kv-snapshot.ts';
import type { MachineListeners } from './programs.ts';

/** Notes change all the time. Records seldom do, so consecutive checkpoints share most of their chunks. */
const NOTE_COUNT = 100;
const RECORD_COUNT = 300;
const RECORD_CHANGE_EVERY = 17;
/**
 * One command in this many clears the drafts, one scans the notes, and one catches the errors of its reads.
 */
const CLEAR_EVERY = 211;
const SCAN_EVERY = 13;
const CATCH_EVERY = 3;
const SCANNED_NOTES = 6;

/** The result of a handler that has caught an error. No client may ever receive it. */
const CAUGHT_RESULT: KvResult = { before: 'a read error', value: 'a read error' };

const STATE_SCHEMA = {
  drafts: mapOf<string>(),
  history: mapOf<HistoryDigest>(),
  notes: mapOf<string>(),
  records: mapOf<string>(),
  summaries: mapOf<string>(),
  values: mapOf<string>(),
};

type State = WritableState<typeof STATE_SCHEMA>;

/** Some keys share a prefix that is longer than the keys in small inner nodes of checkpoint format 2. */
function recordKey(number: number): string {
  return String(number).padStart(number % 10 === 0 ? 80 : 0, '2');
}

/** Changes the maps that no client sees. Only the roots of checkpoints reveal a mistake here. */
function changeHiddenMaps({ drafts, notes, records, summaries }: State, id: number): void {
  const key = String((id * 7) % NOTE_COUNT);
  if (id % 5 === 0) notes.delete(key);
  else notes.set(key, `${id} `.repeat(id % 24));
  const record = recordKey(((id >> 1) * 11) % RECORD_COUNT);
  const isDue = id % RECORD_CHANGE_EVERY === 0;
  if (isDue && id % 3 === 0) records.delete(record);
  else if (isDue || (id % 2 === 0 && !records.has(record))) records.set(record, `${id} `.repeat(id % 50));
  if (id % 4 === 0) drafts.set(key, `${id}`);
  if (id % CLEAR_EVERY === 0) drafts.clear();
  if (id % SCAN_EVERY !== 0) return;
  const seen = [`${notes.size}`, `${drafts.size}`];
  for (const next of (id % 3 === 0 ? drafts : notes).keys({ from: key, reverse: id % 2 === 0 }))
    if (seen.push(next) > SCANNED_NOTES) break;
  const before = summaries.get('scans') ?? '';
  summaries.set(
    'scans',
    `${[...before].reduce((sum, each) => (sum * 31 + each.charCodeAt(0)) >>> 0, 0)} ${seen}`,
  );
}

function applyCommand(
  state: State,
  command: KvCommand,
  { index, version }: Omit<AppliedAt, 'term'>,
): KvResult {
  const { values, history, summaries } = state;
  const before = values.get(command.key) ?? null;
  const value = valueAfter(before, command);
  if (value === null) values.delete(command.key);
  else values.set(command.key, value);
  changeHiddenMaps(state, command.id);
  history.update('trail', (trail = EMPTY_HISTORY) => extendHistory(trail, index, command.id));
  if (version > 1) summaries.set('version', `${version}`);
  return { before, value };
}

/** Runs `work`. A careless handler turns any error into a result. */
function runHandler(isCareless: boolean, work: () => KvResult): KvResult {
  try {
    return work();
  } catch (error) {
    if (isCareless) return CAUGHT_RESULT;
    throw error;
  }
}

/**
 * The handlers of the state machine. An instance that is never given a view is the model of the paged ones.
 */
export const PAGED_KV = defineMachine({
  name: 'smalti.test/paged-kv',
  state: STATE_SCHEMA,
  commands: {
    change: (state, command: KvCommand, { at, version, reject }) => {
      const result = runHandler(command.id % CATCH_EVERY === 0, () =>
        applyCommand(state, command, { index: at.index, version }),
      );
      if (command.op !== 'refuse') return result;
      // The rejection rolls all these writes back.
      state.notes.clear();
      return reject('unwanted', `command ${command.id} is not wanted`);
    },
    fill: ({ records }, count: number) => {
      for (let number = 0; number < count; number++) records.set(recordKey(number), 'initial');
    },
    flip: ({ history }, bits: number) =>
      history.update('trail', ({ last, sum } = EMPTY_HISTORY) => ({ last, sum: (sum ^ bits) >>> 0 })),
  },
  queries: {
    get: ({ values }, key: string) =>
      runHandler(key.length % 2 === 0, () => {
        const value = values.get(key) ?? null;
        return { before: value, value };
      }),
    all: ({ values, history }) => ({ values: [...values], trail: history.get('trail') ?? EMPTY_HISTORY }),
  },
});

/** The context of a change that is not in the log. */
const UNLOGGED_CONTEXT = { at: { index: 0, term: 0 }, version: 1 } as ApplyContext;

/** Creates an instance of {@link PAGED_KV} in its initial state. */
export function createPagedKvState(initialRecords: number): ReturnType<typeof PAGED_KV> {
  const machine = PAGED_KV();
  if (initialRecords > 0) machine.apply(PAGED_KV.command('fill', initialRecords), UNLOGGED_CONTEXT);
  return machine;
}

/** Connects a {@link PagedKv} to the simulator. */
export interface PagedHooks {
  /**
   * If true, snapshots hide that they are paged, so the runtime reads all their items once in each period.
   */
  readonly hasFullPasses: boolean;
  /** Returns true if the machine must decline the next view, and load its items with `append`. */
  declinesView(): boolean;
  /** The number of this process's failed reads, of chunks or of the initial state. */
  readonly failedReads: number;
  /** Called before each read of the initial state. It throws if that read must fail. */
  beforeInitialRead(): void;
  /** Runs `work` without touching the disk, so that observing the state neither meets nor hides a fault. */
  inspect<T>(work: () => T): T;
  /** Called before the first command of an atomic batch. */
  applying(overlayBytes: number): void;
  opened(view: CheckpointView): void;
  stored(view: CheckpointView, isPrivate: boolean): void;
  /** Called when an install has lowered the index of the last command in the state. */
  wentBack(from: number, to: number): void;
  /** Called when the runtime breaks its contract with the machine. */
  misused(what: string): void;
}

/** The hooks of a machine that is never paged. */
export const UNPAGED_HOOKS: PagedHooks = {
  hasFullPasses: false,
  declinesView: () => false,
  failedReads: 0,
  beforeInitialRead: () => {},
  inspect: (work) => work(),
  applying: () => {},
  opened: () => {},
  stored: () => {},
  wentBack: () => {},
  misused: () => {},
};

/**
 * The state machine of the runs with paging: a machine from `defineMachine`, with the commands and the
 * listeners of `KvMachine`.
 */
export class PagedKv implements SnapshotStateMachine<KvCommand, string, KvResult> {
  readonly descriptor = {
    name: 'seeds-paged-kv',
    version: '1.0.0',
    contract: 'state-machine',
    contractVersion: 1,
  } as const;
  readonly signature = KV_SIGNATURE;
  readonly commands = KV_CODECS.commands;
  readonly results = KV_CODECS.results;
  readonly queries = KV_CODECS.queries;
  readonly version: number;
  readonly oldestVersion: number;
  readonly #inner: ReturnType<typeof PAGED_KV>;
  readonly #listeners: Omit<MachineListeners, 'fails'>;
  readonly #poisonHandling: PoisonHandling | null;
  readonly #hooks: PagedHooks;
  /**
   * The commands of the current batch. They are reported together, because a failed read voids the whole
   * batch.
   */
  #batch: Parameters<MachineListeners['applied']>[] = [];
  #isInBatch = false;
  /** True from a failed read until the next install. */
  #hasFailedRead = false;
  /** The snapshot from `openSnapshot` that is neither installed nor released. */
  #openedSnapshot: Snapshot | null = null;
  #isPaged = false;
  /**
   * The index of the last command in the state, and its highest value at a failed read. Reads must not go
   * back behind that.
   */
  #lastIndex = 0;
  #minReadIndex = 0;

  constructor(
    listeners: Omit<MachineListeners, 'fails'>,
    poisonHandling: PoisonHandling | null,
    version: number,
    hooks: PagedHooks,
    initialRecords: number,
    oldestVersion = 1,
  ) {
    this.#inner = createPagedKvState(initialRecords);
    this.#listeners = listeners;
    this.#poisonHandling = poisonHandling;
    this.version = version;
    this.oldestVersion = oldestVersion;
    this.#hooks = hooks;
  }

  get overlayBytes(): number {
    return this.#inner.overlayBytes ?? 0;
  }

  get values(): Iterable<[string, string]> {
    return this.#readAll().values;
  }

  apply(command: KvCommand, context: ApplyContext): KvResult {
    const at = { ...context.at, version: context.version };
    this.#checkNoFailedRead('apply');
    if (this.#openedSnapshot !== null)
      this.#hooks.misused('apply is called between openSnapshot and its install');
    if (!this.#isInBatch) this.#hooks.applying(this.overlayBytes);
    this.#isInBatch = command.more > 0;
    if (
      command.op === 'poison' &&
      this.#poisonHandling !== null &&
      command.id > this.#poisonHandling.maxPoisonId
    ) {
      this.#poisonHandling.fails(at, command);
      throw new Error(`cannot go on with command ${command.id}`);
    }
    const result = this.#trackFailedReads(() =>
      this.#inner.apply(PAGED_KV.command('change', command), context),
    );
    this.#batch.push([at, command, result]);
    if (command.more > 0 || this.#hasFailedRead) return result;
    // A replay may skip a poison command.
    if (this.#batch[0]?.[1].op !== 'poison') this.#lastIndex = at.index;
    for (const applied of this.#batch.splice(0)) this.#listeners.applied(...applied);
    return result;
  }

  query(key: string): KvResult {
    this.#checkNoFailedRead('query');
    if (this.#lastIndex < this.#minReadIndex)
      this.#hooks.misused(
        `query is called at ${this.#lastIndex}, after it had reached ${this.#minReadIndex}`,
      );
    return this.#trackFailedReads(() => this.#inner.query(PAGED_KV.query('get', key)));
  }

  createSnapshot(version: number): Snapshot {
    this.#checkNoFailedRead('createSnapshot');
    const snapshot = this.#inner.createSnapshot(version);
    if (!this.#isPaged) {
      // On a paged node, only the snapshot of the initial state precedes the first view.
      const items = snapshot.items.bind(snapshot);
      snapshot.items = (from, to) => {
        this.#hooks.beforeInitialRead();
        return items(from, to);
      };
      return snapshot;
    }
    return new ObservedCapture(snapshot, !this.#hooks.hasFullPasses, (view, isPrivate) => {
      if (this.#openedSnapshot !== null)
        this.#hooks.misused('stored is called between openSnapshot and its install');
      this.#hooks.stored(view, isPrivate);
    });
  }

  emptySnapshot(version: number): Snapshot {
    return this.#isPaged ? PagedStore.snapshotOf(null) : this.#inner.emptySnapshot(version);
  }

  openSnapshot(view: CheckpointView): Snapshot | null {
    this.#isPaged = true;
    this.#hooks.opened(view);
    if (this.#hooks.declinesView()) return null;
    const snapshot = PagedStore.snapshotOf(view);
    const release = snapshot.release.bind(snapshot);
    snapshot.release = () => {
      if (this.#openedSnapshot === snapshot) this.#openedSnapshot = null;
      release();
    };
    this.#openedSnapshot = snapshot;
    return snapshot;
  }

  installSnapshot(snapshot: Snapshot): void {
    this.#inner.installSnapshot(snapshot);
    this.#batch = [];
    this.#isInBatch = false;
    if (this.#hasFailedRead) this.#minReadIndex = Math.max(this.#minReadIndex, this.#lastIndex);
    this.#hasFailedRead = false;
    const { values, trail } = this.#readAll();
    if (trail.last < this.#lastIndex) this.#hooks.wentBack(this.#lastIndex, trail.last);
    this.#lastIndex = trail.last;
    this.#listeners.restored(values, trail);
  }

  /** Flips bits of the state that no client sees, so that this replica diverges from the others. */
  flipHiddenBits(bits: number): void {
    this.#hooks.inspect(() => this.#inner.apply(PAGED_KV.command('flip', bits), UNLOGGED_CONTEXT));
  }

  #readAll() {
    const all = this.#hooks.inspect(() => this.#inner.query(PAGED_KV.query('all', undefined)));
    return all as { readonly values: [string, string][]; readonly trail: HistoryDigest };
  }

  #trackFailedReads(work: () => unknown): KvResult {
    const before = this.#hooks.failedReads;
    try {
      return work() as KvResult;
    } finally {
      this.#hasFailedRead ||= this.#hooks.failedReads > before;
    }
  }

  #checkNoFailedRead(method: string): void {
    if (this.#hasFailedRead) this.#hooks.misused(`${method} is called on a state that has failed a read`);
  }
}

/** Reports when a snapshot is stored. */
class ObservedCapture implements Snapshot {
  readonly isPaged: boolean;
  readonly #inner: Required<Snapshot>;
  readonly #onStored: PagedHooks['stored'];

  constructor(inner: Snapshot, isPaged: boolean, onStored: PagedHooks['stored']) {
    this.#inner = inner as Required<Snapshot>;
    this.isPaged = isPaged;
    this.#onStored = onStored;
  }

  get length(): number {
    return this.#inner.length;
  }

  items(from: number, to: number) {
    return this.#inner.items(from, to);
  }

  spans() {
    return this.#inner.spans();
  }

  append(): void {
    throw new TypeError('a capture cannot be loaded');
  }

  stored(view: CheckpointView, isPrivate = false): void {
    this.#inner.stored(view, isPrivate);
    this.#onStored(view, isPrivate);
  }

  release(): void {
    this.#inner.release();
  }
}
