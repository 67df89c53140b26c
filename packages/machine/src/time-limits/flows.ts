// This file orders the waiting calls of a service, so that slow calls cannot starve the others. As in fair
// queuing for networks, a *flow* is the calls of one handler from one source, such as a caller or a
// connection. Calls run in arrival order while their flow is quick. Flows whose last run was slow take turns,
// and those that have blocked the event loop for a long time also wait until the node has recovered (see
// `pauses.ts`).
import { HIDDEN_PREFIX } from '../declaration/handler-table.ts';
import type { ServiceCall } from '../formats/service-codecs.ts';

/**
 * A run of at least this many milliseconds is costly. Only such a run leaves a lasting record, which also
 * bounds their number.
 */
const COSTLY_MS = 1;

/** Tells apart the calls that have no caller: a client session, a connection or a handle. */
export type Source = string | object | undefined;

/**
 * A linked list of waiters. Every query passes one, and a `Set` would make a quick query about a quarter
 * slower.
 */
class Line<Item> {
  size = 0;
  #first: Waiter<Item> | null = null;
  #last: Waiter<Item> | null = null;

  add(waiter: Waiter<Item>): void {
    waiter.previous = this.#last;
    if (this.#last === null) this.#first = waiter;
    else this.#last.next = waiter;
    this.#last = waiter;
    this.size += 1;
  }

  delete(waiter: Waiter<Item>): void {
    const { previous, next } = waiter;
    if (previous === null) this.#first = next;
    else previous.next = next;
    if (next === null) this.#last = previous;
    else next.previous = previous;
    waiter.previous = null;
    waiter.next = null;
    this.size -= 1;
  }

  /** Only the current waiter may leave during the iteration. */
  *[Symbol.iterator](): Generator<Waiter<Item>> {
    for (let waiter = this.#first; waiter !== null;) {
      const { next } = waiter;
      yield waiter;
      waiter = next;
    }
  }
}

/** The record of one source's calls of one handler. */
class Flow<Item> {
  readonly waiters = new Line<Item>();
  /** True if the last run was costly. */
  isCostly = false;
  costlyAt = Number.NEGATIVE_INFINITY;
  longAt = Number.NEGATIVE_INFINITY;
  lane: Lane<Item>;

  constructor(lane: Lane<Item>) {
    this.lane = lane;
  }
}

/** A *lane* holds flows of one handler that have waiting calls, in the order of their turns. */
interface Lane<Item> {
  readonly flows: Set<Flow<Item>>;
  waitsForPause: boolean;
  /** The lane with the lowest number has been served least recently. */
  lastTurn: number;
}

class HandlerFlows<Item> {
  /** The flows that have recently caused a long block. */
  readonly long: Lane<Item> = { flows: new Set(), waitsForPause: true, lastTurn: 0 };
  /**
   * The other flows. They wait for a pause only if the last of them ran long, because the handler may have
   * become slow for everybody.
   */
  readonly short: Lane<Item> = { flows: new Set(), waitsForPause: false, lastTurn: 0 };
  readonly bySource = new Map<Source, Flow<Item>>();
  /**
   * True if the last run of a source without a costly record was costly. All such sources then take turns.
   * Otherwise each new connection would go first.
   */
  isCostlyForNewSources = false;

  /** Returns the flow of a source, and creates it if necessary. */
  flowOf(source: Source): Flow<Item> {
    const flow = this.bySource.get(source) ?? new Flow(this.short);
    this.bySource.set(source, flow);
    return flow;
  }
}

/** A call that waits in {@link Flows}. */
export class Waiter<Item> {
  readonly item: Item;
  readonly call: ServiceCall;
  readonly source: Source;
  previous: Waiter<Item> | null = null;
  next: Waiter<Item> | null = null;
  readonly #quick: Line<Item>;
  #flow: Flow<Item> | null = null;

  constructor(item: Item, call: ServiceCall, source: Source, quick: Line<Item>) {
    this.item = item;
    this.call = call;
    this.source = source;
    this.#quick = quick;
    quick.add(this);
  }

