import type { Configuration, Entry, Index, MemberKey } from '@smalti/core';
import type { Effect, Input } from '../../../src/engine/io.ts';
import type { ChangeRefusal, MemberChange } from '../../../src/engine/membership/membership.ts';
import type { Message } from '../../../src/engine/messages.ts';
import type { EngineOptions } from '../../../src/engine/state/core.ts';
import { Checker } from './checker.ts';
import { Fetcher } from './fetcher.ts';
import {
  anchorAt,
  command,
  configuration,
  createEngineOptions,
  createLog,
  deepFreeze,
  hardState,
  key,
  nameOf,
  nodeNames,
  TIMING,
} from './members.ts';
import { TestDisk, type Write } from './test-disk.ts';
import { TestNode } from './test-node.ts';
import { Timeline } from './timeline.ts';

export interface ClusterOptions {
  readonly size?: number;
  /** The voters and learners in entry 1. By default, all nodes vote. */
  readonly genesis?: Configuration;
  readonly seed?: number;
  /** The terms of the commands after entry 1, by node. A node's hard state is derived from them. */
  readonly logs?: Readonly<Record<string, readonly number[]>>;
  readonly tune?: Partial<EngineOptions>;
}

/** Returns the delay of each delivery of a message. An empty list drops the message. */
export type DeliveryPlan = (from: string, to: string, message: Message) => readonly number[];

const LATENCY_MS = 1;

/**
 * A network of engines on virtual time. Time advances only in `run` and its callers. Every effect passes
 * through the {@link Checker} first.
 */
export class Cluster {
  now = 0;
  readonly nodes = new Map<string, TestNode>();
  readonly checker: Checker;
  deliveryDelays: DeliveryPlan = () => [LATENCY_MS];
  /** Whether sync sessions make progress. */
  fetches = true;
  /** How long a sync session waits between two attempts. */
  fetchEvery: () => number = () => 3;
  /** Returns the offset of a node's wall clock from virtual time. */
  wallOffsetOf: (name: string) => number = () => 1_000_000;
  /** Every message sent, in order. */
  readonly sent: { at: number; from: string; to: string; message: Message }[] = [];
  readonly #timeline = new Timeline();
  readonly #cutLinks = new Set<string>();
  /** The connection generation of each pair of nodes. A message sent on an older connection is dropped. */
  readonly #bondGenerations = new Map<string, number>();

  constructor(options: ClusterOptions = {}) {
    const names = nodeNames(options.size ?? 3);
    const voters = options.genesis ?? configuration(names);
    for (const [i, name] of names.entries()) {
      const entries = createLog(voters, options.logs?.[name] ?? []);
      const disk = new TestDisk(hardState(entries.at(-1)?.term ?? 1, null, 1), entries);
      const seed = (options.seed ?? 1) * 1000 + i;
      const tuned = (self: MemberKey, boot: number): EngineOptions =>
        createEngineOptions(self, seed + boot * 101, options.tune);
      this.nodes.set(name, new TestNode(name, disk, tuned));
    }
    this.checker = new Checker(this.nodes);
    for (const [i, a] of names.entries()) for (const b of names.slice(i + 1)) this.bond(a, b);
  }

  node(name: string): TestNode {
    const node = this.nodes.get(name);
    if (node === undefined) throw new Error(`there is no node ${name}`);
    return node;
  }

  get liveNodes(): TestNode[] {
    return [...this.nodes.values()].filter((node) => node.alive && !node.paused);
  }

  /** The leader of the highest term, if there is one. */
  get leader(): TestNode | undefined {
    const leaders = this.liveNodes.filter((node) => node.engine.role === 'leader');
    return leaders.sort((a, b) => b.engine.view.term - a.engine.view.term)[0];
  }

  /** Advances time by `ms`. */
  run(ms: number): void {
    const until = this.now + ms;
    while (this.step(until)) {}
    this.now = until;
  }

