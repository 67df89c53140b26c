import { type Bond, type Configuration, type MemberKey, SmaltiError, type Timer } from '@smalti/core';
import { keyOf, membersOf } from '@smalti/core/internal';
import type { GroupMessage } from '@smalti/wire';
import type { GroupTopics, TopicInterest, TopicListener } from '../api/topics.ts';
import type { GroupContext } from '../context/context.ts';
import { type Bonds, keyOfBond } from '../peers/bonds.ts';
import { ITEM_OVERHEAD_BYTES, TopicLink, type TopicLinkDeps } from './topic-link.ts';

type Context = Pick<GroupContext, 'platform' | 'limits' | 'consensus'>;

/** A caller that waits until a condition holds for the topic links to all connected members. */
interface Waiter {
  isBlockedBy(link: TopicLink): boolean;
  /**
   * Receives the links that still block the caller when the wait times out, or the error that ended the
   * group.
   */
  done(outcome: readonly TopicLink[] | SmaltiError): void;
  readonly timer: Timer;
}

/**
 * Carries published messages between members. A group in which no member uses topics sends nothing for them.
 */
export class MemberTopics implements GroupTopics {
  readonly #context: Context;
  readonly #bonds: Pick<Bonds, 'entries'>;
  readonly #deps: TopicLinkDeps;
  readonly #ownInterest = {
    topics: new Map<string, number>(),
    patterns: new Map<string, number>(),
    version: 0,
  };
  /** The topic link over each peer's current connection; null until topics are first used. */
  #links: Map<MemberKey, TopicLink> | null = null;
  /** The topic links to the members of one configuration. */
  #memberLinks: { readonly of: Configuration; readonly links: readonly TopicLink[] } | null = null;
  readonly #waiters = new Set<Waiter>();
  #listener: TopicListener | null = null;
  #isFlushDue = false;
  #endError: SmaltiError | null = null;

  constructor(context: Context, bonds: Pick<Bonds, 'entries'>, wire: TopicLinkDeps['wire']) {
    this.#context = context;
    this.#bonds = bonds;
    this.#deps = {
      wire,
      own: this.#ownInterest,
      carriedBytes: context.limits.carriedBytes,
      wake: () => this.wake(),
    };
  }

  get maxMessageBytes(): number {
    return this.#deps.carriedBytes - ITEM_OVERHEAD_BYTES;
  }

  listen(listener: TopicListener): void {
    this.#listener = listener;
  }

  announce(table: keyof TopicInterest, name: string, subscribers: number): void {
    if (subscribers === 0) this.#ownInterest[table].delete(name);
    else this.#ownInterest[table].set(name, subscribers);
    this.#ownInterest.version++;
    for (const link of this.#ensureLinks().values()) link.changed(table, name);
    this.wake();
  }

  whenAnnounced(timeoutMs: number, done: (error: SmaltiError | null) => void): void {
    const { version } = this.#ownInterest;
    this.#wait(
      timeoutMs,
      (link) => link.ackedVersion < /* mark: awaited-interest */ version,
      (late) => {
        if (late instanceof SmaltiError) done(late);
        else
          done(/* mark: unacknowledged-peers */ late.length === 0 ? null : ackTimeoutError(late, timeoutMs));
      },
    );
  }

  peers(): readonly TopicLink[] {
    const { configuration } = this.#context.consensus;
    if (this.#memberLinks?.of !== configuration) {
      const all = this.#ensureLinks();
      const links = membersOf(configuration).flatMap((member) => all.get(keyOf(member)) ?? []);
      this.#memberLinks = { of: configuration, links: [...new Set(links)] };
    }
    return this.#memberLinks.links;
  }

  get hasBacklog(): boolean {
    return [...(this.#links?.values() ?? [])].some((link) => link.hasBacklog);
  }

  whenUncongested(timeoutMs: number, done: () => void): void {
    this.#wait(
      timeoutMs,
      (link) => /* mark: peer-is-congested */ link.isCongested,
      (late) => {
        for (const link of late instanceof SmaltiError ? [] : late) link.isSlow = true;
        done();
      },
    );
  }

  whenFlushed(timeoutMs: number, done: () => void): void {
    if (this.#links === null) done();
    else this.#wait(timeoutMs, (link) => !link.isFlushed, done);
  }

  whenReceived(timeoutMs: number, done: () => void): void {
    const awaited = new Map(this.peers().map((link) => [link, link.isOverdue ? 0 : link.sentMessages]));
    this.#wait(
      timeoutMs,
      (link) => link.ackedMessages < /* mark: awaited-messages */ (awaited.get(link) ?? 0),
      (late) => {
        for (const link of late instanceof SmaltiError ? [] : late) link.overdueMessages = link.sentMessages;
        done();
      },
    );
  }

  /**
   * Replaces the peer's link when it connects, because the end of its previous connection may never be
   * reported.
   */
  bonded(bond: Bond): void {
    if (this.#links === null) return;
    this.#links.set(keyOfBond(bond), new TopicLink(bond, this.#deps));
    this.#memberLinks = null;
    this.wake();
  }

  unbonded(peer: MemberKey): void {
    this.#links?.delete(peer);
    this.#memberLinks = null;
    this.wake();
  }

  received(bond: Bond, body: Extract<GroupMessage, { type: 'topic-ack' | 'topic-batch' }>): void {
    const link = this.#ensureLinks().get(keyOfBond(bond));
    // Ignore a late message from an older connection, because it would be delivered out of order, after
    // messages from the current connection.
    if (link?.bond !== /* mark: arrival-bond */ bond) return;
    this.wake();
    if (body.type === 'topic-ack') {
      link.acknowledged(body.number);
      return;
    }
    link.received(body);
    if (!this.peers().includes(link)) return;
    if (body.counts.length > 0) this.#listener?.announced?.(link);
    for (const { topic, payload, origin = 0, number } of body.messages)
      this.#listener?.message(topic, payload, number === undefined ? undefined : { origin, number });
    if (body.lostAll || /* mark: lost-topics */ body.lost.length > 0)
      this.#listener?.lost(body.lostAll ? null : body.lost);
  }

  /** Schedules sending for the end of the event loop turn, so that the messages of one turn share a batch. */
  wake(): void {
    if (this.#isFlushDue || this.#links === null) return;
    this.#isFlushDue = true;
    this.#context.platform.scheduler.endOfTurn(() => this.#flush());
  }

  close(why: SmaltiError): void {
    this.#endError = why;
    this.#links = new Map();
    this.#memberLinks = null;
    for (const waiter of this.#waiters) this.#settle(waiter, why);
  }

  #ensureLinks(): Map<MemberKey, TopicLink> {
    if (this.#links !== null) return this.#links;
    this.#links = new Map();
    for (const [, bond] of this.#bonds.entries()) this.bonded(bond);
    return this.#links;
  }

  #flush(): void {
    this.#isFlushDue = false;
    for (const link of this.#ensureLinks().values()) link.flush();
    for (const waiter of this.#waiters) if (!this.peers().some(waiter.isBlockedBy)) this.#settle(waiter, []);
  }

  #wait(timeoutMs: number, isBlockedBy: Waiter['isBlockedBy'], done: Waiter['done']): void {
    if (this.#endError !== null || !this.peers().some(isBlockedBy)) {
      done(this.#endError ?? []);
      return;
    }
    const timer = this.#context.platform.clock.setTimer(timeoutMs, () =>
      this.#settle(waiter, this.peers().filter(isBlockedBy)),
    );
    const waiter = { isBlockedBy, done, timer };
    this.#waiters.add(waiter);
  }

  #settle(waiter: Waiter, outcome: readonly TopicLink[] | SmaltiError): void {
    this.#waiters.delete(waiter);
    waiter.timer.cancel();
    waiter.done(outcome);
  }
}

function ackTimeoutError(links: readonly TopicLink[], timeoutMs: number): SmaltiError {
  const peers = links.map(({ bond }) => bond.peer.id).join(', ');
  const text = `timed out after ${timeoutMs} ms waiting for ${peers} to acknowledge a subscription: check that node, and subscribe again`;
  return new SmaltiError('TIMEOUT', text, { retryable: true });
}