  /** Must be called only once. */
  leave(): void {
    const flow = this.#flow;
    (flow?.waiters ?? this.#quick).delete(this);
    if (flow?.waiters.size === 0) flow.lane.flows.delete(flow);
  }

  /** Moves the call to the end of a flow, or of the quick calls. */
  moveTo(flow: Flow<Item> | null): void {
    this.leave();
    this.#flow = flow;
    (flow?.waiters ?? this.#quick).add(this);
    flow?.lane.flows.add(flow);
  }
}

interface FlowsDeps {
  /** A record lasts this long after its last costly run, and for as long as its calls wait. */
  readonly recordMs: number;
  /** Returns how long the lanes that wait for a pause must still wait. */
  pauseMs(): number;
  isBarred(call: ServiceCall): boolean;
}

/**
 * A fair queue for the commands, or the queries, of a service. A *flow* is one source's calls of one handler.
 * Its calls are *quick*, and run in arrival order, unless its last run was costly. Costly calls take turns:
 * first among the lanes, then among the flows of a lane. So a handler with many callers gets no more turns
 * than another.
 *
 * A call is classified when it reaches the front, so listing the next calls takes no longer in a long queue.
 */
export class Flows<Item> {
  readonly #deps: FlowsDeps;
  readonly #handlers = new Map<string, HandlerFlows<Item>>();
  readonly #quick = new Line<Item>();
  #turnCount = 0;
  #sweptAt = Number.NEGATIVE_INFINITY;

  constructor(deps: FlowsDeps) {
    this.#deps = deps;
  }

  /** True if a call waits in a lane that a pause holds up. */
  get hasLongCalls(): boolean {
    return this.#busyLanes().some((lane) => lane.waitsForPause);
  }

  /** Queues a call until its waiter leaves. */
  add(item: Item, call: ServiceCall, source: Source): Waiter<Item> {
    return new Waiter(item, call, source, this.#quick);
  }

  /** Returns null for a quick call, and otherwise how long the call must wait for a pause. */
  waitMs(call: ServiceCall, source: Source): number | null {
    const handler = this.#handlers.get(call.name);
    if (handler === undefined) return null;
    const flow = handler.bySource.get(call.caller || source);
    const lane = flow?.lane ?? handler.short;
    const isCostly = flow?.isCostly || (lane === handler.short && handler.isCostlyForNewSources);
    const waitMs = this.#waitMsOf(lane);
    return (isCostly || waitMs > 0) && !this.#deps.isBarred(call) ? waitMs : null;
  }

  /** Returns the time until a queued call may run, or infinity if there is none. */
  nextMs(): number {
    return this.#quick.size > 0 ? 0 : Math.min(...this.#busyLanes().map((lane) => this.#waitMsOf(lane)));
  }

  /** Lists the quick calls, in arrival order. */
  *quick(): Generator<Item> {
    for (const waiter of this.#quick) {
      const { item, call, source } = waiter;
      if (this.waitMs(call, source) === null) yield item;
      else waiter.moveTo((this.#handlers.get(call.name) as HandlerFlows<Item>).flowOf(call.caller || source));
    }
  }

  /** Lists the costly calls that may run now, in the order of their turns. */
  *due(): Generator<Item> {
    const lanes = this.#busyLanes().filter((lane) => this.#waitMsOf(lane) === 0);
    for (const lane of lanes.sort((a, b) => a.lastTurn - b.lastTurn))
      for (const flow of lane.flows) for (const waiter of flow.waiters) yield waiter.item;
  }

  all(): Item[] {
    const costly = this.#busyLanes().flatMap(({ flows }) =>
      [...flows].flatMap(({ waiters }) => [...waiters]),
    );
    return [...costly, ...this.#quick].map(({ item }) => item);
  }

  /**
   * Records a run. Only a costly one ends a turn. Otherwise the quick calls of a busy handler would keep its
   * waiting calls at the back.
   * @param isLong true if the run is to blame for a long block.
   */
  record(call: ServiceCall, source: Source, ms: number, isLong: boolean, now: number): void {
    const { name, caller } = call;
    const isCostly = isLong || ms >= COSTLY_MS;
    // A call that runs no handler of the user never waits for a turn.
    if (isCostly && !this.#handlers.has(name) && name !== '' && !name.startsWith(HIDDEN_PREFIX))
      this.#handlers.set(name, new HandlerFlows());
    const handler = this.#handlers.get(name);
    if (handler === undefined) return;
    const { short, long, bySource } = handler;
    const flow = isCostly ? handler.flowOf(caller || source) : bySource.get(caller || source);
    if (flow?.lane !== long) {
      short.waitsForPause = isLong;
      if (!flow?.isCostly) handler.isCostlyForNewSources = isCostly;
    }
    if (flow === undefined) return;
    flow.isCostly = isCostly;
    if (isCostly) {
      flow.costlyAt = now;
      flow.lane.lastTurn = ++this.#turnCount;
    }
    if (isLong) flow.longAt = now;
    if (isLong && long.flows.size === 0) long.lastTurn = ++this.#turnCount;
    // A flow that mixes quick and long inputs stays in the long lane, so that it does not hold up the short
    // lane again and again.
    const lane = now - flow.longAt < this.#deps.recordMs ? long : short;
    if (isCostly || lane !== flow.lane) moveToEnd(flow, lane);
    // A backlog of quick calls would otherwise keep its turn until it is empty.
    if (!isCostly) this.reclassify(call, source);
  }

  /**
   * Classifies the waiting calls of a flow again, because some of them are now quick or barred, and need no
   * turn.
   */
  reclassify({ name, caller }: ServiceCall, source: Source): void {
    for (const waiter of this.#handlers.get(name)?.bySource.get(caller || source)?.waiters ?? [])
      waiter.moveTo(null);
  }

  /** Drops the expired records, at most ten times in a record's life. */
  sweep(now: number): void {
    const { recordMs } = this.#deps;
    if (now - this.#sweptAt < recordMs / 10) return;
    this.#sweptAt = now;
    const isExpired = ({ waiters, costlyAt }: Flow<Item>) => waiters.size === 0 && now - costlyAt > recordMs;
    for (const [name, { bySource }] of this.#handlers) {
      for (const [source, flow] of bySource) if (isExpired(flow)) bySource.delete(source);
      if (bySource.size === 0) this.#handlers.delete(name);
    }
  }

  #waitMsOf(lane: Lane<Item>): number {
    return lane.waitsForPause ? this.#deps.pauseMs() : 0;
  }

  #busyLanes(): Lane<Item>[] {
    const lanes: Lane<Item>[] = [];
    for (const { short, long } of this.#handlers.values()) {
      if (short.flows.size > 0) lanes.push(short);
      if (long.flows.size > 0) lanes.push(long);
    }
    return lanes;
  }
}

function moveToEnd<Item>(flow: Flow<Item>, lane: Lane<Item>): void {
  if (flow.waiters.size > 0) {
    flow.lane.flows.delete(flow);
    lane.flows.add(flow);
  }
  flow.lane = lane;
}
