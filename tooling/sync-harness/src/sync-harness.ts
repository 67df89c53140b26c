import {
  type Anchor,
  type AnyStateMachine,
  type Codec,
  type Entry,
  type GroupLog,
  type Index,
  type Logger,
  noopMachine,
  type PeerId,
  type StateSync,
  type SyncContext,
} from '@smalti/core';
import { type SimNode, Simulation, simHasher } from '@smalti/simulator';
import { memoryStore } from '@smalti/storage-memory';
import type { HarnessJoiner } from './harness-joiner.ts';
import type { HarnessProvider, ProviderOptions } from './harness-provider.ts';
import { group, identityOf, network } from './source.ts';

export const TIMING = { heartbeatMs: 50, electionMs: 500 };

/** A strategy's message, discriminated by its type. */
export interface TypedMessage {
  readonly type: string;
}

/** The network conditions. Times are in virtual milliseconds. */
export interface NetworkConditions {
  /** The one-way latency. Default: 5. */
  latencyMs?: number;
  /** The maximum random extra delay, which reorders messages. Default: 0. */
  jitterMs?: number;
  /** The fractions of messages that are lost and duplicated. Default: 0. */
  lost?: number;
  doubled?: number;
}

export interface SyncHarnessOptions {
  readonly source: readonly Entry[];
  readonly seed?: number;
  readonly conditions?: NetworkConditions;
  readonly leader?: string;
  readonly maxMessageBytes?: number;
}

/** One message that was delivered. */
export interface DeliveredMessage<M> {
  readonly at: number;
  readonly from: PeerId;
  readonly to: PeerId;
  readonly message: M;
}

/** A test harness with one lagging node (the joiner) and several sync providers, on virtual time. */
export abstract class SyncHarness<
  M extends TypedMessage,
  P extends HarnessProvider<M> = HarnessProvider<M>,
  Options extends ProviderOptions = ProviderOptions,
> {
  readonly sim: Simulation;
  readonly source: readonly Entry[];
  readonly conditions: NetworkConditions;
  readonly maxMessageBytes: number;
  readonly providers = new Map<PeerId, P>();
  abstract readonly joiner: HarnessJoiner<M>;
  /** All delivered messages, in order. */
  readonly delivered: DeliveredMessage<M>[] = [];
  /** The logged warnings. */
  readonly warnings: { readonly text: string; readonly peer: unknown }[] = [];
  leader: PeerId;
  /** The checkpoint that the leader has announced. */
  anchor: Anchor | null = null;
  #codec: Codec<M> | null = null;

  constructor({ source, seed = 1, conditions = {}, leader = 'leader', maxMessageBytes }: SyncHarnessOptions) {
    this.sim = new Simulation({ seed });
    this.source = source;
    this.conditions = conditions;
    this.maxMessageBytes = maxMessageBytes ?? 4 * 1024 * 1024;
    this.leader = identityOf(leader).id;
  }

  /** Creates the strategy that every node uses. */
  abstract strategy(): StateSync<AnyStateMachine, M>;

  protected abstract make(name: string, options?: Options): P;

  /** Adds a provider. */
  add(name: string, options?: Options): P {
    const provider = this.make(name, options);
    this.providers.set(provider.id, provider);
    this.joiner.wake();
    return provider;
  }

  openLog(name: string, entries: readonly Entry[]): { node: SimNode; log: GroupLog } {
    const node = this.sim.node(name);
    const { random, scheduler } = node.ports;
    const store = memoryStore({ node: identityOf(name).id, random, scheduler });
    const log = this.sim.call<GroupLog>((done) => store.openGroup(group, done));
    if (entries.length > 0) this.sim.call((done) => log.write({ entries }, done));
    return { node, log };
  }

  /** Returns the fields shared by all contexts. */
  common(id: PeerId, node: SimNode) {
    return {
      machine: noopMachine() as unknown as SyncContext<never, never>['machine'],
      localId: id,
      groupId: group,
      networkId: network,
      clock: node.ports.clock,
      random: node.ports.random,
      hasher: simHasher,
      logger: this.#createLogger(),
      timing: TIMING,
      maxMessageBytes: this.maxMessageBytes,
    };
  }

  #createLogger(): Logger {
    const nothing = () => {};
    const warn: Logger['warn'] = (text, fields) => this.warnings.push({ text, peer: fields?.peer });
    return { debug: nothing, info: nothing, warn, error: nothing, with: () => this.#createLogger() };
  }

  /** Encodes and delivers a message, subject to the network conditions. */
  send(from: PeerId, to: PeerId, message: M): boolean {
    const provider = this.providers.get(from === this.joiner.id ? to : from);
    if (provider?.bonded !== true) return false;
    this.#codec ??= this.strategy().messages(1);
    const bytes = this.#codec.encode(message);
    if (bytes.length > this.maxMessageBytes) throw new RangeError(`a message of ${bytes.length} bytes`);
    if (provider.lane !== null && provider.inLane + bytes.length > provider.lane) return false;
    const { latencyMs = 5, jitterMs = 0, lost = 0, doubled = 0 } = this.conditions;
    provider.inLane += bytes.length;
    const { epoch } = provider;
    const arrive = (last: boolean) => () => {
      if (last) provider.inLane -= bytes.length;
      if (provider.epoch === epoch && provider.bonded) this.#deliver(from, to, bytes, provider);
      if (last) provider.writable();
    };
    // Model the link's bandwidth. Otherwise everything would arrive at once.
    const begin = Math.max(this.sim.now, provider.busyUntil);
    provider.busyUntil = begin + (provider.bytesPerMs === null ? 0 : bytes.length / provider.bytesPerMs);
    const carryMs = provider.busyUntil - this.sim.now;
    const delay = () => carryMs + latencyMs + provider.extraMs + this.sim.random.next() * jitterMs;
    if (this.sim.random.next() < doubled) this.sim.schedule(delay(), 'double', arrive(false));
    if (this.sim.random.next() >= lost) this.sim.schedule(delay(), 'message', arrive(true));
    else provider.inLane -= bytes.length;
    return true;
  }

  #deliver(from: PeerId, to: PeerId, bytes: Uint8Array, provider: P): void {
    const codec = this.#codec as Codec<M>;
    if (to !== this.joiner.id) {
      const message = codec.decode(bytes);
      this.delivered.push({ at: this.sim.now, from, to, message });
      provider.take(message, from);
      return;
    }
    if (provider.garbled) {
      this.joiner.unreadable(from);
      return;
    }
    const message = provider.lie?.(codec.decode(bytes)) ?? codec.decode(bytes);
    this.delivered.push({ at: this.sim.now, from, to, message });
    this.joiner.take(message, from);
  }

  /** Returns the number of requests sent to a peer. */
  fetches(id: string): number {
    return this.delivered.filter(({ to, message }) => to === id && message.type === 'fetch').length;
  }

  /** Lets time pass, whether a session has ended or not. */
  pass(ms: number): void {
    this.sim.runSync(this.sim.now + ms);
  }

  /** Runs until the session has ended, or the time has passed. */
  run(ms = 60_000): void {
    this.runUntil(() => false, ms);
  }

  /** Runs until `over` returns true, the session has ended, or the time has passed. */
  protected runUntil(over: () => boolean, ms: number): void {
    const until = this.sim.now + ms;
    while (!over() && this.joiner.end === null && this.sim.now < until) {
      if (!this.sim.step()) break;
    }
  }

  lastIndex(): Index {
    return this.source.at(-1)?.index ?? (0 as Index);
  }
}
