import type { KvMachine } from '@smalti/keyspace';
import type { RemoteWaiters } from '@smalti/node/internal';
import { clearTimeout, queueMicrotask, setTimeout, type Timeout } from '@smalti/platform-node/internal';

/**
 * A client is announced to the other nodes once it has been blocked this long. The workers of a busy queue
 * therefore cause no messages.
 */
export const ANNOUNCE_AFTER_MS = 100;
/**
 * Items are left to another node's waiters for at most this long, because that node may be frozen or cut off
 * from the leader.
 */
export const MAX_YIELD_MS = 250;
/** Only this many clients at the head of a queue take at once, which bounds the work of one decision. */
const MAX_PARALLEL_TAKERS = 512;

/** The items that a command wants from one key. */
export interface Want {
  readonly db: number;
  readonly key: string;
  readonly type: 'list' | 'zset' | 'stream';
  /** The consumer group of a stream, and otherwise empty. */
  readonly group: string;
  readonly count: number;
}

/** The parts of a node that the wait queues read. */
export interface WaitQueuesDeps {
  readonly machine: Pick<KvMachine, 'query' | 'undelivered' | 'changesAt'>;
  readonly group: { readonly time: number | null } | null;
}

/** A client's position in the queues of all its keys. Only {@link WaitQueues} changes the fields. */
export interface Position {
  /** The order of arrival on this node. */
  readonly number: number;
  /**
   * The queues, in the order of the command's keys, each with the number of items that the client wants from
   * it.
   */
  readonly counts: ReadonlyMap<Queue, number>;
  readonly wake: () => void;
  /** True while the client waits to be called. */
  isIdle: boolean;
  /**
   * The queue from which the command in flight is expected to take. The client then wants nothing from its
   * other queues.
   */
  source: Queue | null;
  /** The group time at which the client blocked; null until it is announced to the other nodes. */
  since: number | null;
  timer: Timeout | undefined;
}

/** The clients that want items of one type, or for one consumer group, from one key. */
interface Queue extends Omit<Want, 'count'> {
  readonly name: string;
  /** In order of arrival. */
  readonly positions: Set<Position>;
  /** The positions that are called after every change, and not only when there are items for them. */
  readonly impatient: Set<Position>;
  /** The announced positions, oldest first, and the items that they want together. */
  readonly announced: Set<Position>;
  announcedDemand: number;
  unfollow: (() => void) | null;
}

/**
 * Orders the clients of one node that take from the same key. A client may take if the key has more items
 * than the clients ahead of it want, so that many clients can drain a backlog in parallel. The queues are not
 * replicated: the announced waiters of other nodes count as ahead if they have waited longer. Their commands
 * can reach the log later, so a client must then leave all that they want.
 */
export class WaitQueues {
  readonly #deps: WaitQueuesDeps;
  readonly #remoteWaiters: RemoteWaiters;
  readonly #queues = new Map<string, Queue>();
  /** The queues in which a client may now get its turn. */
  readonly #changedQueues = new Set<Queue>();
  /** The queues whose items are left to other nodes, each with the timer that ends this. */
  readonly #yieldTimers = new Map<Queue, Timeout>();
  #arrivalCount = 0;
  #isServeDue = false;

