import { invariant } from '@smalti/core';
import { SimNetwork, type SimNetworkOptions } from '../network/sim-network.ts';
import { SimNode, type SimNodeOptions } from '../nodes/sim-node.ts';
import { SimRandom } from '../random/sim-random.ts';
import { AwaitedPromises } from './awaited.ts';
import { Digest } from './digest.ts';
import { EventQueue, type QueuedEvent } from './event-queue.ts';

const ignore = (): void => {};

/** The options of a {@link Simulation}. */
export interface SimulationOptions {
  /** The same program with the same seed produces the same run. The default is 1. */
  readonly seed?: number | string;
  /**
   * The time that a wall clock without error shows at the start, in milliseconds since 1970. The default is
   * 2030-01-01.
   */
  readonly wallStart?: number;
  /**
   * The number of microtask turns that `run`, `runUntil` and `settle` allow between two events. A longer
   * promise chain continues after the next event, at the same point in every run. The default is 32.
   */
  readonly microtaskTurns?: number;
  /** Sets the initial conditions of the simulated network. */
  readonly network?: SimNetworkOptions;
}

/** A scheduled event. */
export interface Scheduled {
  /** Cancels the event. Does nothing if it has already run or been cancelled. */
  cancel(): void;
}

const WALL_START = Date.UTC(2030, 0, 1);
/** Awaiting this promise takes one microtask turn, like `await undefined`, but creates one promise fewer. */
const RESOLVED = Promise.resolve();

/**
 * A deterministic simulation: an event queue in virtual time, a network and nodes. Nothing waits for real
 * time; `run` jumps from one event to the next. Two runs of the same program with the same seed have the same
 * events and equal {@link digest}s.
 *
 * Drive callback-only code with `step`, `runSync`, `runUntilSync` and `call`. Code that uses promises needs
 * microtasks between events, so `await` one of `run`, `runUntil` and `complete`. Do not await anything else
 * that takes real time, or the run is no longer deterministic.
 *
 * @example
 * ```ts
 * import { Simulation } from '@smalti/simulator';
 *
 * const sim = new Simulation({ seed: 7 });
 * const node = sim.node('n1');
 * const file = sim.call((done) => node.disk.open('log', 'create', done));
 * ```
 */
export class Simulation {
  /** The seed from which all randomness of the run derives. The same seed repeats the run. */
  readonly seed: number | string;
  /** Randomness for the test itself, and for anything that does not belong to a node. */
  readonly random: SimRandom;
  /** The simulated network between the nodes. */
  readonly network: SimNetwork;
  /** The time that a wall clock without error shows at virtual time 0, in milliseconds since 1970. */
  readonly wallStart: number;

  readonly #queue = new EventQueue();
  readonly #digest = new Digest();
  readonly #nodes = new Map<string, SimNode>();
  readonly #microtaskTurns: number;
  readonly #endOfTurnQueue: (() => void)[] = [];
  readonly #awaitedPromises = new AwaitedPromises(this);
  #now = 0;
  #sequence = 0;
  #eventCount = 0;
  #isRunning = false;

  constructor(options: SimulationOptions = {}) {
    this.seed = options.seed ?? 1;
    this.wallStart = options.wallStart ?? WALL_START;
    this.#microtaskTurns = options.microtaskTurns ?? 32;
    this.random = new SimRandom(this.seed);
    this.network = new SimNetwork(this, options.network);
  }

  /** The virtual time since the start, in milliseconds. */
  get now(): number {
    return this.#now;
  }

  /** The number of events that have run. */
  get events(): number {
    return this.#eventCount;
  }

  /** A hash of the time and label of every event so far. */
  get digest(): string {
    return this.#digest.toString();
  }

