import { invariant } from '@smalti/core';
import type { Scheduled, Simulation } from '../time/simulation.ts';
import type { Medium } from './medium.ts';

/**
 * The behaviour of the network. It can be changed at any time, for the whole network or for one direction.
 */
export interface LinkConditions {
  /** The latency of each message in milliseconds, sampled from [min, max). */
  readonly delay: readonly [min: number, max: number];
  /** The bandwidth of each lane, in bytes per millisecond. */
  readonly bytesPerMs: number;
  /** The probability that a message is lost, which also breaks its connection. */
  readonly loss: number;
  /** Whether the messages in one direction and lane arrive in order. */
  readonly ordered: boolean;
}

/** The options of a {@link SimNetwork}. */
export interface SimNetworkOptions extends Partial<LinkConditions> {
  /** The time until a connection is reset after a loss or a cut. The default is 1,000 ms. */
  readonly detectionMs?: number;
}

const DEFAULTS: LinkConditions = {
  delay: [0.1, 1],
  bytesPerMs: Number.POSITIVE_INFINITY,
  loss: 0,
  ordered: true,
};

/** The interval at which the parts of a slow message arrive. */
const PART_INTERVAL_MS = 60;

/** A message in flight over a link direction whose bandwidth is limited. */
interface DelayedMessage {
  readonly bytes: number;
  readonly arrival: number;
  readonly event: Scheduled;
  readonly arrive: () => void;
}

/** The state of one ordered lane from one node to another. */
interface LaneState {
  /** The time at which the lane can start to send another message. */
  free: number;
  /** The arrival time of the lane's last message. */
  arrived: number;
  delayed: DelayedMessage[];
}

/** One direction between two nodes. */
interface Direction {
  readonly from: string;
  readonly to: string;
  /** The prefix of this direction's event labels. The message size is appended. */
  readonly label: string;
  conditions: Partial<LinkConditions>;
  cut: boolean;
  /** True if a message has been lost since the last reset. Nothing more arrives until the next reset. */
  broken: boolean;
  /** Counts resets. A message sent before a reset never arrives. */
  epoch: number;
  /** True if a reset check is scheduled. */
  resetting: boolean;
  /**
   * The point at which the connection will be reset, as a fraction of the next message's transit time. Null
   * for no reset.
   */
  resetAt: number | null;
  lanes: Map<string, LaneState>;
}

/**
 * The network between the nodes of a simulation, with latency, bandwidth, one-way and two-way cuts, and loss.
 *
 * Like TCP, it never leaves a gap in a stream. A message sent across a cut is lost, and so is every later
 * message in that direction until the connection is reset. The reset happens after `detectionMs`. A cut that
 * heals before any message is lost has no effect.
 */
export class SimNetwork implements Medium {
  /** The time until a connection is reset after a loss or a cut, in milliseconds. */
  detectionMs: number;
  #conditions: LinkConditions;
  readonly #sim: Simulation;
  /** All directions, indexed by source and destination, and also as a list in order of first use. */
  readonly #directions = new Map<string, Map<string, Direction>>();
  readonly #directionList: Direction[] = [];
  readonly #listeners = new Set<(a: string, b: string) => void>();
  readonly #watchedNodes = new Set<string>();
  #partitions: ReadonlyMap<string, number> | null = null;

  constructor(sim: Simulation, options: SimNetworkOptions = {}) {
    const { detectionMs, ...conditions } = options;
    this.#sim = sim;
    this.detectionMs = detectionMs ?? 1000;
    this.#conditions = { ...DEFAULTS, ...conditions };
  }

  /** Changes the conditions of all directions, except where `setDirection` overrides them. */
  set(conditions: Partial<LinkConditions>): void {
    this.#conditions = { ...this.#conditions, ...conditions };
  }

  /**
   * Overrides the conditions of one direction. An empty object removes the override. If the bandwidth
   * increases, queued messages arrive sooner.
   */
  setDirection(from: string, to: string, conditions: Partial<LinkConditions>): void {
    const direction = this.#ensureDirection(from, to);
    direction.conditions = conditions;
    const { bytesPerMs } = this.conditionsOf(from, to);
    for (const lane of direction.lanes.values())
      if (lane.delayed.length > 0) this.#reschedule(lane, bytesPerMs);
  }

