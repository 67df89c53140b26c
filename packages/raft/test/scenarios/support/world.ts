import type { Entry, MemberKey } from '@smalti/core';
import type { Effect, Input } from '../../../src/engine/io.ts';
import { decodeEntryConfiguration } from '../../../src/engine/log/log.ts';
import type { Message } from '../../../src/engine/messages.ts';
import type { EngineOptions } from '../../../src/engine/state/core.ts';
import { Checker } from '../../engine/support/checker.ts';
import {
  configuration,
  createEngineOptions,
  createLog,
  deepFreeze,
  hardState,
  nameOf,
} from '../../engine/support/members.ts';
import { TestDisk } from '../../engine/support/test-disk.ts';
import { TestNode } from '../../engine/support/test-node.ts';
import {
  effect as describeEffect,
  message as describeMessage,
  reset as describeReset,
  write as describeWrite,
} from './describe.ts';
import { Links } from './links.ts';
import { Trace } from './trace.ts';

export interface WorldOptions {
  /** The voters. */
  readonly names: readonly string[];
  readonly learners: readonly string[];
  /** Nodes that have entry 1 but are not in the configuration. */
  readonly nonMembers: readonly string[];
  /** The terms of the commands after entry 1, for each node that has some. */
  readonly logs: ReadonlyMap<string, readonly number[]>;
  /** Each node's current term, if it differs from the term of its last entry. */
  readonly terms: ReadonlyMap<string, number>;
  /** Disks complete each write at once. */
  readonly quick: boolean;
  readonly tune: Partial<EngineOptions>;
}

type ReadLog = Extract<Effect, { type: 'read-log' }>;

const WALL_OFFSET_MS = 1_000_000;
const MAX_ROUNDS = 100;

/**
 * A set of engines that only a script advances. Each message waits for delivery, each write waits for
 * completion, and each node has its own clock. Every effect passes through the {@link Checker} first.
 */
export class World {
  readonly trace = new Trace();
  readonly nodes = new Map<string, TestNode>();
  readonly links = new Links();
  readonly #fastDiskNodes = new Set<TestNode>();
  readonly #pendingLogReads = new Map<TestNode, ReadLog[]>();
  readonly #checker: Checker;

  constructor(options: WorldOptions) {
    const voters = configuration(options.names, options.learners);
    const names = [...options.names, ...options.learners, ...options.nonMembers];
    for (const [i, name] of names.entries()) {
      const log = createLog(voters, options.logs.get(name) ?? []);
      const term = options.terms.get(name) ?? log.at(-1)?.term ?? 1;
      const disk = new TestDisk(hardState(term, null, 1), log);
      const tuned = (self: MemberKey, boot: number): EngineOptions =>
        createEngineOptions(self, i + boot * 101, options.tune);
      const node = new TestNode(name, disk, tuned);
      this.nodes.set(name, node);
      if (options.quick) this.#fastDiskNodes.add(node);
    }
    this.#checker = new Checker(this.nodes);
    for (const a of names) for (const b of names) if (a < b) this.bond(a, b);
  }

  node(name: string): TestNode {
    const node = this.nodes.get(name);
    if (node === undefined) throw new Error(`there is no node ${name}`);
    return node;
  }

  alive(name: string): TestNode {
    const node = this.node(name);
    if (!node.alive) throw new Error(`${name} is down`);
    return node;
  }

  /** Returns the log metadata of a checkpoint at that entry. */
  stateAt(index: number): { readonly configuration: Entry; readonly stamp: number } {
    const prefix = this.#checker.committed.slice(0, index);
    const configuration = prefix.findLast((entry) => decodeEntryConfiguration(entry) !== null);
    if (configuration === undefined) throw new Error(`nothing is committed up to ${index}`);
    return { configuration, stamp: prefix.at(-1)?.stamp ?? 0 };
  }

