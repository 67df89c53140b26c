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
  type ChildMessage,
  errorMessage,
  type Machine,
  requireSync,
  warnOfFailure,
} from './child.ts';
import { childContext, type Lifecycle, parseTag } from './child-context.ts';

type Context = SyncSessionContext<Machine, ChildMessage>;

/** A child session that is a candidate or has been chosen. */
interface Candidate {
  readonly child: number;
  readonly strategy: AnyStrategy;
  readonly session: SyncSession<Machine, unknown>;
  readonly cx: never;
  readonly life: Lifecycle;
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
 * Asks each child for its cost and runs the cheapest child (or, with `choose: 'first'`, the first child that
 * can run). If that child fails before it has requested an install, the session falls back to another.
 */
export class AutoSyncSession implements SyncSession<Machine, ChildMessage> {
  readonly #deps: AutoSessionDeps;
  readonly #startedAt: number;
  /** The candidates, or only the chosen child once there is one. */
  #candidates: Candidate[];
  #chosen: Candidate | null = null;
  readonly #failures: string[] = [];
  readonly #triedChildren = new Set<number>();

  constructor(deps: AutoSessionDeps, cx: Context) {
    this.#deps = deps;
    this.#startedAt = cx.clock.now();
    this.#candidates = deps.order.flatMap((child) => this.#openChild(child, cx) ?? []);
  }

  get chosenStrategy(): string | undefined {
    return this.#chosen?.session.chosenStrategy ?? this.#chosen?.strategy.name;
  }

