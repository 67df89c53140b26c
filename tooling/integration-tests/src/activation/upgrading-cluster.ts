import { autoSync } from '@smalti/auto-sync';
import {
  type ApplyContext,
  type Cursor,
  EntryKind,
  type GroupLog,
  RejectCommand,
  readFrames,
  toClusterId,
  toHex,
  toPeerId,
} from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { type DefinedMachine, inputCodec, type MachineCommand, type MachineQuery } from '@smalti/machine';
import { bootstrapFromSurvivor, inspectSurvivor } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import { check } from '../scripted-cluster.ts';
import { type JoinExtras, SimCluster } from '../sim-cluster.ts';
import type { SentMessage } from '../wire-tap.ts';
import { applyToModel, carts, cartsService, KEYS, REJECTED } from './carts.ts';

const TIMING = { heartbeatMs: 50, electionMinMs: 250, electionMaxMs: 500 };
const nameOf = ({ index, term }: Cursor): string => `${term}:${index}`;

/**
 * A cluster of {@link carts} whose nodes run either today's release or a stand-in for 0.8.0. The stand-in
 * offers peer protocol 5, and applies every command by the old rules.
 *
 * Every result of every replica is compared with a model. The model learns the position of the activation
 * from the entries on the wire, and never from a node.
 */
export class UpgradingCluster extends SimCluster<MachineCommand, MachineQuery, unknown, DefinedMachine> {
  /** The kinds of events that have occurred. */
  readonly seen = new Set<string>();
  /** True if the genesis entry must have the activation. */
  beginsActivated = false;
  readonly #problems: string[] = [];
  /** The predecessor of each entry that was sent, and whether the entry is an activation. */
  readonly #entries = new Map<string, { readonly previous: Cursor; readonly isActivation: boolean }>();
  readonly #results = new Map<number, string>();
  #rows: Parameters<typeof applyToModel>[0] = new Map();
  #bootingId = '';
  /** After a recovery, a sole voter sends no entries. This is whether it must have the activation. */
  #isRecoveryActivated: boolean | null = null;

