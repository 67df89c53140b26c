import { autoSync } from '@smalti/auto-sync';
import {
  type ApplyContext,
  type Cursor,
  EntryKind,
  type GroupId,
  type GroupLog,
  type LogStore,
  payloadOf,
  RejectCommand,
  readFrames,
  toClusterId,
  toHex,
  toIndex,
  toPeerId,
  toTerm,
} from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { decodeActivation } from '@smalti/core-internal';
import { logReplay } from '@smalti/log-replay';
import { type DefinedMachine, inputCodec, type MachineCommand, type MachineQuery } from '@smalti/machine';
import { bootstrapFromSurvivor, inspectSurvivor } from '@smalti/raft';
import { encodeEnvelope, encodeGenesis } from '@smalti/raft/internal';
import { snapshotSync } from '@smalti/snapshot-sync';
import { MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import { check } from '../scripted-cluster.ts';
import { type JoinExtras, SimCluster } from '../sim-cluster.ts';
import type { SentMessage } from '../wire-tap.ts';
import { applyToModel, carts, cartsService, KEYS, REJECTED } from './carts.ts';

const TIMING = { heartbeatMs: 50, electionMinMs: 250, electionMaxMs: 500 };
const nameOf = ({ index, term }: Cursor): string => `${term}:${index}`;
const openLog = (store: LogStore, group: GroupId) =>
  new Promise<GroupLog>((resolve) => store.openGroup(group, (_, log) => resolve(log as GroupLog)));

/**
 * A cluster of {@link carts} whose nodes run either today's release or a stand-in for the last one. The
 * stand-in offers peer protocol 6.
 *
 * Every result of every replica is compared with a model. The model learns the positions of the activations
 * from the entries on the wire, and never from a node.
 */
export class UpgradingCluster extends SimCluster<MachineCommand, MachineQuery, unknown, DefinedMachine> {
  /** The kinds of events that have occurred. */
  readonly seen = new Set<string>();
  /** The activation that the genesis entry must have. */
  firstActivation = 6;
  readonly #problems: string[] = [];
  /** The predecessor of each entry that was sent, and the activation that the entry logs, or 0. */
  readonly #entries = new Map<string, { readonly previous: Cursor; readonly activation: number }>();
  readonly #results = new Map<number, string>();
  #rows: Parameters<typeof applyToModel>[0] = new Map();
  #bootingId = '';
  /** After a recovery, a sole voter sends no entries. This is the activation that it must have. */
  #recoveredActivation: number | null = null;
  /** The commands up to this index were stored before any activation. */
  #storedIndex = 0;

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

  /**
   * Replaces the running cluster by one whose stored log has `count` commands and no activation, and starts
   * it. No current release can write such a log. The nodes `absent` stay down.
   */
  async restartFromUnactivatedLog(count: number, absent: readonly string[] = []): Promise<void> {
    const group = this.member('n1').group.id;
    for (const id of this.ids) this.kill(id);
    for (const id of this.ids) this.wipe(id);
    const { ports } = this.sim.node('operator');
    const stores = this.ids.map((id) => memoryStore({ ...ports, node: toPeerId(id) }));
    const members = stores.map(
      ({ identity: { node, incarnation } }) =>
        ({
          id: node,
          incarnation,
          address: node,
          preference: node === 'n4' ? 'observer' : 'normal',
        }) as const,
    );
    const [voters, learners] = [members.slice(0, 3), members.slice(3)];
    const cluster = toClusterId(toHex(ports.random.bytes(16)));
    const genesis = { cluster, group, configuration: { voters, outgoing: [], learners }, machineVersion: 1 };
    const commands = Array.from({ length: count }, (_, at) => {
      const command = carts.codecs.commands.encode(this.#drawCommand());
      const payload = encodeEnvelope({
        type: 'plain',
        origin: '0'.repeat(16),
        request: at + 1,
        part: 0,
        of: 1,
        command,
      });
      return { kind: EntryKind.command, payload };
    });
    const [framer, time] = [new Framer(cluster, ports.hasher), Math.floor(ports.clock.wallNow())];
    const entries = [
      ...framer.seal(
        [{ kind: EntryKind.genesis, payload: encodeGenesis(genesis) }],
        toIndex(1),
        toTerm(1),
        time,
      ),
      ...framer.seal(commands, toIndex(2), toTerm(2), time),
    ];
    for (const store of stores) {
      const log = await this.sim.complete(openLog(store, group));
      const hardState = { ...log.hardState, term: toTerm(2), commit: toIndex(entries.length) };
      await this.sim.complete(new Promise((resolve) => log.write({ entries, hardState }, resolve)));
      store.crash();
      this.member(store.identity.node).data = store.data;
    }
    this.#entries.clear();
    this.firstActivation = 0;
    this.#storedIndex = entries.length;
    await this.sim.runFor(2_000);
    for (const id of this.ids) if (!absent.includes(id)) await this.boot(id);
  }

  #drawCommand(): MachineCommand {
    const { random } = this.sim;
    const name = random.chance(0.5) ? 'add' : random.pick(carts.commandNames);
    return carts.command(name, random.pick(KEYS));
  }

  /** Sends random commands through random nodes, without waiting for their results. */
  async load(count: number): Promise<void> {
    const { random } = this.sim;
    for (let left = count; left > 0; left--) {
      random.pick(this.running).group.submit(this.#drawCommand(), () => {});
      await this.sim.runFor(random.below(30));
    }
    this.checkProblems();
  }

  activationOf(id: string): number {
    return this.member(id).group.status().activation.inForce;
  }

  async untilActivated(): Promise<void> {
    await this.until('the activation', () => this.running.every(({ id }) => this.activationOf(id) === 7));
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
    this.#recoveredActivation = this.activationOf(id);
    for (const each of this.ids) this.kill(each);
    const { ports } = this.sim.node('operator');
    const node = toPeerId(id);
    const [from, to] = [
      memoryStore({ ...ports, node, ...(data && { data }) }),
      memoryStore({ ...ports, node }),
    ];
    const oldCheckpoints = new MemorySnapshotStore({ ...ports, durable: true, data: this.store(id).data });
    const checkpoints = new MemorySnapshotStore({ ...ports, durable: true });
    const cluster = toClusterId(toHex(ports.random.bytes(16)));
    const member = {
      id: node,
      incarnation: to.identity.incarnation,
      address: id,
      preference: 'normal',
    } as const;
    const copy = async () => {
      const old = { log: await openLog(from, group.id), checkpoints: oldCheckpoints };
      const survivor = await inspectSurvivor(old, ports.hasher);
      this.seen.add(survivor.checkpoint === null ? 'recovery of a log' : 'recovery of a checkpoint');
      const stores = { log: await openLog(to, group.id), checkpoints };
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
    for (const entry of readFrames(body.entries)) {
      const activation = entry.kind === EntryKind.activation ? decodeActivation(payloadOf(entry)) : 0;
      const name = nameOf(entry);
      if (activation > 6 && !this.#entries.has(name) && this.oldIds.size > 0)
        this.#problems.push(`${from} has logged activation 7, although ${[...this.oldIds]} is not upgraded`);
      this.#entries.set(name, { previous, activation });
      previous = { index: entry.index, term: entry.term };
    }
  }

  #activationAt(at: Cursor): number {
    let highest = this.firstActivation;
    for (let entry = this.#entries.get(nameOf(at)); entry; entry = this.#entries.get(nameOf(entry.previous)))
      highest = Math.max(highest, entry.activation);
    return highest;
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
        const result = apply(command, context);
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
  #checkResult(id: string, { name, input }: MachineCommand, context: ApplyContext, result: unknown): void {
    const { at } = context;
    let expected = this.#results.get(at.index);
    if (expected === undefined) {
      const activation = this.#recoveredActivation ?? this.#activationAt(at);
      if (activation === 0 && at.index > this.#storedIndex)
        this.#problems.push(`entry ${at.index} is a new command without an activation`);
      const rows = applyToModel(this.#rows, name, inputCodec.decode(input) as string, activation);
      this.#rows = rows ?? this.#rows;
      expected = `${rows === null ? REJECTED : JSON.stringify([...rows])} at activation ${activation}`;
      this.#results.set(at.index, expected);
      if (name !== 'add')
        this.seen.add(`${rows === null ? 'rejected' : 'ignored'} mistake at activation ${activation}`);
    }
    const actual = `${result} at activation ${context.activation}`;
    if (actual !== expected)
      this.#problems.push(`entry ${at.index}: ${name} gave ${actual} on ${id}, but ${expected} in the model`);
  }
}
