import type {
  AnyStateMachine,
  Codec,
  Cursor,
  Index,
  PeerId,
  ProviderPoll,
  SessionPoll,
  SnapshotLease,
  StateSync,
  SyncCloseContext,
  SyncContext,
  SyncProvider,
  SyncProviderContext,
  SyncSession,
  SyncSessionContext,
} from '@smalti/core';
import type { Framer } from '@smalti/core/internal';
import type { SimRandom } from '@smalti/simulator';
import { asyncSession } from '@smalti/sync-kit';
import { carelessSession } from './careless-session.ts';
import {
  ANY_CONTEXT_REQUESTS,
  errorCodeOf,
  type ForbiddenRequest,
  type OversizedMessage,
  OWN_WORK_TAG,
  PROVIDER_REQUESTS,
  SESSION_REQUESTS,
  UNENCODABLE,
} from './forbidden-requests.ts';
import { lossyContext } from './lossy-context.ts';

type Context = SyncSessionContext<AnyStateMachine, unknown>;
type ProviderContext = SyncProviderContext<AnyStateMachine, unknown>;
type Session = SyncSession<AnyStateMachine, unknown>;

const asNever = (value: unknown): never => value as never;
const advanceCursor = (at: Cursor, more: number): Cursor => ({ ...at, index: (at.index + more) as Index });

/** Poll results that end a sync session with a failure, unless the session happens to be complete. */
const FAILING_POLLS = {
  'answers nonsense': () => asNever('maybe'),
  'answers nothing': () => asNever(undefined),
  'answers later': () => asNever(Promise.resolve('pending')),
  'throws at a poll': () => {
    throw new Error('planted');
  },
  'throws what is no error': () => {
    const planted: unknown = 'planted';
    throw planted;
  },
  'throws what cannot be shown': () => {
    const planted: unknown = Object.create(null);
    throw planted;
  },
  'is done too early': ({ verified }: Context) => ({ done: verified }),
  'is done before its disk': ({ log }: Context) => ({ done: log.last }),
  'is done beyond its log': ({ log }: Context) => ({ done: advanceCursor(log.last, 5) }),
  'gives up': () => ({ failed: asNever('planted') }),
} as const satisfies Record<string, (cx: Context) => SessionPoll>;

/** The kinds of misbehaviour of a sync strategy. */
export const MISBEHAVIORS = [
  ...Array.from({ length: 8 }, () => 'asks for what is refused' as const),
  ...(Object.keys(FAILING_POLLS) as (keyof typeof FAILING_POLLS)[]),
  'makes no session',
  'makes a session later',
  'throws instead of a session',
  'makes a session without room',
  'makes a hasty session',
  'makes a hasty session',
  'throws at a message',
  'throws when it ends',
  'loses what is to be written',
  'loses what is to be written',
  'loses what is to be written',
  'sleeps',
  'is never content',
  'reports alone',
  'serves badly',
  'serves badly',
] as const;
export type Misbehavior = (typeof MISBEHAVIORS)[number];

const LEASE_MS = 10;
/**
 * The number of forbidden requests per round, and the interval between rounds. The delay is needed because
 * each response triggers another poll.
 */
const REQUESTS_PER_ROUND = 8;
const ROUND_INTERVAL_MS = 20;

/**
 * The number of peers listed in one progress report. A few reports together list more peers than the host
 * tracks.
 */
const PEERS_PER_REPORT = 700;

/** How many consecutive times the sync session asks for another poll. */
const MAX_REPOLLS = 40;

/**
 * The dependencies of a node's misbehaving strategies, including the callback that reports contract
 * violations by the host.
 */
export interface StrategyFaultHooks {
  readonly random: SimRandom;
  /** Returns the cluster's framer, for forging entries; null if the cluster is not known yet. */
  framer(): Framer | null;
  violated(what: string): void;
}

/** Wraps a node's sync strategies, which behave normally until `misbehavior` is set. */
export class StrategyFaults {
  misbehavior: Misbehavior | null = null;
  /** The number of forbidden requests made, and of sync sessions ended. */
  readonly counts = { attempts: 0, endings: 0 };
  readonly #hooks: StrategyFaultHooks;
  /** Functions that call the context of a sync session that has already ended. */
  #endedSessionCalls: readonly (() => unknown)[] = [];
  /** The checkpoint lease of a sync session that has ended. Renewing it must have no effect. */
  #expiredLease: SnapshotLease | null = null;

  constructor(hooks: StrategyFaultHooks) {
    this.#hooks = hooks;
  }

