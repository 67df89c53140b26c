import {
  type Cursor,
  type Entry,
  type Index,
  type PeerId,
  type SessionPoll,
  type Settled,
  SmaltiError,
  type SyncCloseContext,
  type SyncCost,
  type SyncSession,
  type SyncSessionContext,
} from '@smalti/core';
import { wrongResult } from '@smalti/core/internal';
import {
  type AnyStrategy,
  atOnce,
  type ChildMessage,
  type Machine,
  reasonOf,
  warnOfFailure,
} from './child.ts';
import { childContext, type Life, tagOf } from './child-context.ts';

type Context = SyncSessionContext<Machine, ChildMessage>;

/** A child session that is a candidate or has been chosen. */
interface Way {
  readonly child: number;
  readonly strategy: AnyStrategy;
  readonly session: SyncSession<Machine, unknown>;
  readonly cx: never;
  readonly life: Life;
  cost: SyncCost | null;
}

/** The order of preference, and the arguments for creating child sessions. */
export interface AutoSessionDeps {
  /** The children, indexed as in messages. */
  readonly strategies: readonly AnyStrategy[];
  /** Indices into `strategies`, most preferred first. */
  readonly order: readonly number[];
  readonly choose: 'cheapest' | 'first';
  readonly position: Cursor;
  readonly leaderCommit: Index;
  readonly entries: readonly Entry[];
}

/**
 * Asks each child for its cost and runs the cheapest child (or, with `choose: 'first'`, the first child that can run). If that child
 * fails before it has requested an install, the session falls back to another.
 */
export class AutoSyncSession implements SyncSession<Machine, ChildMessage> {
  readonly #deps: AutoSessionDeps;
  readonly #began: number;
  /** The candidates, or only the chosen child once there is one. */
  #ways: Way[];
  #chosen: Way | null = null;
  readonly #failures: string[] = [];
  readonly #tried = new Set<number>();

  constructor(deps: AutoSessionDeps, cx: Context) {
    this.#deps = deps;
    this.#began = cx.clock.now();
    this.#ways = deps.order.flatMap((child) => this.#open(child, cx) ?? []);
  }

