import {
  type Anchor,
  type Configuration,
  type Cursor,
  type Entry,
  EntryKind,
  type Index,
  type MemberKey,
  ORIGIN,
  payloadOf,
  type SmaltiError,
  type SnapshotItem,
  silentMeter,
  type Term,
  toClusterId,
  toGroupId,
} from '@smalti/core';
import { CHECKPOINT_VERSION, DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { type EntryDraft, encodeConfiguration } from '@smalti/core/internal';
import { decodeOutcome } from '@smalti/core-internal';
import { type SimNode, Simulation } from '@smalti/simulator';
import { MemorySnapshotStore } from '@smalti/storage-memory';
import type { GroupMessage } from '@smalti/wire';
import { type CheckpointOptions, resolveCheckpointOptions } from '../../../src/api/checkpoint-options.ts';
import type { CheckpointEvent } from '../../../src/api/checkpoints.ts';
import type { CapturedState } from '../../../src/checkpoints/capture.ts';
import { Checkpointer } from '../../../src/checkpoints/checkpointer.ts';
import type { CheckpointStart } from '../../../src/checkpoints/checkpoints-in-log.ts';
import { type Consensus, UNINITIALIZED_CONSENSUS } from '../../../src/context/context.ts';
import { itemSource } from '../../../src/cutting/item-source.ts';
import type { Marker } from '../../../src/cutting/marker.ts';
import { encodeGenesis } from '../../../src/formats/genesis.ts';
import { MemberReports } from '../../../src/members/member-reports.ts';
import { configuration, framer, key, nodeNames } from '../../engine/support/members.ts';

const CLUSTER = toClusterId('c'.repeat(32));
const GROUP = toGroupId('d'.repeat(64));
/** The duration of one message delivery, and of one event loop turn. */
const HOP_MS = 1;
export const REPEAT_MS = 200;

const textEncoder = new TextEncoder();

function createItem(key: string, value: string): SnapshotItem {
  return { key: textEncoder.encode(key), value: textEncoder.encode(value) };
}

/** A test node with a checkpointer and a store. Its state is the list of commands that it has applied. */
export class CheckpointerNode {
  readonly name: string;
  readonly key: MemberKey;
  readonly node: SimNode;
  readonly store: MemorySnapshotStore;
  readonly events: CheckpointEvent[] = [];
  readonly notes: string[] = [];
  readonly announced: Anchor[] = [];
  readonly prunedTo: Index[] = [];
  readonly repairs: Anchor[] = [];
  readonly sent: GroupMessage[] = [];
  quarantined: Cursor | null = null;
  handedOver = 0;
  failure: SmaltiError | null = null;
  captures = 0;
  openSnapshots = 0;
  /**
   * The index up to which the node does not need its log. If null, the node answers as the log-replay
   * strategy would.
   */
  safeToPrune: Index | null = null;
  /** Extra data that makes this node's state differ from the others'. */
  divergentData = '';
  /** The checkpoint format version that the node claims to write. */
  format = CHECKPOINT_VERSION;
  /** False if the node does not write the state snapshot taken at a checkpoint marker entry. */
  writesCheckpoints = true;
  /** Bytes of padding added to each state snapshot. */
  paddingBytes = 0;
  /** Whether the log survives a restart; checkpoints never do. Takes effect at the next start. */
  isLogDurable = false;
  applied: Cursor = ORIGIN;
  #connected = true;
  /** While false, the node does not apply entries automatically. */
  applies = true;
  checkpointer: Checkpointer;
  reports!: MemberReports;
  readonly #world: CheckpointerWorld;
  #commands: SnapshotItem[] = [];
  #isTurnDue = false;

  constructor(world: CheckpointerWorld, name: string, options: Partial<CheckpointOptions>) {
    this.#world = world;
    this.name = name;
    this.key = key(name);
    this.node = world.sim.node(name);
    this.store = new MemorySnapshotStore(this.node.ports);
    this.checkpointer = this.begin(options);
  }

  begin(options: Partial<CheckpointOptions>, start: CheckpointStart | null = null): Checkpointer {
    const { scheduler } = this.node.ports;
    const world = this.#world;
    this.applied = start?.anchor.at ?? ORIGIN;
    if (start === null) this.#commands = [];
    const context = {
      self: this.key,
      platform: { ...this.node.ports, meter: silentMeter } as never,
      consensus: this.#createConsensus(),
      applied: () => this.applied,
      propose: (drafts: readonly EntryDraft[]) => (world.leader === this ? world.append(drafts) : null),
      send: (to: MemberKey, body: GroupMessage) => world.deliver(this, to, body),
      note: (_: string, output: string) => this.notes.push(output),
      fail: (error: SmaltiError) => {
        this.failure = error;
      },
      wake: () => this.wake(),
    };
    this.reports = new MemberReports(context, REPEAT_MS);
    this.checkpointer = new Checkpointer({
      draftTable: () => [],
      context,
      options: resolveCheckpointOptions({ ...options, store: this.store }, { durable: this.isLogDurable }),
      log: { last: ORIGIN, bytes: 0, base: ORIGIN },
      driver: {
        step: () => {},
        announceCheckpoint: (anchor) => this.announced.push(anchor),
        prune: (through, done) => {
          this.prunedTo.push(through);
          scheduler.nextTurn(() => done(null));
        },
        repair: (anchor) => {
          this.repairs.push(anchor);
          return null;
        },
      },
      skipsInLog: { skipsAcross: () => false, newestAgreed: null },
      reports: this.reports,
      start,
      machineReport: () => ({ machine: 1, failed: null }),
      capture: (marker, entry) => {
        if (!this.writesCheckpoints) throw new Error('it is not what this node writes');
        return this.#capture(marker, entry);
      },
      repair: {
        repairLocally: (done) => done(true),
        isBusy: () => false,
        hasPeers: () => true,
        sync: () => null,
      },
      isCaughtUp: () => true,
      describeSyncLimit: () => null,
      safeToPrune: () => this.safeToPrune,
      quarantine: (why) => {
        this.quarantined = why?.at ?? null;
      },
      emit: (event) => this.events.push(event),
    });
    for (const other of world.nodes) if (other !== this) this.#updateBond(other);
    this.wake();
    return this.checkpointer;
  }

  #createConsensus(): Consensus {
    const [node, world] = [this, this.#world];
    return {
      ...UNINITIALIZED_CONSENSUS,
      get leads() {
        return world.leader === node;
      },
      get leader() {
        return world.leader === node ? null : (world.leader?.key ?? null);
      },
      get term() {
        return world.term;
      },
      get configuration() {
        return world.configuration;
      },
      get groupTime() {
        return node.node.ports.clock.wallNow();
      },
      transfer: () => {
        this.handedOver += 1;
        return null;
      },
    };
  }

  get connected(): boolean {
    return this.#connected;
  }

  /** Connects this node to all other nodes, or disconnects it from all. */
  set connected(connected: boolean) {
    this.#connected = connected;
    for (const other of this.#world.nodes) if (other !== this) this.#updateBond(other);
  }

  #updateBond(other: CheckpointerNode): void {
    const isBonded = this.#connected && other.#connected;
    for (const [node, member] of [
      [this, other.key],
      [other, this.key],
    ] as const) {
      if (isBonded) node.reports.bonded(member);
      else {
        node.reports.unbonded(member);
        node.checkpointer.unbonded(member);
      }
    }
  }

  wake(): void {
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    this.node.ports.scheduler.endOfTurn(() => {
      this.#isTurnDue = false;
      this.checkpointer.poll();
    });
  }

  /** Applies the remaining entries up to index `to`. */
  advance(to = this.#world.log.length): void {
    for (const entry of this.#world.log.slice(this.applied.index, to)) this.#apply(entry);
    this.wake();
  }

  #apply(entry: Entry): void {
    this.applied = { index: entry.index, term: entry.term };
    if (entry.kind === EntryKind.command)
      this.#commands.push({ key: keyOfIndex(entry.index), value: payloadOf(entry) });
    this.checkpointer.onEntryApplied(entry);
  }

  #capture(marker: Marker, { stamp }: Entry): CapturedState {
    this.captures += 1;
    this.openSnapshots += 1;
    const ballast = Array.from({ length: Math.ceil(this.paddingBytes / 1024) }, (_, i) =>
      createItem(`x${String(i).padStart(8, '0')}`, `${i}`.padEnd(1014, '.')),
    );
    const items = [
      ...this.#commands,
      ...ballast,
      ...(this.divergentData === '' ? [] : [createItem('zz', this.divergentData)]),
    ];
    const at = this.applied;
    const source = itemSource(items);
    return {
      at,
      checkpoint: {
        header: {
          format: marker.format,
          cluster: CLUSTER,
          group: GROUP,
          anchor: at,
          time: stamp,
          machine: { signature: 'list', version: 1 },
          configuration: new Uint8Array(0),
        },
        sections: new Map([['machine', source]]),
        hasher: this.node.ports.hasher,
      },
      release: () => {
        this.openSnapshots -= 1;
      },
    };
  }
}

