import type { ApplyContext } from '@smalti/core';
import { ByteReader, ByteWriter, type Snapshot, type SnapshotItem } from '@smalti/core';
import {
  type ApplyListener,
  type FailListener,
  type KvCommand,
  KvMachine,
  type KvResult,
  type MachineQuirks,
  type PoisonHandling,
  type RestoreListener,
} from './kv-machine.ts';
import { KvSnapshot } from './kv-snapshot.ts';
import { type PagedHooks, PagedKv, UNPAGED_HOOKS } from './paged-machine.ts';
import type { Settings } from './settings.ts';

/** The first key byte of the item that version 2 adds. It sorts after all others. */
const COUNT_TAG = 3;

/** The callbacks that observe a state machine. */
export interface MachineListeners {
  readonly applied: ApplyListener;
  readonly restored: RestoreListener;
  readonly fails: FailListener;
}

/** The upgraded state machine. From version 2 on it counts commands and stores the count as an extra item. */
export class CountingKv extends KvMachine {
  readonly version = 2;
  readonly #ignoresVersion: boolean;
  readonly #onVersionActive: () => void;
  #commandCount = 0;

  /**
   * @param atOnce a deliberate bug: counts before version 2 is active.
   * @param inForce called when the first command is counted under version 2.
   */
  constructor(
    { applied, restored }: Pick<MachineListeners, 'applied' | 'restored'>,
    onPoison: PoisonHandling | null,
    { atOnce, inForce }: { readonly atOnce: boolean; readonly inForce: () => void },
    quirks?: MachineQuirks,
  ) {
    super(applied, restored, onPoison, quirks);
    this.#ignoresVersion = atOnce;
    this.#onVersionActive = inForce;
  }