  /** Returns the current conditions of a direction, ignoring cuts. */
  conditionsOf(from: string, to: string): LinkConditions {
    return { ...this.#conditions, ...this.#findDirection(from, to)?.conditions };
  }

  carry(
    from: string,
    to: string,
    bytes: number,
    deliver: () => void,
    lane = '',
    arriving?: () => void,
  ): boolean {
    if (!(bytes >= 0)) invariant(false, `invalid message size: ${bytes} bytes`);
    this.#watchForCrash(from);
    this.#watchForCrash(to);
    const direction = this.#ensureDirection(from, to);
    const common = this.#conditions;
    const {
      delay = common.delay,
      bytesPerMs = common.bytesPerMs,
      loss = common.loss,
      ordered = common.ordered,
    } = direction.conditions;
    if (this.#isCutOff(direction, from, to) || direction.broken) {
      this.#recordLoss(from, to);
      return false;
    }
    if (loss > 0 && this.#sim.random.chance(loss)) {
      this.#recordLoss(from, to);
      return true;
    }
    let state = direction.lanes.get(lane);
    if (state === undefined) {
      state = { free: 0, arrived: 0, delayed: [] };
      direction.lanes.set(lane, state);
    }
    state.free = Math.max(state.free, this.#sim.now) + bytes / bytesPerMs;
    let arrival = state.free + this.#sim.random.between(...delay);
    if (ordered) arrival = Math.max(arrival, state.arrived);
    state.arrived = arrival;
    const { epoch, resetAt } = direction;
    if (resetAt !== null) {
      direction.resetAt = null;
      this.#sim.schedule((arrival - this.#sim.now) * resetAt, `net reset in a frame ${from}>${to}`, () => {
        if (direction.epoch === epoch) this.reset(from, to);
      });
    }
    const receiver = this.#sim.findNode(to)?.process;
    let hasArrived = false;
    const arrive = (): void => {
      hasArrived = true;
      if (direction.epoch !== epoch) return;
      if (direction.broken || this.#isCutOff(direction, from, to)) this.#recordLoss(from, to);
      else if (receiver === undefined) deliver();
      else receiver.run('delivery', deliver);
    };
    const event = this.#sim.schedule(arrival - this.#sim.now, direction.label + bytes, arrive);
    if (direction.conditions.bytesPerMs !== undefined) state.delayed.push({ bytes, arrival, event, arrive });
    const transitMs = bytes / bytesPerMs;
    if (arriving === undefined || transitMs <= PART_INTERVAL_MS || bytesPerMs === 0) return true;
    const arriveInPart = (): void => {
      if (hasArrived || direction.epoch !== epoch || direction.broken || this.#isCutOff(direction, from, to))
        return;
      if (receiver === undefined) arriving();
      else receiver.run('partial delivery', arriving);
      this.#sim.schedule(PART_INTERVAL_MS, `${direction.label}part`, arriveInPart);
    };
    this.#sim.schedule(
      Math.max(0, arrival - transitMs - this.#sim.now),
      `${direction.label}part`,
      arriveInPart,
    );
    return true;
  }

  /** Reschedules the messages in flight at the new bandwidth, if that makes them arrive sooner. */
  #reschedule(lane: LaneState, bytesPerMs: number): void {
    const { now } = this.#sim;
    let free = now;
    lane.delayed = lane.delayed
      .filter(({ arrival }) => arrival > now)
      .map((each) => {
        free += each.bytes / bytesPerMs;
        if (free >= each.arrival) return each;
        each.event.cancel();
        return {
          ...each,
          arrival: free,
          event: this.#sim.schedule(free - now, 'net, after a delay', each.arrive),
        };
      });
    lane.free = Math.min(lane.free, free);
    lane.arrived = lane.delayed.at(-1)?.arrival ?? lane.arrived;
  }

  onCut(listener: (a: string, b: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Returns true if messages from `from` cannot reach `to`. */
  isCut(from: string, to: string): boolean {
    return this.#isCutOff(this.#findDirection(from, to), from, to);
  }

  /** Cuts both directions between two nodes. */
  cut(a: string, b: string): void {
    this.cutOneWay(a, b);
    this.cutOneWay(b, a);
  }

  /** Cuts one direction. The other keeps working until the connection is reset. */
  cutOneWay(from: string, to: string): void {
    this.#ensureDirection(from, to).cut = true;
    this.#scheduleReset(from, to);
  }

  /**
   * Partitions the network, so that nodes reach only those in their own group. Unlisted nodes form one more
   * group. This replaces any earlier partition, and does not affect individual cuts.
   */
  partition(groups: readonly (readonly string[])[]): void {
    const member = new Map<string, number>();
    for (const [number, names] of groups.entries()) for (const name of names) member.set(name, number);
    this.#partitions = member;
    for (const { from, to } of [...this.#directionList])
      if (this.isCut(from, to)) this.#scheduleReset(from, to);
  }

  /** Removes all cuts and the partition. With two names, removes only the cuts between those nodes. */
  heal(a?: string, b?: string): void {
    if (a !== undefined && b !== undefined) {
      this.#ensureDirection(a, b).cut = false;
      this.#ensureDirection(b, a).cut = false;
      return;
    }
    this.#partitions = null;
    for (const direction of this.#directionList) direction.cut = false;
  }

  /** Resets the connection between two nodes now. */
  reset(a: string, b: string): void {
    for (const direction of [this.#ensureDirection(a, b), this.#ensureDirection(b, a)]) {
      direction.epoch += 1;
      direction.broken = false;
      direction.lanes.clear();
    }
    for (const listener of [...this.#listeners]) listener(a, b);
  }

  /**
   * Resets the connection while the next message in this direction is in flight. `at` is the fraction of that
   * message's transit time after which the reset happens, from 0 to below 1. The whole message is lost.
   */
  resetInFrame(from: string, to: string, at: number): void {
    invariant(at >= 0 && at < 1, `a reset at ${at} of a frame`);
    this.#ensureDirection(from, to).resetAt = at;
  }

  #isCutOff(direction: Direction | undefined, from: string, to: string): boolean {
    if (direction?.cut) return true;
    return this.#partitions !== null && this.#partitions.get(from) !== this.#partitions.get(to);
  }

  #recordLoss(from: string, to: string): void {
    this.#ensureDirection(from, to).broken = true;
    this.#scheduleReset(from, to);
  }

  /** Resets the connection after the detection delay, if the direction is still cut or has lost a message. */
  #scheduleReset(from: string, to: string): void {
    const direction = this.#ensureDirection(from, to);
    if (direction.resetting) return;
    direction.resetting = true;
    const { epoch } = direction;
    this.#sim.schedule(this.detectionMs, `net reset ${from}>${to}`, () => {
      direction.resetting = false;
      if (direction.epoch === epoch && (direction.broken || this.isCut(from, to))) this.reset(from, to);
    });
  }

  /** Breaks a node's connections when its process dies. Its peers notice after the detection delay. */
  #watchForCrash(name: string): void {
    if (this.#watchedNodes.has(name)) return;
    const node = this.#sim.findNode(name);
    if (node === undefined) return;
    this.#watchedNodes.add(name);
    node.onCrash(() => {
      for (const { from, to } of [...this.#directionList])
        if (from === name || to === name) this.#recordLoss(from, to);
    });
  }

  #findDirection(from: string, to: string): Direction | undefined {
    return this.#directions.get(from)?.get(to);
  }

  #ensureDirection(from: string, to: string): Direction {
    let direction = this.#findDirection(from, to);
    if (direction === undefined) {
      direction = {
        from,
        to,
        label: `net ${from}>${to} `,
        conditions: {},
        cut: false,
        broken: false,
        epoch: 0,
        resetting: false,
        resetAt: null,
        lanes: new Map(),
      };
      this.#directionList.push(direction);
      const others = this.#directions.get(from);
      if (others === undefined) this.#directions.set(from, new Map([[to, direction]]));
      else others.set(to, direction);
    }
    return direction;
  }
}