  constructor(seed: number, size: number, checkpointEntries = 20) {
    super({
      seed,
      size,
      tap: {},
      join: { timing: TIMING, limits: { windowBytes: 4_096 } },
      sync: () => [autoSync([snapshotSync(), logReplay()])],
      checkpoints: { everyEntries: checkpointEntries, keepBytes: 0 },
      machine: () => this.#createMachine(this.#bootingId),
    });
    this.tap.listen((sent) => this.#recordEntries(sent));
  }

  /** The nodes that run the stand-in from their next start. */
  get oldIds(): Set<string> {
    return this.tap.oldProtocolNodes;
  }

  override launch(id: string, join: JoinExtras = {}, address = id) {
    this.#bootingId = id;
    return super.launch(id, id === 'n4' ? { preference: 'observer', ...join } : join, address);
  }

  async restartAs(id: string, release: 'old' | 'new'): Promise<void> {
    this.crash(id);
    if (release === 'old') this.oldIds.add(id);
    else this.oldIds.delete(id);
    await this.boot(id);
  }

  /** Sends random commands through random nodes, without waiting for their results. */
  async load(count: number): Promise<void> {
    const { random } = this.sim;
    for (let left = count; left > 0; left--) {
      const name = random.chance(0.5) ? 'add' : random.pick(carts.commandNames);
      random.pick(this.running).group.submit(carts.command(name, random.pick(KEYS)), () => {});
      await this.sim.runFor(random.below(30));
    }
    this.checkProblems();
  }

  activationOf(id: string): number {
    return this.member(id).group.status().activation.inForce;
  }

  async untilActivated(): Promise<void> {
    await this.until('the activation', () => this.running.every(({ id }) => this.activationOf(id) > 0));
  }

  /** A broken rule is the likely cause of a wait that times out. */
  override describe(): string {
    return [...this.#problems.slice(0, 1), super.describe()].join('\n');
  }

  /** @throws Error that names the first broken rule. */
  checkProblems(): void {
    check(this.#problems.length === 0, `${this.#problems[0]}`);
    for (const { id, group } of this.running)
      check(group.status().checkpoints?.diverged == null, `${id} has diverged`);
  }

  /**
   * Stops all nodes, and makes a new cluster from the data of one, which then lists `peers`. All entries in
   * its log must be applied.
   */
  async recover(id: string, peers: readonly string[] = []): Promise<void> {
    const { group, data } = this.member(id);
    this.#isRecoveryActivated = this.activationOf(id) > 0;
    for (const each of this.ids) this.kill(each);
    const { ports } = this.sim.node('operator');
    const node = toPeerId(id);
    const [from, to] = [
      memoryStore({ ...ports, node, ...(data && { data }) }),
      memoryStore({ ...ports, node }),
    ];
    const oldCheckpoints = new MemorySnapshotStore({ ...ports, durable: true, data: this.store(id).data });
    const checkpoints = new MemorySnapshotStore({ ...ports, durable: true });
    const open = (store: typeof to) =>
      new Promise<GroupLog>((resolve) => store.openGroup(group.id, (_, log) => resolve(log as GroupLog)));
    const cluster = toClusterId(toHex(ports.random.bytes(16)));
    const member = {
      id: node,
      incarnation: to.identity.incarnation,
      address: id,
      preference: 'normal',
    } as const;
    const copy = async () => {
      const old = { log: await open(from), checkpoints: oldCheckpoints };
      const survivor = await inspectSurvivor(old, ports.hasher);
      this.seen.add(survivor.checkpoint === null ? 'recovery of a log' : 'recovery of a checkpoint');
      const stores = { log: await open(to), checkpoints };
      await bootstrapFromSurvivor(old, survivor, { cluster, group: group.id, member }, stores, ports.hasher);
    };
    await this.sim.complete(copy());
    for (const store of [from, to, checkpoints]) store.crash();
    for (const each of this.ids) this.wipe(each);
    this.member(id).data = to.data;
    await this.sim.runFor(2_000);
    const store = new MemorySnapshotStore({ ...ports, durable: true, data: checkpoints.data });
    await this.boot(id, {
      peers: Object.fromEntries([id, ...peers].map((each) => [each, each])),
      restored: { cluster, joined: [], update() {}, end() {} },
      checkpoints: { store },
    });
  }

  #recordEntries({ from, body }: SentMessage): void {
    if (body.type !== 'append' && body.type !== 'catch-up') return;
    let previous = body.type === 'append' ? body.prev : body.position;
    for (const { index, term, kind } of readFrames(body.entries)) {
      const isActivation = kind === EntryKind.activation;
      const name = nameOf({ index, term });
      if (isActivation && !this.#entries.has(name) && this.oldIds.size > 0)
        this.#problems.push(
          `${from} has logged the activation, although ${[...this.oldIds]} is not upgraded`,
        );
      this.#entries.set(name, { previous, isActivation });
      previous = { index, term };
    }
  }

  #followsActivation(at: Cursor): boolean {
    for (let entry = this.#entries.get(nameOf(at)); entry; entry = this.#entries.get(nameOf(entry.previous)))
      if (entry.isActivation) return true;
    return this.beginsActivated;
  }

  #createMachine(id: string): DefinedMachine {
    const isOld = this.oldIds.has(id);
    const machine = id === 'n2' && !isOld ? cartsService() : carts();
    const [apply, install] = [machine.apply.bind(machine), machine.installSnapshot.bind(machine)];
    machine.installSnapshot = (snapshot) => {
      this.seen.add('install');
      install(snapshot);
    };
    machine.apply = (command, context) => {
      try {
        const result = apply(command, isOld ? { ...context, activation: 0 } : context);
        this.#checkResult(id, command, context, result);
        return result;
      } catch (error) {
        this.#checkResult(id, command, context, error instanceof RejectCommand ? REJECTED : error);
        throw error;
      }
    };
    return machine;
  }

  /**
   * Whichever replica is ahead applies each entry first, so the model sees each command once and in order.
   */
  #checkResult(id: string, { name, input }: MachineCommand, { at }: ApplyContext, result: unknown): void {
    let expected = this.#results.get(at.index);
    if (expected === undefined) {
      const isActivated = this.#isRecoveryActivated ?? this.#followsActivation(at);
      const rows = applyToModel(this.#rows, name, inputCodec.decode(input) as string, isActivated);
      this.#rows = rows ?? this.#rows;
      expected = rows === null ? REJECTED : JSON.stringify([...rows]);
      this.#results.set(at.index, expected);
      if (name !== 'add') this.seen.add(rows === null ? 'rejected mistake' : 'ignored mistake');
    }
    if (result !== expected)
      this.#problems.push(`entry ${at.index}: ${name} gave ${result} on ${id}, but ${expected} in the model`);
  }
}