  override apply(command: KvCommand, context: Pick<ApplyContext, 'at' | 'version'>): KvResult {
    if (context.version > 1 && this.#commandCount === 0) this.#onVersionActive();
    if (command.op !== 'refuse' && (this.#ignoresVersion || context.version > 1)) this.#commandCount += 1;
    return super.apply(command, context);
  }

  override createSnapshot(version = 1): Snapshot {
    const snapshot = super.createSnapshot() as KvSnapshot;
    if (version === 1) return snapshot;
    const counted = new CountedSnapshot(
      snapshot.values,
      snapshot.history,
      snapshot.keyspace,
      this.#commandCount,
    );
    return this.withSpans(counted);
  }

  override emptySnapshot(version = 1): Snapshot {
    return version > 1 ? this.withSpans(new CountedSnapshot()) : super.emptySnapshot();
  }

  override installSnapshot(snapshot: Snapshot): void {
    super.installSnapshot(snapshot);
    this.#commandCount = snapshot instanceof CountedSnapshot ? snapshot.commandCount : 0;
  }
}

class CountedSnapshot extends KvSnapshot {
  commandCount: number;

  constructor(
    values?: KvSnapshot['values'],
    history?: KvSnapshot['history'],
    keyspace?: KvSnapshot['keyspace'],
    touches = 0,
  ) {
    super(values, history, keyspace);
    this.commandCount = touches;
  }

  override get length(): number {
    return super.length + 1;
  }

  override items(from: number, to: number): readonly SnapshotItem[] {
    const others = super.length;
    const found = super.items(from, Math.min(to, others));
    if (from > others || to <= others) return found;
    const value = new ByteWriter(8).varint(this.commandCount).finish();
    return [...found, { key: Uint8Array.of(COUNT_TAG), value }];
  }

  override append(items: readonly SnapshotItem[]): void {
    const last = items.at(-1);
    const isCount = last?.key[0] === COUNT_TAG;
    super.append(isCount ? items.slice(0, -1) : items);
    if (isCount) this.commandCount = new ByteReader(last.value).varint();
  }
}

/**
 * Selects the program that a node starts with. Initial members run the old program first, and the new program
 * from their second start. A corrected program for poison commands is rolled out node by node. It cannot
 * apply poison commands that are issued later.
 */
export class ProgramSelector {
  readonly #upgrades: Settings['upgrades'];
  /**
   * The highest poison command id that each node's program can apply. Nodes that can apply all commands are
   * not listed.
   */
  readonly #maxPoisonIds: Map<string, number>;
  readonly #quirks: MachineQuirks | undefined;
  readonly #hasPaging: boolean;
  readonly #initialRecords: number;
  readonly #note: (what: string) => void;
  readonly #startedNodes = new Set<string>();
  readonly #downgradedNodes = new Set<string>();
  readonly #newVersionOnlyNodes = new Set<string>();
  /** True once the new state machine version has been active on any node. */
  isVersionRaised = false;
  /** The id of the newest poison command. */
  lastPoisonId = 0;

  constructor(
    { upgrades, poison, habits, paging }: Pick<Settings, 'upgrades' | 'poison' | 'habits' | 'paging'>,
    report: (what: string) => void,
  ) {
    this.#upgrades = upgrades;
    this.#quirks = habits;
    this.#hasPaging = paging !== undefined;
    this.#initialRecords = paging?.initialRecords ?? 0;
    this.#maxPoisonIds = new Map(poison?.nodes.map((id) => [id, 0]));
    this.#note = report;
  }

  /** From its next start, the node can apply all poison commands issued so far. */
  fixPoison(id: string): void {
    if (!this.#maxPoisonIds.has(id)) return;
    this.#maxPoisonIds.set(id, this.lastPoisonId);
    this.#note(`${id} is given a program that can apply poison`);
  }

  /** Sets whether the node is downgraded to the old program from its next start. */
  setDowngraded(id: string, isOld: boolean): void {
    if (isOld) this.#downgradedNodes.add(id);
    else this.#downgradedNodes.delete(id);
    this.#note(`${id} is given the ${isOld ? 'old' : 'new'} program`);
  }

  /** From its next start, the node's program supports no version below that of its newest checkpoint. */
  dropOldVersion(id: string): void {
    this.#newVersionOnlyNodes.add(id);
    this.#note(`${id} is given a program without version 1`);
  }

  /**
   * Returns true if the node is downgraded. A downgraded node must report the version mismatch, and is
   * allowed to stop.
   */
  isDowngraded(id: string): boolean {
    return this.#downgradedNodes.has(id);
  }

  /** Creates the newest state machine, for an unpaged process that the invariants do not observe. */
  createUnobserved(restored: RestoreListener): KvMachine | PagedKv {
    const listeners = { applied: () => {}, restored };
    if (this.#hasPaging) return new PagedKv(listeners, null, 2, UNPAGED_HOOKS, this.#initialRecords);
    return new CountingKv(listeners, null, { atOnce: false, inForce: () => {} });
  }

  /** Creates the state machine for a starting process. */
  createMachine(
    id: string,
    isInitial: boolean,
    { applied, restored, fails }: MachineListeners,
    paged: PagedHooks | null = null,
    storedVersion = 1,
  ): KvMachine | PagedKv {
    const maxPoisonId = this.#maxPoisonIds.get(id);
    const onPoison = maxPoisonId === undefined ? null : { maxPoisonId, fails };
    const isNew = (this.#startedNodes.has(id) || !isInitial) && !this.#downgradedNodes.has(id);
    this.#startedNodes.add(id);
    if (this.#hasPaging) {
      const version = this.#upgrades !== undefined && isNew ? 2 : 1;
      const oldestVersion = this.#newVersionOnlyNodes.has(id) ? storedVersion : 1;
      return new PagedKv(
        { applied, restored },
        onPoison,
        version,
        paged ?? UNPAGED_HOOKS,
        this.#initialRecords,
        oldestVersion,
      );
    }
    // Every third node reads its whole state for each checkpoint. This compares the other nodes'
    // incrementally computed root hashes with hashes that are computed from scratch.
    const quirks = { ...this.#quirks, incremental: [...this.#startedNodes].indexOf(id) % 3 !== 1 };
    if (this.#upgrades === undefined || !isNew) return new KvMachine(applied, restored, onPoison, quirks);
    const inForce = (): void => {
      this.isVersionRaised = true;
      this.#note(`version 2 is in force at ${id}`);
    };
    const news = { atOnce: this.#upgrades.atOnce, inForce };
    return new CountingKv({ applied, restored }, onPoison, news, quirks);
  }
}