function keyOfIndex(index: Index): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(index));
  return bytes;
}

/**
 * Runs several checkpointers over one committed log, which each node applies. Messages take a millisecond or
 * are lost.
 */
export class CheckpointerWorld {
  readonly sim = new Simulation();
  readonly nodes: CheckpointerNode[] = [];
  readonly log: Entry[] = [];
  leader: CheckpointerNode | null = null;
  term = 1 as Term;
  configuration: Configuration;
  /** While true, reports of checkpoint root hashes are lost. */
  dropsReports = false;
  /** While true, nodes apply entries automatically as the log grows. */
  autoApplies = true;

  constructor(of: number | Configuration, options: Partial<CheckpointOptions> = {}, names = nodeNames(5)) {
    const configured = typeof of === 'number' ? configuration(nodeNames(of)) : of;
    this.configuration = configured;
    const wanted = typeof of === 'number' ? nodeNames(of) : names;
    for (const name of wanted) this.nodes.push(new CheckpointerNode(this, name, options));
    const payload = encodeGenesis({
      cluster: CLUSTER,
      group: GROUP,
      configuration: configured,
      machineVersion: 1,
    });
    this.append([{ kind: EntryKind.genesis, payload }]);
    this.lead(0);
  }

  at(i: number): CheckpointerNode {
    const node = this.nodes[i];
    if (node === undefined) throw new Error(`no node ${i}`);
    return node;
  }

