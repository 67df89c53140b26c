import type { OutgoingReply } from '@smalti/client/internal';
import type { Clock, Random, SmaltiError } from '@smalti/core';
import type { Access, NodeService, TypedCalls } from '@smalti/node/internal';
import type { Group } from '@smalti/raft';

/** The parts of a node that all its client connections share. */
export interface ClientContext {
  readonly service: NodeService;
  readonly group: Group<unknown, unknown, unknown>;
  /** Sends the lease renewals of all clients. */
  readonly renewals: TypedCalls<unknown, unknown, unknown>;
  readonly access: Access;
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  /** The source of session secrets. */
  readonly random: Pick<Random, 'bytes'>;
  readonly maxCommandBytes: number;
  readonly sessions: SessionBudget;
}

/** The sending side of one connection. */
export interface Outbox {
  /** True while the client has not read enough of the earlier replies. */
  readonly isCongested: boolean;
  /** Adds a reply to the next frame. @param bytes the size of its payload. */
  send(reply: OutgoingReply, bytes?: number): void;
  fail(id: number, error: SmaltiError): void;
  /** Schedules a frame, even without replies. */
  wake(): void;
  /** Ends the connection. The client resends its unanswered calls on another one. */
  end(reason: SmaltiError): void;
}

const SESSION_BURST = 10_000;
const SESSION_INTERVAL_MS = 10;

/** A token bucket for new client sessions. The session table is bounded, so a flood of them would evict the sessions in use. */
export class SessionBudget {
  /** The time at which the bucket is full again. */
  #fullAt = Number.NEGATIVE_INFINITY;

  /** Takes a token, and returns the milliseconds until it may be used. */
  take(now: number): number {
    this.#fullAt = Math.max(this.#fullAt, now) + SESSION_INTERVAL_MS;
    return Math.max(0, this.#fullAt - now - SESSION_BURST * SESSION_INTERVAL_MS);
  }

  /** Returns the token of a session that was closed. */
  refund(): void {
    this.#fullAt -= SESSION_INTERVAL_MS;
  }
}