  constructor(deps: WaitQueuesDeps, remote: RemoteWaiters) {
    this.#deps = deps;
    this.#remoteWaiters = remote;
    remote.onChange = () => {
      for (const queue of this.#yieldTimers.keys()) this.#markChanged(queue);
    };
  }

  /** False if no client waits for any key, as far as this node knows. */
  get mayHaveWaiters(): boolean {
    return this.#queues.size > 0 || this.#remoteWaiters.mayExist;
  }

  /** Returns true if a new command could take an item that an earlier client wants. */
  isContended(wants: readonly Want[]): boolean {
    if (!this.mayHaveWaiters) return false;
    // The earlier clients send their commands first.
    this.#serve();
    return wants.some((want) => {
      const name = nameOf(want);
      // Only a client in a queue is counted, and a pipeline of uncounted pops could take what is left for
      // another node.
      if (this.#remoteWaiters.demandBefore(name, null) > 0) return true;
      const demand = this.#localDemand(this.#queues.get(name), null);
      return demand > 0 && demand >= (this.#itemCountAt(want) ?? 0);
    });
  }

  /**
   * Puts a client at the end of its keys' queues. `wake` is called after {@link wait}, whenever the client
   * should examine its keys.
   */
  join(wants: readonly Want[], wake: () => void): Position {
    const counts = new Map<Queue, number>();
    for (const want of wants) {
      const queue = this.#getOrCreateQueue(want);
      counts.set(queue, want.count + (counts.get(queue) ?? 0));
    }
    const number = ++this.#arrivalCount;
    const position = {
      number,
      counts,
      wake,
      isIdle: false,
      source: null,
      since: null,
      timer: undefined,
    };
    for (const queue of counts.keys()) queue.positions.add(position);
    return position;
  }

  /**
   * Waits for items.
   * @param isImpatient if true, the client is woken soon, and after every change of its keys, even if there
   * are no items for it.
   */
  wait(position: Position, isImpatient: boolean): void {
    position.isIdle = true;
    position.source = null;
    for (const queue of position.counts.keys()) {
      queue.unfollow ??= this.#deps.machine
        .changesAt(queue.db)
        .follow(queue.key, () => this.#markChanged(queue));
      if (isImpatient) queue.impatient.add(position);
      else queue.impatient.delete(position);
      this.#markChanged(queue);
    }
    if (isImpatient || position.timer !== undefined) return;
    const since = this.#deps.group?.time ?? 0;
    position.timer = setTimeout(() => this.#announce(position, since), ANNOUNCE_AFTER_MS);
  }

  /** Records that the client has sent its command. */
  take(position: Position): void {
    position.isIdle = false;
    if (position.counts.size === 1) return;
    const queues = [...position.counts.keys()];
    // A stream read takes from all its keys.
    position.source =
      queues.find((queue) => queue.type !== 'stream' && this.#hasTurn(queue, position)) ?? null;
    if (position.source !== null) for (const queue of queues) this.#markChanged(queue);
  }

  leave(position: Position): void {
    position.isIdle = false;
    clearTimeout(position.timer);
    for (const [queue, count] of position.counts) {
      if (!queue.positions.delete(position)) return;
      queue.impatient.delete(position);
      if (queue.announced.delete(position)) this.#updateAnnouncement(queue, -count);
      if (queue.positions.size > 0) this.#markChanged(queue);
      else this.#removeQueue(queue);
    }
  }

  /**
   * Sorts a client's keys by their state on this node. A key in `free` has an item for the client, a key in
   * `reserved` has items only for earlier clients, and a key in `invalid` holds another type. A stream
   * without the consumer group is `free`, so that its readers get the error.
   */
  examine(position: Position): Record<'free' | 'reserved' | 'invalid', Set<string>> {
    const keys = { free: new Set<string>(), reserved: new Set<string>(), invalid: new Set<string>() };
    for (const queue of position.counts.keys()) {
      const items = this.#itemCountAt(queue);
      if (items === null) keys.invalid.add(queue.key);
      else if (items > 0) keys[this.#hasTurn(queue, position, items) ? 'free' : 'reserved'].add(queue.key);
    }
    return keys;
  }

  #getOrCreateQueue(want: Want): Queue {
    const name = nameOf(want);
    const { db, key, type, group } = want;
    const queue = this.#queues.get(name) ?? {
      name,
      db,
      key,
      type,
      group,
      positions: new Set(),
      impatient: new Set(),
      announced: new Set(),
      announcedDemand: 0,
      unfollow: null,
    };
    this.#queues.set(name, queue);
    return queue;
  }

  #removeQueue(queue: Queue): void {
    queue.unfollow?.();
    this.#setYielding(queue, false);
    this.#changedQueues.delete(queue);
    this.#queues.delete(queue.name);
  }

  /** Returns the number of items at a key, or null if it holds another type. */
  #itemCountAt({ db, key, type, group }: Omit<Want, 'count'>): number | null {
    const { machine } = this.#deps;
    if (type === 'stream') return machine.undelivered(key, group, db) ?? Number.MAX_SAFE_INTEGER;
    const size = machine.query({ op: 'size', db, key, type });
    return size.kind === 'integer' ? Number(size.value) : null;
  }

  #hasTurn(queue: Queue, position: Position, items = this.#itemCountAt(queue) ?? 0): boolean {
    return items > 0 && this.#hasEnoughItems(items - this.#localDemand(queue, position), queue, position);
  }

  /** Returns true if a client may take from the items that this node's earlier clients leave. */
  #hasEnoughItems(items: number, queue: Queue, position: Position): boolean {
    const remote = this.#remoteWaiters.demandBefore(queue.name, position.since);
    return items >= (remote === 0 ? 1 : remote + (position.counts.get(queue) ?? 0));
  }

  /**
   * Returns the number of items that this node's clients ahead of `position` want; all clients if it is null.
   */
  #localDemand(queue: Queue | undefined, position: Position | null): number {
    let [demand, takers] = [0, 0];
    if (queue === undefined) return 0;
    for (const each of queue.positions) {
      if (each === position) break;
      if (++takers >= MAX_PARALLEL_TAKERS) return Number.POSITIVE_INFINITY;
      demand += demandOf(each, queue);
    }
    return demand;
  }

