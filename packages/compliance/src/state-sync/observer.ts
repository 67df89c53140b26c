import type {
  AnyStateMachine,
  Codec,
  Cursor,
  Entry,
  SessionPoll,
  StateSync,
  StoreCallback,
  SyncProgress,
  SyncProvider,
  SyncSession,
  SyncSessionContext,
} from '@smalti/core';
import type { FailureCauses } from './causes.ts';
import { createContextWrapper, type ObservedLifecycle } from './observed-context.ts';
import { type Piece, splitIntoPieces } from './pieces.ts';
import { progressProblem } from './progress.ts';

// biome-ignore lint/suspicious/noExplicitAny: messages are the strategy's own matter
type Any = any;
type Session = SyncSession<AnyStateMachine, Any>;
type Provider = SyncProvider<AnyStateMachine, Any>;
type SessionContext = SyncSessionContext<AnyStateMachine, Any>;

/** The observations of one sync session. */
export class ObservedSession implements ObservedLifecycle {
  readonly node: string;
  readonly startedAt: number;
  readonly role = 'session';
  isClosed = false;
  inFlight = 0;
  /**
   * The bytes received, excluding duplicates: a session that asks two peers for the same data holds only one
   * reply.
   */
  receivedBytes = 0;
  readonly #pieces = new Set<string>();
  /** The bytes of the entry frames that the session has appended and that are durable. */
  durableBytes = 0;
  /** The peak bytes that were received but not yet durable. */
  peakHeldBytes = 0;
  readonly reports: SyncProgress[] = [];
  readonly outcomes: string[] = [];

  constructor(node: string, at: number) {
    this.node = node;
    this.startedAt = at;
  }

  recordReceived(pieces: readonly Piece[]): void {
    for (const { name, bytes } of pieces) {
      if (!this.#pieces.has(name)) this.receivedBytes += bytes;
      this.#pieces.add(name);
    }
    this.peakHeldBytes = Math.max(this.peakHeldBytes, this.receivedBytes - this.durableBytes);
  }
}

/** The view of the cluster that an observer needs. */
export interface ObserverDeps {
  /** Receives the errors that a strategy gets from its context, and those of the work that it starts. */
  readonly causes: FailureCauses;
  now(): number;
  /** Returns a function that returns true while the node's current process is alive. */
  isAlive(node: string): () => boolean;
}

/**
 * Observes every call between the sync host and the strategies of a cluster. It forwards the calls unchanged,
 * and records contract violations in `problems`.
 */
export class Observer {
  readonly sessions: ObservedSession[] = [];
  readonly problems: string[] = [];
  readonly #deps: ObserverDeps;
  readonly #closedInstances: { readonly seen: ObservedLifecycle; readonly isAlive: () => boolean }[] = [];
  /** The content-defined chunks (pieces) of each received message. */
  readonly #pieces = new WeakMap<object, readonly Piece[]>();

  constructor(surroundings: ObserverDeps) {
    this.#deps = surroundings;
  }

  /** Wraps a strategy for observation. */
  wrap(strategy: StateSync<AnyStateMachine, Any>, node: string): StateSync<AnyStateMachine, Any> {
    const isAlive = this.#deps.isAlive(node);
    return {
      descriptor: strategy.descriptor,
      name: strategy.name,
      wireVersions: strategy.wireVersions,
      signature: strategy.signature,
      messages: (version) => this.#measuringCodec(strategy.messages(version)),
      createProvider: (context) => {
        const seen: ObservedLifecycle = { node, role: 'provider', isClosed: false, inFlight: 0 };
        const observe = createContextWrapper(seen, this.#createHostHooks(isAlive));
        return this.#wrapProvider(strategy.createProvider(observe(context)), seen, observe, isAlive);
      },
      createSession: (context, position, leaderCommit, entries) => {
        const seen = new ObservedSession(node, this.#deps.now());
        this.sessions.push(seen);
        const observe = createContextWrapper<SessionContext>(seen, this.#createHostHooks(isAlive), (cx) =>
          this.#wrapRequests(cx, seen),
        );
        const session = strategy.createSession(observe(context), position, leaderCommit, entries);
        return this.#wrapSession(session, seen, observe, isAlive);
      },
    };
  }

  /**
   * Reports closed sync providers and sessions whose work is still running. Read this getter after they have
   * had time to stop.
   */
  get leaks(): readonly string[] {
    return this.#closedInstances.flatMap(({ seen, isAlive }) =>
      seen.inFlight > 0 && isAlive()
        ? [
            `a ${seen.role} on ${seen.node} has ended, but work that it started is still running: observe its signal`,
          ]
        : [],
    );
  }

  #createHostHooks(isAlive: () => boolean) {
    return {
      wrong: (what: string): void => {
        if (isAlive()) this.problems.push(what);
      },
      failed: (where: string, error: unknown): void => {
        if (isAlive()) this.#deps.causes.error(where, error);
      },
    };
  }