  poll(cx: Context): SessionPoll {
    if (this.#chosen === null) this.#choose(cx);
    const way = this.#chosen;
    // Either estimates are still outstanding, or no child could start.
    if (way === null) return this.#ways.length > 0 ? 'pending' : this.#exhausted();
    let failed: SmaltiError;
    try {
      const answer = atOnce(way.strategy, 'poll', way.session.poll(way.cx));
      if (answer === 'pending' || answer === 'again') return answer;
      if (typeof answer !== 'object' || answer === null || !('done' in answer || 'failed' in answer))
        throw wrongResult(
          `poll of ${way.strategy.name}`,
          answer,
          "'pending', 'again', { done } or { failed }",
        );
      if ('done' in answer) return answer;
      failed = answer.failed;
    } catch (error) {
      const text = `${way.strategy.name} threw: ${reasonOf(error)}`;
      failed = new SmaltiError('CANNOT_SYNC', text, { cause: error });
    }
    return this.#failed(way, failed, cx);
  }

  receive({ child, message }: ChildMessage, sender: PeerId, _: Context): void {
    for (const way of this.#ways)
      if (way.child === child) atOnce(way.strategy, 'receive', way.session.receive(message, sender, way.cx));
  }

  unreadable(sender: PeerId, _: Context): void {
    for (const { strategy, session, cx } of this.#ways)
      atOnce(strategy, 'unreadable', session.unreadable?.(sender, cx));
  }

  buffer(position: Cursor, count: number, bytes: number, _: Context): void {
    for (const { strategy, session, cx } of this.#ways)
      atOnce(strategy, 'buffer', session.buffer?.(position, count, bytes, cx));
  }

  completed(tag: string, outcome: Settled, outer: Context): void {
    const { child, own } = tagOf(tag);
    const way = this.#ways.find((each) => each.child === child);
    if (way === undefined) return;
    if (way.session.completed === undefined) warnOfFailure(way.strategy, own, outcome, outer.logger);
    else atOnce(way.strategy, 'completed', way.session.completed(own, outcome, way.cx));
  }

  close(closeContext: SyncCloseContext<ChildMessage>): void {
    for (const way of this.#ways) close(way, closeContext);
    this.#ways = [];
  }

  /** Creates a child session. If that throws, records the child as failed and returns null. */
  #open(child: number, outer: Context): Way | null {
    const strategy = this.#deps.strategies[child] as AnyStrategy;
    const life: Life = { over: false, installing: false };
    const cx = childContext(outer, child, life);
    const { leaderCommit, entries, position } = this.#deps;
    const now = position.index >= outer.position.index ? position : outer.position;
    const most = Math.max(leaderCommit, outer.ceiling) as Index;
    try {
      const session = atOnce(strategy, 'createSession', strategy.createSession(cx, now, most, entries));
      if (typeof session?.poll !== 'function')
        throw wrongResult(`createSession of ${strategy.name}`, session, 'a session');
      return { child, strategy, session, cx, life, cost: null };
    } catch (error) {
      life.over = true;
      this.#tried.add(child);
      this.#failures.push(`${strategy.name} cannot start: ${reasonOf(error)}`);
      return null;
    }
  }

  /** Chooses a child once all have estimated their cost, or after an election timeout. */
  #choose(cx: Context): void {
    for (const way of this.#ways) way.cost = costOf(way, cx);
    const late = cx.clock.now() - this.#began >= cx.timing.electionMs;
    const open = this.#ways.filter(({ session, cost }) => session.estimate !== undefined && cost === null);
    if (open.length > 0 && !late) {
      cx.wakeAfter(cx.timing.heartbeatMs);
      return;
    }
    const weigh = this.#deps.choose === 'first' ? obstacleOf : weightOf;
    const ranked = [...this.#ways].sort((a, b) => weigh(a) - weigh(b));
    const [best] = ranked;
    if (best === undefined) return;
    for (const way of this.#ways) if (way !== best) close(way, cx);
    this.#follow(best, ranked.map(describe).join('; '), cx);
  }

  #follow(way: Way, reason: string, cx: Context): void {
    this.#chosen = way;
    this.#ways = [way];
    this.#tried.add(way.child);
    cx.logger.info(`catching up with ${way.strategy.name} (${reason})`, { way: way.strategy.name });
  }

  /** Falls back to the next untried child, or fails the session. */
  #failed(way: Way, failed: SmaltiError, cx: Context): SessionPoll {
    const { name } = way.strategy;
    this.#failures.push(`${name}: ${reasonOf(failed)}`);
    close(way, cx);
    this.#ways = [];
    const left = way.life.installing ? [] : this.#deps.order.filter((child) => !this.#tried.has(child));
    for (const child of left) {
      const next = this.#open(child, cx);
      if (next === null) continue;
      this.#follow(next, `${name} failed: ${reasonOf(failed)}`, cx);
      return 'again';
    }
    return this.#exhausted(failed);
  }

  #exhausted(cause?: SmaltiError): SessionPoll {
    return { failed: new SmaltiError('CANNOT_SYNC', this.#failures.join('; '), { cause }) };
  }
}

/** A child whose `estimate` fails counts as one that cannot run, so that the others still can. */
function costOf(way: Way, cx: Context): SyncCost | null {
  const { strategy, session } = way;
  try {
    const cost = atOnce(strategy, 'estimate', session.estimate?.(way.cx)) ?? null;
    if (cost === null || typeof cost.impossible === 'string') return cost;
    if (cost.impossible === null && typeof cost.bytes === 'number' && cost.bytes >= 0) return cost;
    const expected = 'null, or { bytes, impossible } with a number and a string or null';
    throw wrongResult(`estimate of ${strategy.name}`, cost, expected);
  } catch (error) {
    const impossible = `its estimate failed: ${reasonOf(error)}`;
    if (way.cost?.impossible !== impossible) cx.logger.warn(`${strategy.name}: ${impossible}`);
    return { bytes: 0, impossible };
  }
}

function close({ life, strategy, session, child }: Way, closeContext: SyncCloseContext<ChildMessage>): void {
  if (life.over) return;
  life.over = true;
  let isValid = true;
  const sendTo = (peer: PeerId, message: unknown): boolean => {
    if (!isValid) throw new SmaltiError('CONTEXT_REVOKED', 'this strategy has already finished');
    return closeContext.sendTo(peer, { child, message });
  };
  try {
    atOnce(strategy, 'close', session.close?.({ sendTo }));
  } finally {
    isValid = false;
  }
}

/** The sort key for `cheapest`: known costs first, then unknown costs, then strategies that cannot run. */
function weightOf({ cost }: Way): number {
  if (cost === null) return Number.MAX_SAFE_INTEGER;
  return cost.impossible === null ? cost.bytes : Number.POSITIVE_INFINITY;
}

/** The sort key for `first`: strategies that cannot run go last, and the others keep their order. */
function obstacleOf({ cost }: Way): number {
  return cost === null || cost.impossible === null ? 0 : 1;
}

function describe({ strategy, cost }: Way): string {
  if (cost === null) return `${strategy.name} gives no cost estimate`;
  return `${strategy.name}: ${cost.impossible ?? `about ${cost.bytes} bytes`}`;
}
