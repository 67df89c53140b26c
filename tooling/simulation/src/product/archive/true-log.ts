import { type Entry, EntryKind, type GroupLog, type Index, payloadOf } from '@smalti/core';
import { decodeOutcome } from '@smalti/core-internal';
import { leadChangeOf } from '@smalti/raft/internal';
import type { TestNode } from 'smalti/internal';
import { CALENDAR_SETTLE_MS } from '../wall-clocks.ts';
import type { World } from '../world.ts';
import type { DatedPoint } from './restore-times.ts';

/**
 * The date of a command may differ this much from settled clocks. Every wrong clock of an archive seed is
 * further off.
 */
const MAX_DATE_ERROR_MS = 3_000;
/** A node that receives an entry later than this underestimates the entry's age. */
const MAX_DELIVERY_MS = 500;
/** The first byte of the payload of a switch. */
const SWITCH_RECORD_TYPE = 4;

/**
 * An entry that a leader has created. A cluster and its copy share the points from before the copy, and no
 * others.
 */
export interface TruePoint extends DatedPoint {
  readonly previous: TruePoint | undefined;
  /** The time on the wall clocks of a majority, if the entry is a command and those clocks had settled. */
  readonly wallTime: number | null;
  /** True from the record that switches to layout 2 on. */
  readonly isSwitched: boolean;
  /** The nodes that have written the entry within `MAX_DELIVERY_MS` of its creation. */
  readonly receivers: Set<TestNode>;
  /** The agreed root, if the entry is the marker of a checkpoint. */
  root?: string;
}

/**
 * Records the whole log of a cluster from the writes to its nodes' stores, so that neither compaction nor the
 * archive affects it.
 */
export class TrueLog {
  readonly name: string;
  /** The log whose data directories were copied. */
  readonly original: TrueLog | undefined;
  /** Called when a leader creates the record that switches the archive's layout. */
  onSwitchRecord: (() => void) | null = null;
  readonly #world: World;
  readonly #nodes: readonly TestNode[];
  /** All entries by term and index, including those that were never committed. */
  readonly #created: Map<string, TruePoint>;
  readonly #committed: TruePoint[];
  readonly #openLogs = new Map<TestNode, GroupLog>();
  /** The true time at which each running node has started. */
  readonly #startedAt = new Map<TestNode, number>();
  /** The periods of true time in which at least one node ran. */
  readonly #runs: { readonly from: number; until: number }[];
  #clocks = { description: '', since: 0 };

  /** @param nodes the cluster's own list of its members. */
  constructor(world: World, name: string, nodes: readonly TestNode[], original?: TrueLog) {
    this.name = name;
    this.original = original;
    this.#world = world;
    this.#nodes = nodes;
    this.#created = new Map(original === undefined ? [] : original.#created);
    this.#committed = [...(original?.points ?? [])];
    const runs = original === undefined ? [] : original.#runs;
    this.#runs = runs.map(({ from, until }) => ({ from, until: Math.min(until, world.wallNow) }));
  }

  /** The committed entries. The point of entry `i` is at `i - 1`. */
  get points(): readonly TruePoint[] {
    for (const [node, log] of this.#openLogs)
      this.#noteCommit(log, node.process?.member.group.log?.commit ?? 0);
    return this.#committed;
  }

  contains(point: TruePoint): boolean {
    return this.points[point.entry.index - 1] === point;
  }

  /** Follows the stores of a node that has not started yet. */
  follow(node: TestNode): void {
    const openStores = node.openStores.bind(node);
    node.host.onCrash(() => this.#noteStop(node));
    node.openStores = (platform) => {
      this.#noteStart(node);
      const stores = openStores(platform);
      const openGroup = stores.log.openGroup.bind(stores.log);
      stores.log.openGroup = (group, done) =>
        openGroup(group, (error, log) => {
          if (error === null) this.#followLog(node, log);
          done(error, log);
        });
      return stores;
    };
  }

  #noteStart(node: TestNode): void {
    const from = this.#world.wallNow;
    if (this.#startedAt.size === 0) this.#runs.push({ from, until: Number.POSITIVE_INFINITY });
    this.#startedAt.set(node, from);
  }

  #noteStop(node: TestNode): void {
    const run = this.#runs.at(-1);
    if (this.#startedAt.delete(node) && this.#startedAt.size === 0 && run !== undefined)
      run.until = this.#world.wallNow;
  }

  /** Returns {@link DatedPoint.maxRunMs} for an entry that `leader` creates now. */
  #measureMaxRun(leader: TestNode, { trueTime, isSwitched, receivers }: TruePoint): number | undefined {
    const { wallNow, plan } = this.#world;
    const running = this.#nodes.filter((node) => (this.#startedAt.get(node) ?? Infinity) <= trueTime);
    // Every quorum must have a node that can know the age of the previous entry.
    const unaware = this.#nodes.filter((node) => !running.includes(node) || !receivers.has(node));
    if (running.includes(leader) || 2 * unaware.length < (plan.shape.durable || 3)) return undefined;
    // Layout 1 records no outages, so its frozen rules allow for a clock that has run through one.
    if (!isSwitched) return wallNow - trueTime;
    return Math.max(
      ...this.#runs.map(({ from, until }) => Math.min(until, wallNow) - Math.max(from, trueTime)),
    );
  }

  #followLog(node: TestNode, log: GroupLog): void {
    this.#openLogs.set(node, log);
    const write = log.write.bind(log);
    log.write = (change, done) => {
      write(change, done);
      for (const entry of change.entries ?? []) this.#noteEntry(node, log, entry);
    };
  }

