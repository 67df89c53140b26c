import { type Call, type Consistency, continuous, Notifier } from '@smalti/collections/internal/backend';
import { onAbort, SmaltiError } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import { abortedError } from '@smalti/core-internal';
import { type Answered, type CallSpec, Calls } from './calls.ts';
import { StatusReporter } from './connection-status.ts';
import { CrashBackoff } from './crash-backoff.ts';
import { Link, type LinkOptions, type LivenessTimeouts } from './link.ts';
import { Mirrors } from './mirrors.ts';
import type { ClientPlatform } from './platform.ts';
import type { NodeFrame, Read, Welcome } from './protocol/frames.ts';
import { Subscriptions } from './subscriptions.ts';

const CALL_LIVENESS: LivenessTimeouts = { pingMs: 250, failoverMs: 1_500 };
/**
 * A custom query can silence its node until the node ends it, by default after 2 s. Leaving earlier would
 * block the next node too.
 */
const QUERY_LIVENESS: LivenessTimeouts = { pingMs: 250, failoverMs: 2_500 };
const SUBSCRIBED_LIVENESS: LivenessTimeouts = { pingMs: 3_000, failoverMs: 2_000 };
/** Proxies close a connection that is idle for 30 to 60 seconds. */
const IDLE_LIVENESS: LivenessTimeouts = { pingMs: 20_000, failoverMs: 5_000 };
const MIN_FAILOVER_MS = 100;

/** A client's connection to a cluster. It outlives the failure of any node. */
export class Connection {
  readonly platform: ClientPlatform;
  readonly link: Link;
  readonly subscriptions: Subscriptions;
  readonly mirrors: Mirrors;
  readonly status: StatusReporter;
  /** Increases with each new connection to a node. */
  epoch = 0;
  readonly #calls: Calls;
  readonly #changed = new Notifier();