  #measuringCodec(codec: Codec<Any>): Codec<Any> {
    return {
      encode: (message) => codec.encode(message),
      decode: (bytes) => {
        const message = codec.decode(bytes);
        if (typeof message === 'object' && message !== null)
          this.#pieces.set(message, splitIntoPieces(bytes));
        return message;
      },
    };
  }

  #wrapProvider(
    inner: Provider,
    seen: ObservedLifecycle,
    observe: <T extends object>(context: T) => T,
    isAlive: () => boolean,
  ): Provider {
    const { poll, safeToPrunePrefix, committed, marker, completed } = inner;
    return {
      ...(poll && { poll: (cx) => poll.call(inner, observe(cx)) }),
      receive: (message, sender, cx) => {
        try {
          return inner.receive(message, sender, observe(cx));
        } catch (error) {
          this.problems.push(`the provider of ${seen.node} threw on a message: ${String(error)}`);
          throw error;
        }
      },
      ...(safeToPrunePrefix && { safeToPrunePrefix: (cx) => safeToPrunePrefix.call(inner, observe(cx)) }),
      ...(committed && { committed: (at, cx) => committed.call(inner, at, observe(cx)) }),
      ...(marker && {
        marker: (bytes, at, snapshot, cx) => marker.call(inner, bytes, at, snapshot, observe(cx)),
      }),
      ...(completed && { completed: (tag, outcome, cx) => completed.call(inner, tag, outcome, observe(cx)) }),
      close: () => {
        this.#recordClosed(seen, isAlive);
        inner.close?.();
      },
    };
  }

  #wrapSession(
    inner: Session,
    seen: ObservedSession,
    observe: <T extends object>(context: T) => T,
    isAlive: () => boolean,
  ): Session {
    const { buffer, unreadable, completed } = inner;
    return {
      poll: (cx) => {
        const answer = inner.poll(observe(cx));
        this.#onPolled(seen, answer, cx);
        return answer;
      },
      receive: (message, sender, cx) => {
        seen.recordReceived(this.#pieces.get(message) ?? []);
        inner.receive(message, sender, observe(cx));
      },
      ...(buffer && { buffer: (at, count, bytes, cx) => buffer.call(inner, at, count, bytes, observe(cx)) }),
      ...(unreadable && { unreadable: (sender, cx) => unreadable.call(inner, sender, observe(cx)) }),
      ...(completed && { completed: (tag, outcome, cx) => completed.call(inner, tag, outcome, observe(cx)) }),
      close: (closeContext) => {
        this.#recordClosed(seen, isAlive);
        inner.close?.(closeContext);
      },
    };
  }

  #recordClosed(seen: ObservedLifecycle, isAlive: () => boolean): void {
    seen.isClosed = true;
    this.#closedInstances.push({ seen, isAlive });
  }

  #onPolled(seen: ObservedSession, answer: SessionPoll, { verified, position }: SessionContext): void {
    if (answer === 'pending' || answer === 'again') return;
    if ('failed' in answer) {
      seen.outcomes.push('failed');
      const { code, message } = answer.failed;
      if (code !== 'CANNOT_SYNC' || message === '')
        this.problems.push(
          `a session on ${seen.node} failed with ${code}, instead of CANNOT_SYNC with a reason`,
        );
      return;
    }
    seen.outcomes.push('done');
    if (verified.index >= position.index) return;
    const where = `${answer.done.index}, but the verified entries end at ${verified.index} of ${position.index}`;
    this.problems.push(`a session on ${seen.node} reports done at ${where}`);
  }

  /** Wraps the calls that a session makes to the runtime. */
  #wrapRequests(cx: SessionContext, seen: ObservedSession): Readonly<Record<string, unknown>> {
    return {
      append: (entries: readonly Entry[], done: StoreCallback): void => {
        const last = entries.at(-1);
        if (last !== undefined && last.index > cx.ceiling) {
          this.problems.push(`a session on ${seen.node} asks for ${last.index}, above ${cx.ceiling}`);
        }
        const bytes = entries.reduce((all, { frame }) => all + frame.length, 0);
        cx.append(entries, (error, value) => {
          if (error === null) seen.durableBytes += bytes;
          else this.#deps.causes.error(`the session on ${seen.node}: append failed with`, error);
          done(error, value);
        });
      },
      setCommitted: (at: Cursor): void => {
        if (at.index > cx.ceiling)
          this.problems.push(`a session on ${seen.node} commits ${at.index}, above ${cx.ceiling}`);
        cx.setCommitted(at);
      },
      report: (progress: SyncProgress): void => {
        const problem = progressProblem(seen.reports.at(-1), progress);
        if (problem !== null) this.problems.push(`a session on ${seen.node} reports ${problem}`);
        // Copy the map, because the strategy may own it and change it later.
        seen.reports.push({ ...progress, sources: new Map(progress.sources) });
        cx.report(progress);
      },
    };
  }
}
