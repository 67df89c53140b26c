import type { Index, MemberKey, Term } from '@smalti/core';
import type { GroupMessage } from '@smalti/wire';

/** Explains why a forward was refused. */
export interface RefusalCause {
  /** True if the leader lacked capacity. */
  readonly full?: boolean | undefined;
  /** The position, from 1, of an envelope that this leader will never accept, and the reason. */
  readonly rejected?: number | undefined;
  readonly reason?: string | undefined;
}

/** The reply to one forward (a batch of forwarded commands). `first` is 0 if the forward was refused. */
interface Reply extends RefusalCause {
  readonly term: Term;
  readonly id: number;
  readonly first: Index;
}

/** The replies that have not been sent to a follower yet. */
interface UnsentReplies {
  /**
   * The reply to the last accepted batch of forwarded commands. It implies that earlier batches were accepted
   * too.
   */
  accepted: Reply | null;
  /**
   * The refusals, in the order of their batches. None can stand for the later ones, because the follower may
   * have forgotten its batch.
   */
  readonly refused: Reply[];
}

/** Returns false, without sending, if the send buffer is full. */
type Send = (to: MemberKey, body: GroupMessage) => boolean;

/**
 * Sends a leader's replies to forwarded commands, and retries them while the send buffer is full. If a
 * refusal were lost, the follower's commands, and all later ones in their sessions, would wait for as long as
 * this node leads.
 */
export class ForwardReplies {
  readonly #send: Send;
  readonly #unsent = new Map<MemberKey, UnsentReplies>();

  constructor(send: Send) {
    this.#send = send;
  }

  /**
   * Returns true if a refusal has not been sent to this follower yet. Until the refusal is sent, the leader
   * must not accept more commands from that follower.
   */
  hasUnsentRefusal(to: MemberKey): boolean {
    return (this.#unsent.get(to)?.refused.length ?? 0) > 0;
  }

  sendOrQueue(to: MemberKey, reply: Reply): void {
    const owed = this.#unsent.get(to);
    if (owed === undefined && this.#sendReply(to, reply)) return;
    const debt: UnsentReplies = owed ?? { accepted: null, refused: [] };
    if (reply.first > 0) debt.accepted = reply;
    else debt.refused.splice(debt.refused.findLastIndex(({ id }) => id < reply.id) + 1, 0, reply);
    this.#unsent.set(to, debt);
    this.#sendUnsent(to, debt);
  }

  /** Retries the unsent replies. Called at the end of each event loop turn. */
  retryUnsent(): void {
    for (const [to, debt] of this.#unsent) this.#sendUnsent(to, debt);
  }

  /** Drops the unsent replies to a follower that no longer waits for them. */
  forget(to: MemberKey): void {
    this.#unsent.delete(to);
  }

  forgetAll(): void {
    this.#unsent.clear();
  }

  #sendUnsent(to: MemberKey, debt: UnsentReplies): void {
    if (debt.accepted !== null && !this.#sendReply(to, debt.accepted)) return;
    debt.accepted = null;
    const unsent = debt.refused.findIndex((reply) => !this.#sendReply(to, reply));
    if (unsent === -1) this.#unsent.delete(to);
    else debt.refused.splice(0, unsent);
  }

  #sendReply(to: MemberKey, reply: Reply): boolean {
    return this.#send(to, { type: 'forward-reply', ...reply });
  }
}