  constructor(platform: ClientPlatform, options: LinkOptions) {
    const { clock, random } = platform;
    let lastId = 0;
    const nextId = (): number => ++lastId;
    const link: Link = new Link(platform, options, {
      connected: () => this.#onConnected(),
      disconnected: (isAbrupt) => {
        this.epoch++;
        link.credentials.fetcher?.cancelRenewal();
        this.#calls.disconnected(isAbrupt);
        this.subscriptions.disconnected(isAbrupt);
      },
      subjectChanged: (reason) => {
        this.#calls.endSubject(reason);
        // No call or subscription can begin while the listeners of this signal run.
        onAbort([link.subjectEnded], () => {
          this.subscriptions.end(reason);
          this.mirrors.update();
        });
      },
      received: (frame, isPong) => this.#onFrame(frame, isPong),
      distrusted: () => this.subscriptions.distrust(),
      dropped: () => this.status.update(),
      tick: () => {
        this.#calls.tick();
        this.subscriptions.sendDue();
        this.status.update();
      },
      livenessTimeouts: () => this.#livenessTimeouts(),
      isRenewalOverdue: () => this.#calls.isRenewalOverdue,
    });
    this.platform = platform;
    this.link = link;
    this.status = new StatusReporter(link, platform);
    this.subscriptions = new Subscriptions(link, nextId, new CrashBackoff({ link, clock, random }));
    this.mirrors = new Mirrors(this.subscriptions, clock);
    this.#calls = new Calls({
      link,
      clock,
      backoff: new CrashBackoff({ link, clock, random }),
      nextId,
      isMirrored: (index) => /* mark: is-mirrored */ this.mirrors.haveApplied(index),
    });
    onAbort([link.ended], (reason) => {
      this.#calls.end(reason as SmaltiError);
      this.subscriptions.end(reason as SmaltiError);
      this.mirrors.update();
      this.status.update();
      this.#changed.notify();
    });
  }

  /**
   * Resolves when a node has accepted the client.
   * @throws SmaltiError `OFFLINE`, `ABORTED`, or the refusal of the nodes.
   */
  async open({ signal, timeoutMs = DEFAULT_CALL_TIMEOUT_MS }: Call): Promise<this> {
    const { link } = this;
    if (signal?.aborted !== true) link.start();
    await this.#waitUntil(() => link.isUp, { ...(signal && { signal }), timeoutMs }).catch(
      (error: SmaltiError) => {
        const what = link.ticketError === null ? `timed out after ${timeoutMs} ms` : 'got no ticket for';
        const text = `${what} connecting to the cluster (${link.downReason})`;
        const offline = new SmaltiError('OFFLINE', text, { retryable: true, cause: link.lastError?.cause });
        link.close(error.code === 'TIMEOUT' ? (link.refusal ?? offline) : error);
        link.ended.throwIfAborted();
      },
    );
    return this;
  }

  call(spec: CallSpec, options?: Call): Promise<Answered> {
    const answered = this.#calls.call(spec, options);
    this.link.rescheduleTick(
      spec.kind === 'renewal' ? this.#livenessTimeouts().pingMs : CALL_LIVENESS.pingMs,
    );
    return answered;
  }

  /** @throws SmaltiError `BAD_OPTION` for an invalid consistency. */
  read(
    read: Pick<Read, 'query'> & Partial<Pick<Read, 'conditions' | 'paged'>>,
    consistency: Consistency,
    spec: Pick<CallSpec, 'operation' | 'orphaned' | 'given'>,
    options?: Call,
  ): Promise<Answered> {
    const maxAgeMs = consistency === 'strong' || consistency === 'weak' ? null : parseMaxAge(consistency);
    const weak = consistency === 'weak';
    const request = { read: { ...read, weak, maxAgeMs } };
    return this.call({ ...spec, kind: weak ? 'weak' : 'strong', payload: read.query, request }, options);
  }

  /** Resolves when the connected node and all `mirror()` copies have applied the log up to `index`. */
  async untilApplied(index: number, options: Call = {}): Promise<void> {
    const { link, subscriptions, mirrors } = this;
    let failure: SmaltiError | null = null;
    const fail = (error: SmaltiError): void => {
      failure = error;
      this.#changed.notify();
    };
    // The reply needs no handler: it arrives in a frame, and every frame carries the node's applied index.
    const isNeeded = index > link.seen && index < Number.MAX_SAFE_INTEGER;
    const id = isNeeded ? subscriptions.add({ request: () => ({ reach: index }), receive() {}, fail }) : 0;
    try {
      await this.#waitUntil(
        () => failure !== null || (link.seen >= index && mirrors.haveApplied(index)),
        options,
      );
      if (failure !== null) throw failure;
    } finally {
      subscriptions.remove(id);
    }
  }

  /**
   * Replaces the ticket of the open connection, and of later ones. If the call times out, a later connection
   * can still use the ticket.
   */
  async renew(ticket: string, options?: Call): Promise<void> {
    const { credentials } = this.link;
    const payload = new Uint8Array(ticket.length);
    credentials.offer(ticket);
    this.link.retryNow();
    try {
      await this.call({ kind: 'ticket', payload, request: { renew: ticket }, operation: null }, options);
      credentials.accepted(ticket);
    } catch (error) {
      if (!(error instanceof SmaltiError && (error.retryable || error.code === 'OFFLINE')))
        credentials.withdraw(ticket);
      throw error;
    }
  }

  /** Waits for the pending writes, and ends all other calls. */
  async close(): Promise<void> {
    if (this.link.ended.aborted) return;
    await this.#calls.flush();
    this.link.close(new SmaltiError('GROUP_CLOSED', 'close() was called on this client'));
  }

  async #waitUntil(holds: () => boolean, { signal, timeoutMs }: Call): Promise<void> {
    const { ended } = this.link;
    const isOver = (): boolean => holds() || ended.aborted || signal?.aborted === true;
    await this.#changed.until(continuous(this.platform.clock), isOver, timeoutMs, (wake) =>
      onAbort([signal], wake),
    );
    ended.throwIfAborted();
    if (holds()) return;
    if (signal?.aborted) throw abortedError();
    throw new SmaltiError('TIMEOUT', `timed out after ${timeoutMs} ms`, { retryable: true });
  }

  #onConnected(): void {
    this.#calls.resendRenewals();
    this.subscriptions.sendDue();
    this.#calls.connected();
    this.#planTicketRenewal(this.link.welcome);
    this.status.update();
    this.#changed.notify();
  }

  #onFrame({ replies, caughtUp, applied }: NodeFrame, isPong: boolean): void {
    for (const reply of replies) {
      if (reply.welcome != null) this.#planTicketRenewal(reply.welcome);
      else if (!this.#calls.receive(reply)) this.subscriptions.receive(reply);
    }
    this.subscriptions.caughtUp(caughtUp, applied);
    this.mirrors.update();
    this.#calls.pump();
    if (isPong && !this.#calls.isBusy) this.link.recordResponsive();
    this.status.update();
    this.#changed.notify();
  }

  #planTicketRenewal(welcome: Welcome | null): void {
    const { credentials } = this.link;
    const lifeMs = welcome?.expiresInMs ?? 0;
    credentials.expiresIn(lifeMs);
    credentials.fetcher?.planRenewal(lifeMs, (ticket) => this.renew(ticket));
  }

  #livenessTimeouts(): LivenessTimeouts {
    const isFollowed = this.subscriptions.size > 0 || this.status.hasListeners;
    if (!this.#calls.isBusy) return isFollowed ? SUBSCRIBED_LIVENESS : IDLE_LIVENESS;
    if (this.#calls.hasCustomQuery) return QUERY_LIVENESS;
    const failoverMs = Math.max(MIN_FAILOVER_MS, this.#calls.renewalFailoverMs);
    if (failoverMs >= CALL_LIVENESS.failoverMs) return CALL_LIVENESS;
    return { pingMs: Math.min(CALL_LIVENESS.pingMs, failoverMs / 2), failoverMs };
  }
}

function parseMaxAge(consistency: { readonly maxAgeMs: number }): number {
  const maxAgeMs: unknown = consistency?.maxAgeMs;
  if (typeof maxAgeMs === 'number' && maxAgeMs >= 0) return maxAgeMs;
  const text = `the consistency of a query is ${JSON.stringify(consistency)}, but must be strong, weak, or { maxAgeMs } with a value of at least 0`;
  throw new SmaltiError('BAD_OPTION', text, { details: { option: 'consistency', value: consistency } });
}