  /** All nodes, in the order of their creation. */
  get nodes(): readonly SimNode[] {
    return [...this.#nodes.values()];
  }

  /** Returns the node called `name`. The first call creates it, with a running process and an empty disk. */
  node(name: string, options: SimNodeOptions = {}): SimNode {
    const known = this.#nodes.get(name);
    if (known !== undefined) return known;
    const node = new SimNode(this, name, options);
    this.#nodes.set(name, node);
    return node;
  }

  /** Returns the node called `name`, if it exists. */
  findNode(name: string): SimNode | undefined {
    return this.#nodes.get(name);
  }

  /** Schedules an event after `delayMs`. With 0, it runs as a later event at the current time. */
  schedule(delayMs: number, label: string, run: () => void): Scheduled {
    // Build the message only on failure, because formatting numbers is slow.
    if (!Number.isFinite(delayMs)) invariant(false, `the delay of ${label} is ${delayMs}`);
    const at = this.#now + Math.max(0, delayMs);
    const event: QueuedEvent = { at, sequence: this.#sequence++, label, run, cancelled: false };
    this.#queue.push(event);
    return {
      cancel: () => {
        event.cancelled = true;
        // The event stays in the queue until its time, and its callback may hold large buffers.
        event.run = ignore;
      },
    };
  }

  /**
   * Runs `work` at the end of the current event, in call order. If called outside an event, for example by a
   * test or a promise continuation, it runs in a new event at the current time.
   */
  endOfTurn(work: () => void): void {
    if (!this.#isRunning && this.#endOfTurnQueue.length === 0) this.schedule(0, 'turn', () => {});
    this.#endOfTurnQueue.push(work);
  }

  /** Adds text to the run's digest. A test uses it to include its own data in the comparison of runs. */
  note(text: string): void {
    this.#digest.add(text);
  }

  /** Runs the next event and its end-of-turn work, but no microtasks. Returns false if there is no event. */
  step(): boolean {
    const event = this.#queue.pop();
    if (event === undefined) return false;
    invariant(!this.#isRunning, 'a simulation cannot be driven from within one of its events');
    this.#now = event.at;
    this.#eventCount += 1;
    this.#digest.add(String(event.at), ' ', event.label);
    this.#isRunning = true;
    try {
      event.run();
      for (let work = this.#endOfTurnQueue.shift(); work !== undefined; work = this.#endOfTurnQueue.shift())
        work();
    } finally {
      this.#isRunning = false;
    }
    return true;
  }

  /** Lets pending microtasks run, without advancing virtual time. */
  async settle(): Promise<void> {
    for (let i = 0; i < this.#microtaskTurns; i++) await RESOLVED;
  }

  /**
   * Runs all events up to and including the virtual time `untilMs`, with microtasks between them, and
   * advances the time to `untilMs`.
   */
  async run(untilMs: number): Promise<void> {
    await this.settle();
    while (this.nextAt <= untilMs) {
      this.step();
      await this.settle();
    }
    this.#now = Math.max(this.#now, untilMs);
  }

  /** Runs for another `durationMs` milliseconds of virtual time. */
  async runFor(durationMs: number): Promise<void> {
    await this.run(this.#now + durationMs);
  }

  /**
   * Runs until `predicate` holds, checking it after each event. Returns true once it holds, and false if it
   * does not hold within `limitMs` of virtual time, or if the events run out first.
   */
  async runUntil(predicate: () => boolean, limitMs: number): Promise<boolean> {
    const end = this.#now + limitMs;
    await this.settle();
    while (!predicate()) {
      if (this.nextAt > end) return false;
      this.step();
      await this.settle();
    }
    return true;
  }

  /**
   * Runs until `work` settles, and returns its result. Calls of this method may overlap, and then share one
   * run of the events.
   *
   * @throws Error if `work` does not settle within `limitMs` of virtual time (one minute by default), or no
   * events are left. A rejection of `work` is passed on.
   */
  complete<T>(work: Promise<T>, limitMs = 60_000): Promise<T> {
    return this.#awaitedPromises.complete(work, limitMs);
  }

  /** A faster, synchronous `run` for code without promises. */
  runSync(untilMs: number): void {
    while (this.nextAt <= untilMs) this.step();
    this.#now = Math.max(this.#now, untilMs);
  }

  /** A synchronous `runUntil` for code without promises. */
  runUntilSync(predicate: () => boolean, limitMs: number): boolean {
    const end = this.#now + limitMs;
    while (!predicate()) {
      if (this.nextAt > end) return false;
      this.step();
    }
    return true;
  }

  /**
   * Starts a callback-style operation, and runs until it calls back.
   *
   * @returns the value passed to the callback.
   * @throws the error passed to the callback, or an Error if there is no callback within `limitMs` (one
   * minute by default).
   */
  call<T>(submit: (done: (error: Error | null, value: T) => void) => void, limitMs = 60_000): T {
    const answers: { error: Error | null; value: T }[] = [];
    submit((error, value) => {
      invariant(answers.length === 0, 'a callback was called twice');
      answers.push({ error, value });
    });
    invariant(answers.length === 0, 'a callback was called synchronously');
    this.runUntilSync(() => answers.length > 0, limitMs);
    const [answer] = answers;
    if (answer === undefined) {
      throw new Error(`a callback was not called within ${limitMs} virtual milliseconds (${this.idle})`);
    }
    if (answer.error !== null) throw answer.error;
    return answer.value;
  }

  /** The time of the next event, or Infinity if there is none. */
  get nextAt(): number {
    return this.#queue.peek()?.at ?? Number.POSITIVE_INFINITY;
  }

  /** Describes the next event, for error messages. */
  get idle(): string {
    const next = this.#queue.peek();
    return next === undefined ? 'no event is scheduled' : `next is ${next.label} at ${next.at}`;
  }
}