  /** Makes node `i` the leader in a new term. */
  lead(i: number): void {
    this.term = (this.term + 1) as Term;
    this.leader = this.at(i);
    this.append([{ kind: EntryKind.empty, payload: new Uint8Array(0) }]);
  }

  command(output = 'x'): void {
    this.append([{ kind: EntryKind.command, payload: textEncoder.encode(output) }]);
  }

  change(to: Configuration): void {
    this.configuration = to;
    this.append([{ kind: EntryKind.configuration, payload: encodeConfiguration(to) }]);
  }

  /** Returns a checkpoint in the form that an install provides. */
  loaded(anchor: Anchor): CheckpointStart {
    const [configuration] = this.log;
    if (configuration === undefined) throw new Error('the log is empty');
    return { anchor, root: { time: 0, format: DEFAULT_CHECKPOINT_FORMAT }, configuration };
  }

  /** Commits the entries immediately. Followers apply them a little later. */
  append(drafts: readonly EntryDraft[]): readonly Entry[] {
    const first = (this.log.length + 1) as Index;
    const stamp = Math.floor(this.sim.wallStart + this.sim.now);
    const entries = framer.seal(drafts, first, this.term, stamp);
    this.log.push(...entries);
    for (const node of this.nodes) {
      this.sim.schedule(HOP_MS, 'apply', () => {
        if (this.autoApplies && node.connected && node.applies) node.advance();
      });
    }
    return entries;
  }

  deliver(from: CheckpointerNode, to: MemberKey, body: GroupMessage): boolean {
    from.sent.push(body);
    const receiver = this.nodes.find((node) => node.key === to);
    if (receiver === undefined || body.type !== 'checkpoint-report') return false;
    if (this.dropsReports && body.cut !== null) return true;
    this.sim.schedule(HOP_MS, 'report', () => {
      if (from.connected && receiver.connected) {
        receiver.reports.received(from.key, { ...body, format: from.format });
      }
    });
    return true;
  }

  markers(): Index[] {
    return this.log.filter(({ kind }) => kind === EntryKind.marker).map(({ index }) => index);
  }

  outcomes(): string[] {
    return this.log.flatMap((entry) => {
      if (entry.kind !== EntryKind.outcome) return [];
      const outcome = decodeOutcome(payloadOf(entry));
      return [`${outcome.verdict} ${outcome.marker}`];
    });
  }
}