  /**
   * Runs the next event: a delivery, a completed write or a timer. Returns false if there is none up to
   * `until`.
   */
  step(until: number): boolean {
    const due = this.#nextDue();
    const at = Math.min(this.#timeline.nextAt, due?.at ?? Number.POSITIVE_INFINITY);
    if (at > until) return false;
    this.now = Math.max(this.now, at);
    if (due !== null && due.at <= this.#timeline.nextAt) this.#tick(due.node);
    else this.#timeline.runNext();
    return true;
  }

  /** Advances time until `holds` returns true, for at most `maxMs`. */
  runUntil(holds: () => boolean, maxMs = 20 * TIMING.electionMaxMs): void {
    const until = this.now + maxMs;
    while (!holds()) {
      if (this.now >= until) throw new Error(`still not so after ${maxMs} ms`);
      this.run(1);
    }
  }

  /**
   * Makes the node campaign first. The other nodes' clocks are frozen just before their election timeouts
   * until the election ends. Does not check the outcome.
   */
  campaign(name: string): void {
    const others = this.liveNodes.filter((node) => node.name !== name && node.engine.role !== 'leader');
    for (const other of others) {
      other.offset += Math.max(0, other.engine.nextDeadline() - 0.5 - this.readClock(other));
      other.frozenAt = this.readClock(other);
    }
    const node = this.node(name);
    node.offset += Math.max(0, node.engine.nextDeadline() - this.readClock(node));
    this.run(0);
    this.run(12);
    for (const other of others) this.#unfreezeClock(other);
  }

  /** Makes that node the leader, and lets the first entry of its term be committed. */
  elect(name: string): TestNode {
    this.campaign(name);
    const node = this.node(name);
    if (node.engine.role !== 'leader') throw new Error(`${name} is ${node.engine.role}, not leader`);
    return node;
  }

  readClock(node: TestNode): number {
    node.clock = node.frozenAt ?? Math.max(node.clock, this.now + node.offset);
    return node.clock;
  }

  propose(name: string, ...texts: readonly string[]): readonly Entry[] {
    const node = this.node(name);
    const before = node.proposed.length;
    this.input(node, { type: 'propose', drafts: texts.map(command) });
    this.input(node, { type: 'turn-end' });
    return node.proposed.slice(before);
  }

  /** Requests a linearizable read, and returns an id that is unique within this boot of the node. */
  read(name: string): number {
    const node = this.node(name);
    node.reads += 1;
    this.input(node, { type: 'read', id: node.reads });
    this.input(node, { type: 'turn-end' });
    return node.reads;
  }

  /** Requests a membership change. Returns the refusal, or the entry that carries the change. */
  change(name: string, changes: readonly MemberChange[], force = false): ChangeRefusal | number {
    const effects = this.input(this.node(name), { type: 'change', changes, force });
    this.input(this.node(name), { type: 'turn-end' });
    const answer = effects.find((effect) => effect.type === 'change-answer');
    if (answer === undefined) throw new Error('a change has no answer');
    return answer.answer;
  }

  /** Requests a leadership transfer. Returns the reason for a refusal, or null. */
  transfer(name: string, to: string | null): string | null {
    const effects = this.input(this.node(name), { type: 'transfer', to });
    this.input(this.node(name), { type: 'turn-end' });
    const answer = effects.find((effect) => effect.type === 'transfer-answer');
    if (answer === undefined) throw new Error('a transfer has no answer');
    return answer.refusal;
  }

  deliver(to: string, from: string, message: Message): void {
    this.input(this.node(to), { type: 'message', from: key(from), message: deepFreeze(message) });
    this.input(this.node(to), { type: 'turn-end' });
  }

  /** Passes one input to an engine, carries out its effects and returns them. */
  input(node: TestNode, input: Input): readonly Effect[] {
    const now = this.readClock(node);
    this.checker.beforeStep(node, input);
    const wall = now + this.wallOffsetOf(node.name);
    const effects = deepFreeze(node.engine.step(now, wall, deepFreeze(input)));
    node.recording.steps.push({ now, wall, input, effects, deadline: node.engine.nextDeadline() });
    for (const effect of effects) this.#runEffect(node, effect);
    this.checker.afterStep(node);
    return effects;
  }

  bond(a: string, b: string): void {
    const [one, two] = [this.node(a), this.node(b)];
    this.unbond(a, b);
    if (!one.alive || !two.alive) return;
    this.#bondGenerations.set(pairKey(a, b), (this.#bondGenerations.get(pairKey(a, b)) ?? 0) + 1);
    for (const [node, peer] of [
      [one, two],
      [two, one],
    ] as const) {
      const boot = `${peer.boot}`;
      this.#runOrQueue(node, () => this.input(node, { type: 'bonded', peer: peer.key, boot }));
    }
  }

  unbond(a: string, b: string): void {
    this.#bondGenerations.set(pairKey(a, b), (this.#bondGenerations.get(pairKey(a, b)) ?? 0) + 1);
    for (const [node, peer] of [
      [this.node(a), this.node(b)],
      [this.node(b), this.node(a)],
    ] as const) {
      this.#runOrQueue(node, () => this.input(node, { type: 'unbonded', peer: peer.key }));
    }
  }

  /** Silently drops messages from `from` to `to`. */
  cut(from: string, to: string): void {
    this.#cutLinks.add(`${from}>${to}`);
  }

  /** Drops all messages between nodes in different parts. */
  partition(...parts: readonly (readonly string[])[]): void {
    this.heal();
    for (const part of parts) {
      for (const other of parts) {
        if (part !== other) for (const from of part) for (const to of other) this.cut(from, to);
      }
    }
  }

  /** Partitions the node from all others. */
  isolate(name: string): void {
    this.partition(
      [name],
      [...this.nodes.keys()].filter((other) => other !== name),
    );
  }

  heal(): void {
    this.#cutLinks.clear();
  }

  crash(name: string, landed = 0): void {
    const node = this.node(name);
    node.alive = false;
    node.paused = false;
    node.waiting.length = 0;
    node.disk.crash(landed);
    for (const other of this.nodes.keys()) if (other !== name) this.unbond(name, other);
  }

  restart(name: string): void {
    const node = this.node(name);
    if (node.alive) this.crash(name);
    node.frozenAt = null;
    node.restart();
    this.#announceAnchor(node);
    for (const other of this.nodes.keys()) if (other !== name) this.bond(name, other);
  }

  pause(name: string): void {
    this.node(name).paused = true;
  }

  /** Resumes a paused node. Inputs that arrived during the pause are delivered after `first` has run. */
  resume(name: string, first: () => void = () => undefined): void {
    const node = this.node(name);
    node.paused = false;
    first();
    for (const happen of node.waiting.splice(0)) happen();
  }

  /** Gives the node a complete, agreed checkpoint at `index`. */
  checkpoint(name: string, index: number): void {
    const node = this.node(name);
    node.disk.anchor = anchorAt(index, this.checker.committed[index - 1]?.term ?? 0);
    this.#announceAnchor(node);
  }

  /** Prunes a log as far as its engine allows. */
  prune(name: string, through: number): void {
    const node = this.node(name);
    this.input(node, { type: 'prune', through: through as Index });
    node.disk.prune(node.engine.base.index);
  }

  /** Reports a node's state as corrupt. Returns the reason why it cannot be repaired now, or null. */
  repair(name: string): string | null {
    const node = this.node(name);
    const { anchor } = node.disk;
    if (anchor === null) throw new Error(`${name} has no checkpoint`);
    const effects = this.input(node, { type: 'repair', anchor });
    this.input(node, { type: 'turn-end' });
    const answer = effects.find((effect) => effect.type === 'session-answer');
    if (answer === undefined) throw new Error('a repair has no answer');
    return answer.refusal;
  }

  #announceAnchor(node: TestNode): void {
    const { anchor } = node.disk;
    if (anchor === null) return;
    this.input(node, { type: 'anchor', anchor });
    this.input(node, { type: 'turn-end' });
  }

  /** Completes the node's oldest writes now, by default only one. */
  flush(name: string, writes = 1): void {
    for (let i = 0; i < writes; i++) {
      const node = this.node(name);
      const write = node.disk.completeFirst();
      this.#runOrQueue(node, () => {
        this.#finishWrite(node, { type: 'persisted', seq: write.seq });
        if (write.type === 'reset') this.#announceAnchor(node);
      });
    }
  }

  /** Makes writes complete automatically again. Held writes complete immediately. */
  release(name: string): void {
    const node = this.node(name);
    node.disk.held = false;
    while (node.disk.pending.length > 0) this.#flushOrRefuse(node);
  }

  freeDiskSpace(name: string): void {
    const node = this.node(name);
    node.disk.full = false;
    this.#runOrQueue(node, () => this.#finishWrite(node, { type: 'space-back' }));
  }

  #runEffect(node: TestNode, effect: Effect): void {
    this.checker.checkEffect(node, effect);
    switch (effect.type) {
      case 'persist':
        this.#write(node, effect);
        return;
      case 'reset':
        this.#write(node, { ...effect, prefix: this.checker.committed.slice(0, effect.cursor.index) });
        return;
      case 'send':
        this.#send(node, effect.to, effect.message);
        return;
      case 'commit':
        node.committed = effect.index;
        return;
      case 'proposed':
        node.proposed.push(...effect.entries);
        return;
      case 'refused':
        node.refused += 1;
        return;
      case 'read-ready':
        node.ready.set(effect.id, effect);
        return;
      case 'read-failed':
        node.failed.add(effect.id);
        return;
      case 'read-log': {
        const { ticket, first, last, maxBytes } = effect;
        this.#schedule(node, 1, () => {
          const entries = node.disk.read(first, last, maxBytes);
          this.#finishWrite(node, { type: 'log-read', ticket, entries });
        });
        return;
      }
      case 'session-opened': {
        const sources = (): TestNode[] =>
          this.liveNodes.filter(
            (other) => other !== node && !this.#cutLinks.has(`${other.name}>${node.name}`),
          );
        const input = (what: Input): readonly Effect[] => {
          const effects = this.input(node, what);
          this.input(node, { type: 'turn-end' });
          return effects;
        };
        const { committed } = this.checker;
        const fetcher = new Fetcher({ node, sources, input, committed }, effect.sessionNumber);
        node.fetchers.push(fetcher);
        this.#scheduleFetch(node, fetcher);
        return;
      }
      case 'note':
        node.notes.push(effect.text);
        return;
      default:
    }
  }

  #scheduleFetch(node: TestNode, fetcher: Fetcher): void {
    if (!this.fetches) return;
    this.#schedule(node, this.fetchEvery(), () => {
      if (fetcher.step()) this.#scheduleFetch(node, fetcher);
    });
  }

  #write(node: TestNode, write: Write): void {
    node.disk.pending.push(write);
    this.checker.checkAppended(node, write);
    if (node.disk.held) return;
    this.#schedule(node, node.disk.delayMs, () => {
      if (!node.disk.held && node.disk.pending.some((pending) => pending.seq === write.seq))
        this.#flushOrRefuse(node);
    });
  }

  #flushOrRefuse(node: TestNode): void {
    if (!node.disk.full) this.flush(node.name);
    else this.#finishWrite(node, { type: 'disk-full', ...node.disk.refuseAll() });
  }

  #finishWrite(node: TestNode, input: Input): void {
    this.input(node, input);
    this.input(node, { type: 'turn-end' });
  }

  #send(node: TestNode, to: MemberKey, message: Message): void {
    const name = nameOf(to);
    this.sent.push({ at: this.now, from: node.name, to: name, message });
    const target = this.nodes.get(name);
    const link = pairKey(node.name, name);
    const bond = this.#bondGenerations.get(link);
    if (target === undefined || target.key !== to || !target.alive) return;
    for (const delay of this.deliveryDelays(node.name, name, message)) {
      this.#timeline.plan(this.now + delay, () => {
        if (this.#bondGenerations.get(link) !== bond || this.#cutLinks.has(`${node.name}>${name}`)) return;
        this.#runOrQueue(target, () =>
          this.#finishWrite(target, { type: 'message', from: node.key, message }),
        );
      });
    }
  }

  /** Schedules `run` after `ms`, unless the node restarts first. */
  #schedule(node: TestNode, ms: number, run: () => void): void {
    const { boot } = node;
    this.#timeline.plan(this.now + ms, () => {
      if (node.boot === boot) this.#runOrQueue(node, run);
    });
  }

  #runOrQueue(node: TestNode, run: () => void): void {
    if (!node.alive) return;
    if (node.paused) node.waiting.push(run);
    else run();
  }

  #nextDue(): { node: TestNode; at: number } | null {
    let next: { node: TestNode; at: number } | null = null;
    for (const node of this.liveNodes) {
      if (node.frozenAt !== null) continue;
      const at = this.now + Math.max(0, node.engine.nextDeadline() - this.readClock(node));
      if (next === null || at < next.at) next = { node, at };
    }
    return next;
  }

  #tick(node: TestNode): void {
    const deadline = node.engine.nextDeadline();
    // Fire exactly at the deadline, as a runtime with an exact clock would.
    node.clock = Math.max(this.readClock(node), deadline);
    this.#finishWrite(node, { type: 'tick' });
    if (node.engine.nextDeadline() <= deadline)
      throw new Error(`${node.name} is due at ${deadline} for ever`);
  }

  #unfreezeClock(node: TestNode): void {
    if (node.frozenAt === null) return;
    node.offset = node.frozenAt - this.now;
    node.frozenAt = null;
  }
}

function pairKey(a: string, b: string): string {
  return a < b ? `${a}-${b}` : `${b}-${a}`;
}