  #markChanged(queue: Queue): void {
    // No client has ever been idle in a queue that is not followed.
    if (queue.unfollow === null) return;
    this.#changedQueues.add(queue);
    if (this.#isServeDue) return;
    this.#isServeDue = true;
    queueMicrotask(() => {
      this.#serve();
      this.#isServeDue = false;
    });
  }

  /** Calls the clients whose turn may have come, in order of arrival across all keys. */
  #serve(): void {
    while (this.#changedQueues.size > 0) {
      const due = new Set([...this.#changedQueues].flatMap((queue) => this.#dueWaitersIn(queue)));
      this.#changedQueues.clear();
      for (const position of [...due].sort((a, b) => a.number - b.number))
        if (position.isIdle) position.wake();
    }
  }

  #dueWaitersIn(queue: Queue): Position[] {
    const due = [...queue.impatient];
    let [items, takers, isYielding] = [this.#itemCountAt(queue) ?? 0, 0, false];
    for (const position of queue.positions) {
      if (items <= 0 || ++takers > MAX_PARALLEL_TAKERS) break;
      if (position.isIdle && this.#hasEnoughItems(items, queue, position)) due.push(position);
      else isYielding ||= position.isIdle;
      items -= demandOf(position, queue);
    }
    this.#setYielding(queue, isYielding);
    return due;
  }

  #setYielding(queue: Queue, isYielding: boolean): void {
    if (isYielding === this.#yieldTimers.has(queue)) return;
    clearTimeout(this.#yieldTimers.get(queue));
    this.#yieldTimers.delete(queue);
    if (!isYielding) return;
    const end = (): void => {
      this.#yieldTimers.delete(queue);
      this.#remoteWaiters.ignore(queue.name);
      this.#markChanged(queue);
    };
    this.#yieldTimers.set(queue, setTimeout(end, MAX_YIELD_MS));
  }

  #announce(position: Position, since: number): void {
    position.since = since;
    for (const [queue, count] of position.counts) {
      queue.announced.add(position);
      this.#updateAnnouncement(queue, count);
    }
  }

  #updateAnnouncement(queue: Queue, change: number): void {
    const [first] = queue.announced;
    queue.announcedDemand += change;
    this.#remoteWaiters.announce(queue.name, first?.since ?? 0, queue.announcedDemand);
  }
}

function nameOf({ db, type, group, key }: Want): string {
  return `${db} ${type} ${group.length} ${group}${key}`;
}

function demandOf({ counts, source }: Position, queue: Queue): number {
  return source === null || source === queue ? (counts.get(queue) ?? 0) : 0;
}