  /** Wraps a strategy so that it follows this node's `misbehavior`. */
  wrap<Machine extends AnyStateMachine, Message>(
    strategy: StateSync<Machine, Message>,
  ): StateSync<Machine, Message> {
    return {
      ...strategy,
      messages: (version) => faultyCodec(strategy.messages(version)),
      createProvider: (cx) => this.#wrapProvider(strategy.createProvider(cx) as never) as never,
      createSession: (cx, ...given) => {
        if (this.misbehavior === 'makes no session') return asNever({ poll: 'none' });
        if (this.misbehavior === 'makes a session later')
          return asNever(Promise.reject(new Error('planted')));
        if (this.misbehavior === 'throws instead of a session') throw new Error('planted');
        if (this.misbehavior === 'makes a session without room')
          return asyncSession(async () => cx.verified, { maxQueued: 0 });
        if (this.misbehavior === 'makes a hasty session') return carelessSession() as never;
        return new FaultySession(this, strategy.createSession(cx, ...given) as never) as never;
      },
    };
  }

  /** Records that a sync session has ended. From now on, the calls in `uses` must have no effect. */
  ended(uses: readonly (() => unknown)[], lease: SnapshotLease | null): void {
    this.#endedSessionCalls = uses;
    this.#expiredLease = lease;
  }

  violated(what: string): void {
    this.#hooks.violated(what);
  }

  /** Makes a forbidden request, and checks that it is refused without side effects. */
  tryForbidden(cx: Context): void {
    this.#checkEndedSession();
    this.#expiredLease?.renew(cx.clock.now() + LEASE_MS);
    for (let i = 0; i < REQUESTS_PER_ROUND; i++)
      this.#expectRefusal([...ANY_CONTEXT_REQUESTS, ...SESSION_REQUESTS], cx);
  }