  poll(cx: Context): SessionPoll {
    if (this.#chosen === null) this.#choose(cx);
    const candidate = this.#chosen;
    // Either estimates are still outstanding, or no child could start.
    if (candidate === null) return this.#candidates.length > 0 ? 'pending' : this.#allFailedResult();
    let failed: SmaltiError;
    try {
      const answer = requireSync(candidate.strategy, 'poll', candidate.session.poll(candidate.cx));
      if (answer === 'pending' || answer === 'again') return answer;
      if (typeof answer !== 'object' || answer === null || !('done' in answer || 'failed' in answer))
        throw wrongResult(
          `poll of ${candidate.strategy.name}`,
          answer,
          "'pending', 'again', { done } or { failed }",
        );
      if ('done' in answer) return answer;
      failed = answer.failed;
    } catch (error) {
      const text = `${candidate.strategy.name} threw: ${errorMessage(error)}`;
      failed = new SmaltiError('CANNOT_SYNC', text, { cause: error });
    }
    return this.#fallBack(candidate, failed, cx);
  }

  receive({ child, message }: ChildMessage, sender: PeerId, _: Context): void {
    for (const candidate of this.#candidates)
      if (candidate.child === child)
        requireSync(candidate.strategy, 'receive', candidate.session.receive(message, sender, candidate.cx));
  }

  unreadable(sender: PeerId, _: Context): void {
    for (const { strategy, session, cx } of this.#candidates)
      requireSync(strategy, 'unreadable', session.unreadable?.(sender, cx));
  }

  buffer(position: Cursor, count: number, bytes: number, _: Context): void {
    for (const { strategy, session, cx } of this.#candidates)
      requireSync(strategy, 'buffer', session.buffer?.(position, count, bytes, cx));
  }

  completed(tag: string, outcome: Settled, outer: Context): void {
    const { child, own } = parseTag(tag);
    const candidate = this.#candidates.find((each) => each.child === child);
    if (candidate === undefined) return;
    if (candidate.session.completed === undefined)
      warnOfFailure(candidate.strategy, own, outcome, outer.logger);
    else
      requireSync(candidate.strategy, 'completed', candidate.session.completed(own, outcome, candidate.cx));
  }

  close(closeContext: SyncCloseContext<ChildMessage>): void {
    for (const candidate of this.#candidates) closeChild(candidate, closeContext);
    this.#candidates = [];
  }

  /** Creates a child session. If that throws, records the child as failed and returns null. */
  #openChild(child: number, outer: Context): Candidate | null {
    const strategy = this.#deps.strategies[child] as AnyStrategy;
    const life: Lifecycle = { over: false, installing: false };
    const cx = childContext(outer, child, life);
    const { leaderCommit, entries, position } = this.#deps;
    const now = position.index >= outer.position.index ? position : outer.position;
    const ceiling = Math.max(leaderCommit, outer.ceiling) as Index;
    try {
      const session = requireSync(
        strategy,
        'createSession',
        strategy.createSession(cx, now, ceiling, entries),
      );
      if (typeof session?.poll !== 'function')
        throw wrongResult(`createSession of ${strategy.name}`, session, 'a session');
      return { child, strategy, session, cx, life, cost: null };
    } catch (error) {
      life.over = true;
      this.#triedChildren.add(child);
      this.#failures.push(`${strategy.name} cannot start: ${errorMessage(error)}`);
      return null;
    }
  }

  /** Chooses a child once all have estimated their cost, or after an election timeout. */
  #choose(cx: Context): void {
    for (const candidate of this.#candidates) candidate.cost = estimateCost(candidate, cx);
    const late = cx.clock.now() - this.#startedAt >= cx.timing.electionMs;
    const open = this.#candidates.filter(
      ({ session, cost }) => session.estimate !== undefined && cost === null,
    );
    if (open.length > 0 && !late) {
      cx.wakeAfter(cx.timing.heartbeatMs);
      return;
    }
    const weigh = this.#deps.choose === 'first' ? feasibilityRank : costRank;
    const ranked = [...this.#candidates].sort((a, b) => weigh(a) - weigh(b));
    const [best] = ranked;
    if (best === undefined) return;
    for (const candidate of this.#candidates) if (candidate !== best) closeChild(candidate, cx);
    this.#adopt(best, ranked.map(describeCost).join('; '), cx);
  }

  #adopt(candidate: Candidate, reason: string, cx: Context): void {
    this.#chosen = candidate;
    this.#candidates = [candidate];
    this.#triedChildren.add(candidate.child);
    cx.logger.info(`catching up with ${candidate.strategy.name} (${reason})`, {
      way: candidate.strategy.name,
    });
  }

  /** Falls back to the next untried child, or fails the session. */
  #fallBack(candidate: Candidate, failed: SmaltiError, cx: Context): SessionPoll {
    const { name } = candidate.strategy;
    this.#failures.push(`${name}: ${errorMessage(failed)}`);
    closeChild(candidate, cx);
    this.#candidates = [];
    const left = candidate.life.installing
      ? []
      : this.#deps.order.filter((child) => !this.#triedChildren.has(child));
    for (const child of left) {
      const next = this.#openChild(child, cx);
      if (next === null) continue;
      this.#adopt(next, `${name} failed: ${errorMessage(failed)}`, cx);
      return 'again';
    }
    return this.#allFailedResult(failed);
  }

  #allFailedResult(cause?: SmaltiError): SessionPoll {
    return { failed: new SmaltiError('CANNOT_SYNC', this.#failures.join('; '), { cause }) };
  }
}

/** A child whose `estimate` fails counts as one that cannot run, so that the others still can. */
function estimateCost(candidate: Candidate, cx: Context): SyncCost | null {
  const { strategy, session } = candidate;
  try {
    const cost = requireSync(strategy, 'estimate', session.estimate?.(candidate.cx)) ?? null;
    if (cost === null || typeof cost.impossible === 'string') return cost;
    if (cost.impossible === null && typeof cost.bytes === 'number' && cost.bytes >= 0) return cost;
    const expected = 'null, or { bytes, impossible } with a number and a string or null';
    throw wrongResult(`estimate of ${strategy.name}`, cost, expected);
  } catch (error) {
    const impossible = `its estimate failed: ${errorMessage(error)}`;
    if (candidate.cost?.impossible !== impossible) cx.logger.warn(`${strategy.name}: ${impossible}`);
    return { bytes: 0, impossible };
  }
}

function closeChild(
  { life, strategy, session, child }: Candidate,
  closeContext: SyncCloseContext<ChildMessage>,
): void {
  if (life.over) return;
  life.over = true;
  let isValid = true;
  const sendTo = (peer: PeerId, message: unknown): boolean => {
    if (!isValid) throw new SmaltiError('CONTEXT_REVOKED', 'this strategy has already finished');
    return closeContext.sendTo(peer, { child, message });
  };
  try {
    requireSync(strategy, 'close', session.close?.({ sendTo }));
  } finally {
    isValid = false;
  }
}

/** The sort key for `cheapest`: known costs first, then unknown costs, then strategies that cannot run. */
function costRank({ cost }: Candidate): number {
  if (cost === null) return Number.MAX_SAFE_INTEGER;
  return cost.impossible === null ? cost.bytes : Number.POSITIVE_INFINITY;
}

/** The sort key for `first`: strategies that cannot run go last, and the others keep their order. */
function feasibilityRank({ cost }: Candidate): number {
  return cost === null || cost.impossible === null ? 0 : 1;
}

function describeCost({ strategy, cost }: Candidate): string {
  if (cost === null) return `${strategy.name} gives no cost estimate`;
  return `${strategy.name}: ${cost.impossible ?? `about ${cost.bytes} bytes`}`;
}