  #noteEntry(node: TestNode, log: GroupLog, entry: Entry): void {
    const key = `${entry.term} ${entry.index}`;
    // A sole voter repeats a term if it crashes before the term is durable.
    const known = this.#created.get(key);
    if (known !== undefined && isSameEntry(entry, known.entry)) {
      if (this.#world.wallNow - known.trueTime < MAX_DELIVERY_MS) known.receivers.add(node);
      return;
    }
    const previous = this.#pointIn(log, entry.index - 1);
    const leadMs =
      leadChangeOf(entry)?.leadMs ?? (previous ? previous.entry.stamp - previous.calendarTime : 0);
    const isSwitch = entry.kind === EntryKind.empty && payloadOf(entry)[0] === SWITCH_RECORD_TYPE;
    this.#created.set(key, {
      entry,
      previous,
      receivers: new Set([node]),
      trueTime: this.#world.wallNow,
      calendarTime: entry.stamp - leadMs,
      maxRunMs: previous && this.#measureMaxRun(node, previous),
      isSwitched: isSwitch || previous?.isSwitched === true,
      wallTime: this.#readSettledClocks(node, entry),
    });
    if (isSwitch) this.onSwitchRecord?.();
  }

  #pointIn(log: GroupLog, index: number): TruePoint | undefined {
    return this.#created.get(`${log.termAt(index as Index)} ${index}`);
  }

  #noteCommit(log: GroupLog, commit: number): void {
    const committed = this.#committed;
    if (commit <= committed.length) return;
    const added: TruePoint[] = [];
    // A follower can learn of a commit before it has written the entry.
    let point = this.#pointIn(log, Math.min(commit, log.last.index));
    for (; point !== undefined && point.entry.index > committed.length; point = point.previous)
      added.push(point);
    for (const each of added.reverse()) {
      const { entry, calendarTime, wallTime } = each;
      committed.push(each);
      const outcome = entry.kind === EntryKind.outcome ? decodeOutcome(payloadOf(entry)) : null;
      if (outcome?.verdict === 'agreed') (committed[outcome.marker - 1] as TruePoint).root = outcome.root;
      const errorMs = Math.round(calendarTime - (wallTime ?? calendarTime));
      if (Math.abs(errorMs) > MAX_DATE_ERROR_MS)
        this.#world.fail(
          'backups-restore',
          `the date of entry ${entry.index} of the ${this.name} is ${errorMs} ms off the clocks of a majority`,
        );
    }
  }

  #readSettledClocks(leader: TestNode, { term, kind }: Entry): number | null {
    const world = this.#world;
    const offsets = this.#nodes.map(({ id, host }) =>
      host.running && !host.process.paused && world.isLinkHealthy(leader.id, id) ? host.wall.offset : null,
    );
    const description = `${term} ${offsets}`;
    if (description !== this.#clocks.description) this.#clocks = { description, since: world.sim.now };
    if (kind !== EntryKind.command || world.sim.now - this.#clocks.since < CALENDAR_SETTLE_MS) return null;
    const voters = world.plan.shape.durable || 3;
    const offset = offsets.find((one) => 2 * offsets.filter((other) => other !== one).length < voters);
    return offset == null ? null : world.wallNow + offset;
  }
}

export function isSameEntry(a: Entry, b: Entry | undefined): boolean {
  return b !== undefined && Buffer.compare(a.frame, b.frame) === 0;
}