  #expectRefusal<Cx extends SyncContext<AnyStateMachine, unknown>>(
    attempts: readonly ForbiddenRequest<Cx>[],
    cx: Cx,
  ): void {
    const framer = this.#hooks.framer();
    if (framer === null) return;
    const { what, when, expectedErrors, isAsync = false, make } = this.#hooks.random.pick(attempts);
    if (when?.(cx) === false) return;
    const judge = (error: unknown): void => {
      const refusal = errorCodeOf(error);
      // Any request may fail with a disk error.
      if (expectedErrors.some((each) => each === refusal) || refusal?.startsWith('STORAGE_')) return;
      this.violated(`${what}: got ${refusal ?? 'nothing'}, expected ${expectedErrors.join(' or ')}`);
    };
    const before = formatPositions(cx);
    this.counts.attempts += 1;
    try {
      make(cx, judge, framer);
      if (!isAsync) judge(null);
    } catch (error) {
      judge(error);
    }
    if (!expectedErrors.some((each) => each === null) && formatPositions(cx) !== before)
      this.violated(`${what}: it was refused, but ${before} has become ${formatPositions(cx)}`);
  }

  /** Checks that the context of an ended sync session is unusable. */
  #checkEndedSession(): void {
    if (this.#endedSessionCalls.length === 0) return;
    try {
      this.#hooks.random.pick(this.#endedSessionCalls)();
      this.violated('the context of a session is usable after its end');
    } catch (error) {
      if (errorCodeOf(error) !== 'CONTEXT_REVOKED')
        this.violated(`a revoked context throws ${errorCodeOf(error)}`);
    }
  }

  #wrapProvider(honest: SyncProvider<AnyStateMachine, unknown>): SyncProvider<AnyStateMachine, unknown> {
    const misbehaves = (): boolean => this.misbehavior === 'serves badly';
    const badly = <T>(honestly: () => T): T =>
      this.#hooks.random.pick([
        () => asNever(undefined),
        () => asNever('maybe'),
        () => asNever('again'),
        () => asNever(Promise.reject(new Error('planted'))),
        () => {
          throw new Error('planted');
        },
        honestly,
        honestly,
      ])();
    const { poll, completed, safeToPrunePrefix } = honest;
    const own: SyncProvider<AnyStateMachine, unknown> = {
      receive: (message: unknown, sender: PeerId, cx: ProviderContext) => {
        const honestly = (): boolean => honest.receive(message, sender, cx);
        if (!misbehaves()) return honestly();
        this.#expectRefusal([...ANY_CONTEXT_REQUESTS, ...PROVIDER_REQUESTS], cx);
        return badly(honestly);
      },
    };
    if (poll !== undefined)
      own.poll = (cx: ProviderContext) => {
        const honestly = (): ProviderPoll => poll.call(honest, cx);
        return misbehaves() ? badly(honestly) : honestly();
      };
    if (completed !== undefined)
      own.completed = (tag, outcome, cx) => {
        if (tag !== OWN_WORK_TAG) completed.call(honest, tag, outcome, cx);
      };
    if (safeToPrunePrefix !== undefined)
      own.safeToPrunePrefix = (cx: ProviderContext) => {
        const honestly = (): Index | null => safeToPrunePrefix.call(honest, cx);
        return misbehaves() ? badly(() => this.#hooks.random.pick([asNever(-1), honestly()])) : honestly();
      };
    return new Proxy(honest, {
      get: (target, name) => {
        if (Object.hasOwn(own, name)) return Reflect.get(own, name);
        const value: unknown = Reflect.get(target, name, target);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
  }
}

/** A sync session that behaves normally unless its node has a `misbehavior`. */
class FaultySession implements Session {
  readonly #faults: StrategyFaults;
  readonly #inner: Session;
  readonly estimate?: NonNullable<Session['estimate']>;
  #cx: Context | null = null;
  /** The poll result that ended the session. No further call may follow it. */
  #endReason: string | null = null;
  #repollCount = 0;
  #triedAt = Number.NEGATIVE_INFINITY;
  #reportCount = 0;
  #lease: SnapshotLease | null = null;

  constructor(faults: StrategyFaults, honest: Session) {
    this.#faults = faults;
    this.#inner = honest;
    const { estimate } = honest;
    if (estimate !== undefined) this.estimate = (cx) => estimate.call(honest, cx);
  }

  poll(cx: Context): SessionPoll {
    this.#assertNotEnded('polled');
    this.#cx = cx;
    const { misbehavior } = this.#faults;
    if (misbehavior === null) return this.#inner.poll(cx);
    // Ask for a later poll, because the misbehavior may have ended by then.
    cx.wakeAfter(cx.timing.heartbeatMs);
    if (misbehavior in FAILING_POLLS)
      return this.#endByMisbehavior(misbehavior as keyof typeof FAILING_POLLS, cx);
    if (misbehavior === 'sleeps') return 'pending';
    if (misbehavior === 'reports alone') return this.#reportFalseProgress(cx);
    if (misbehavior === 'is never content' && this.#repollCount++ < MAX_REPOLLS) return 'again';
    const now = cx.clock.now();
    if (misbehavior === 'asks for what is refused' && now >= this.#triedAt + ROUND_INTERVAL_MS) {
      this.#triedAt = now;
      this.#lease ??= cx.snapshots?.lease(null, now + LEASE_MS) ?? null;
      this.#faults.tryForbidden(cx);
    }
    return this.#inner.poll(this.#wrapContext(cx));
  }

  receive(message: unknown, sender: PeerId, cx: Context): void {
    this.#assertNotEnded('told');
    if (this.#faults.misbehavior === 'throws at a message') {
      this.#endReason = 'throws at a message';
      throw new Error('planted');
    }
    this.#inner.receive(message, sender, this.#wrapContext(cx));
  }

  unreadable(sender: PeerId, cx: Context): void {
    this.#inner.unreadable?.(sender, cx);
  }

  buffer(position: Cursor, count: number, bytes: number, cx: Context): void {
    this.#inner.buffer?.(position, count, bytes, cx);
  }

  completed(tag: string, outcome: Parameters<NonNullable<Session['completed']>>[1], cx: Context): void {
    if (tag !== OWN_WORK_TAG) this.#inner.completed?.(tag, outcome, cx);
  }

  close(closeContext: SyncCloseContext<unknown>): void {
    const cx = this.#cx;
    this.#inner.close?.(closeContext);
    const bye = (): unknown => closeContext.sendTo('nobody' as PeerId, UNENCODABLE);
    this.#faults.ended(
      cx === null ? [bye] : [bye, () => cx.verified, () => cx.log.last, () => cx.wakeAfter(0)],
      this.#lease,
    );
    if (this.#faults.misbehavior === 'throws when it ends') throw new Error('planted');
  }

  #wrapContext(cx: Context): Context {
    return this.#faults.misbehavior === 'loses what is to be written' ? lossyContext(cx) : cx;
  }

  #assertNotEnded(what: string): void {
    if (this.#endReason !== null)
      this.#faults.violated(`a session ${this.#endReason}, and is ${what} once more`);
  }

  #endByMisbehavior(misbehavior: keyof typeof FAILING_POLLS, cx: Context): SessionPoll {
    this.#endReason = misbehavior;
    this.#faults.counts.endings += 1;
    return FAILING_POLLS[misbehavior](cx);
  }

  /** Reports false progress: bytes that never arrive, from unknown peers. */
  #reportFalseProgress(cx: Context): SessionPoll {
    this.#reportCount += 1;
    const unknown = { bytesTotal: null, partsReused: 0, remainingMs: null };
    const nobody = (i: number) => [`nobody-${this.#reportCount}-${i}` as PeerId, 1] as const;
    const sources = new Map(Array.from({ length: PEERS_PER_REPORT }, (_, i) => nobody(i)));
    cx.report({ phase: 'talking', bytesDone: this.#reportCount, peers: [], sources, ...unknown });
    return 'pending';
  }
}

/** Wraps a codec so that it can fail to encode a message, or encode an oversized one. */
function faultyCodec<Message>(codec: Codec<Message>): Codec<Message> {
  return {
    encode: (message) => {
      if ((message as unknown) === UNENCODABLE) return asNever(null);
      const { type, bytes } = message as Partial<OversizedMessage>;
      return type === 'endless' ? new Uint8Array(bytes ?? 0) : codec.encode(message);
    },
    decode: (bytes) => codec.decode(bytes),
  };
}

/** Describes the current positions of the log and the state. */
function formatPositions({ log, committed }: SyncContext<AnyStateMachine, unknown>): string {
  return `${log.base.index} to ${log.last.index}, ${committed.index} committed`;
}