  /**
   * Delivers one input, ends the event loop turn, and completes the writes if disks are quick. Returns only
   * the effects of the input.
   */
  sendInput(node: TestNode, input: Input): readonly Effect[] {
    const effects = this.#step(node, input);
    this.#step(node, { type: 'turn-end' });
    if (this.#fastDiskNodes.has(node)) while (node.disk.pending.length > 0) this.#finishWrite(node);
    return effects;
  }

  /** Advances only this node's clock, firing each deadline on the way. */
  tick(node: TestNode, ms: number): void {
    const until = node.clock + ms;
    while (node.engine.nextDeadline() <= until) this.tickOnce(node);
    node.clock = until;
  }

  /** Advances the node's clock to its next deadline. */
  tickOnce(node: TestNode): void {
    const deadline = node.engine.nextDeadline();
    node.clock = Math.max(node.clock, deadline);
    this.trace.groupUnder(`${node.name} at ${Math.round(node.clock)} ms`, () =>
      this.sendInput(node, { type: 'tick' }),
    );
    if (node.engine.nextDeadline() <= deadline) throw new Error(`${node.name} is due for ever`);
  }

  deliver(from: string, to: string, message: Message): void {
    this.links.take(from, to, message);
    const node = this.alive(to);
    this.trace.groupUnder(`${to} receives from ${from}: ${describeMessage(message)}`, () => {
      this.sendInput(node, { type: 'message', from: this.node(from).key, message: deepFreeze(message) });
    });
  }

  drop(from: string, to: string, message: Message): void {
    this.links.take(from, to, message);
    this.trace.record(`lost: ${from} -> ${to} ${describeMessage(message)}`);
  }

  /** Completes or fails the oldest write. */
  persist(node: TestNode): void {
    const [write] = node.disk.pending;
    if (write === undefined) throw new Error(`${node.name} writes nothing`);
    const outcome = node.disk.full ? `the disk of ${node.name} has no space for` : `${node.name} has on disk`;
    const all = write.type === 'reset' ? describeReset(write) : describeWrite(write);
    const what = node.disk.full ? `#${write.seq} and all after it` : all;
    this.trace.groupUnder(`${outcome} ${what}`, () => this.#finishWrite(node));
  }

  #finishWrite(node: TestNode): void {
    const { disk } = node;
    const input: Input = disk.full
      ? { type: 'disk-full', ...disk.refuseAll() }
      : { type: 'persisted', seq: disk.completeFirst().seq };
    this.#step(node, input);
    this.#step(node, { type: 'turn-end' });
  }

  quick(node: TestNode, quick: boolean): void {
    if (!quick) this.#fastDiskNodes.delete(node);
    else {
      this.#fastDiskNodes.add(node);
      while (node.disk.pending.length > 0) this.persist(node);
    }
  }

  /** Answers the oldest read of old entries. */
  answerLogRead(node: TestNode): void {
    const read = this.#pendingLogReads.get(node)?.shift();
    if (read === undefined) throw new Error(`${node.name} asks its disk for nothing`);
    const { ticket, first, last, maxBytes } = read;
    const entries = node.disk.read(first, last, maxBytes);
    this.trace.groupUnder(`${node.name} has read ${first}..${entries.at(-1)?.index ?? first}`, () =>
      this.sendInput(node, { type: 'log-read', ticket, entries }),
    );
  }

  /** Completes writes and delivers messages among these nodes until none are left. Time does not advance. */
  stabilize(names: readonly string[]): void {
    for (let round = 0; this.#runRound(names); round++) {
      if (round > MAX_ROUNDS) throw new Error('it does not come to rest');
    }
  }

  #runRound(names: readonly string[]): boolean {
    let moved = false;
    for (const name of names) {
      const node = this.node(name);
      for (let writes = node.disk.pending.length; writes > 0 && node.disk.pending.length > 0; writes--) {
        this.persist(node);
        moved = true;
      }
      for (; (this.#pendingLogReads.get(node)?.length ?? 0) > 0; moved = true) this.answerLogRead(node);
    }
    for (const from of names) {
      for (const to of names) {
        for (const message of [...this.links.waiting(from, to)]) {
          this.deliver(from, to, message);
          moved = true;
        }
      }
    }
    return moved;
  }

  bond(a: string, b: string): void {
    const [one, two] = [this.alive(a), this.alive(b)];
    this.unbond(a, b);
    this.links.bond(a, b);
    this.sendInput(one, { type: 'bonded', peer: two.key, boot: `${two.boot}` });
    this.sendInput(two, { type: 'bonded', peer: one.key, boot: `${one.boot}` });
  }

  /** Ends the connection and drops its messages in flight. */
  unbond(a: string, b: string): void {
    const [one, two] = [this.node(a), this.node(b)];
    if (!this.links.unbond(a, b)) return;
    if (one.alive) this.sendInput(one, { type: 'unbonded', peer: two.key });
    if (two.alive) this.sendInput(two, { type: 'unbonded', peer: one.key });
  }

  /** Crashes the node. The first `landed` writes in flight reach the disk, but are not acknowledged. */
  crash(node: TestNode, landed: number): void {
    node.alive = false;
    node.disk.crash(landed);
    this.#pendingLogReads.delete(node);
    for (const other of this.nodes.keys()) this.unbond(node.name, other);
  }

  restart(node: TestNode): void {
    node.restart();
    const { anchor } = node.disk;
    if (anchor !== null) this.sendInput(node, { type: 'anchor', anchor });
    for (const other of this.nodes.values())
      if (other !== node && other.alive) this.bond(node.name, other.name);
  }

  #step(node: TestNode, input: Input): readonly Effect[] {
    this.#checker.beforeStep(node, input);
    const effects = deepFreeze(node.engine.step(node.clock, node.clock + WALL_OFFSET_MS, deepFreeze(input)));
    for (const effect of effects) this.#runEffect(node, effect);
    this.#checker.afterStep(node);
    return effects;
  }

  #runEffect(node: TestNode, effect: Effect): void {
    this.#checker.checkEffect(node, effect);
    switch (effect.type) {
      case 'persist':
        node.disk.pending.push(effect);
        this.trace.record(`${node.name} writes ${describeWrite(effect)}`);
        return;
      case 'reset': {
        const prefix = this.#checker.committed.slice(0, effect.cursor.index);
        node.disk.pending.push({ ...effect, prefix });
        this.trace.record(`${node.name} resets ${describeReset(effect)}`);
        return;
      }
      case 'send':
        this.#send(node, effect.to, effect.message);
        return;
      case 'commit':
        node.committed = effect.index;
        break;
      case 'read-log':
        this.#pendingLogReads.set(node, [...(this.#pendingLogReads.get(node) ?? []), effect]);
        break;
      default:
    }
    this.trace.record(describeEffect(node.name, effect));
  }

  #send(node: TestNode, key: MemberKey, message: Message): void {
    const to = nameOf(key);
    const lost = this.links.put(node.name, to, message) ? '' : ' (lost)';
    this.trace.record(`${node.name} -> ${to} ${describeMessage(message)}${lost}`);
  }
}
