import type { HandleCalls } from './handle-calls.ts';
import type { Request } from './request.ts';

/** The requests of a handle since it sent a command that may be slow. */
interface PendingRequests {
  readonly session: string;
  /** The number of pending requests of that session, since the request with the number `first`. */
  ahead: number;
  readonly first: number;
  /** The first request of another session, and all later ones. */
  readonly held: Request[];
}

/**
 * Keeps the commands of a handle in order across client sessions. While a slow command waits on the leader,
 * other sessions overtake it and the rest of its session. So a handle's command in another session, or in
 * none, is held until those have settled.
 */
export class HandleOrder {
  readonly #pendingByHandle = new Map<HandleCalls, PendingRequests>();
  readonly #release: (requests: readonly Request[]) => void;
  readonly #defersAll: boolean;

  /**
   * @param release receives the held requests that may now be sent.
   * @param defersAll true if any command may be slow, and not only one that must be prepared.
   */
  constructor(release: (requests: readonly Request[]) => void, defersAll: boolean) {
    this.#defersAll = defersAll;
    this.#release = release;
  }

  /** Returns true if a new request must wait. */
  holds(request: Request): boolean {
    const { calls } = request;
    const mayBeSlow = this.#defersAll || request.unprepared;
    if (calls === null || (this.#pendingByHandle.size === 0 && !mayBeSlow)) return false;
    const pending = this.#pendingByHandle.get(calls);
    if (pending === undefined) {
      if (mayBeSlow)
        this.#pendingByHandle.set(calls, {
          session: sessionOf(request),
          ahead: 1,
          first: request.number,
          held: [],
        });
      return false;
    }
    const isHeld =
      pending.held.length > 0 || /* mark: other-session-waits */ pending.session !== sessionOf(request);
    if (isHeld) pending.held.push(request);
    else pending.ahead += 1;
    return isHeld;
  }

  settled(request: Request): void {
    const { calls } = request;
    if (calls === null || this.#pendingByHandle.size === 0) return;
    const pending = this.#pendingByHandle.get(calls);
    if (pending === undefined || !isAhead(request, pending) || --pending.ahead > 0) return;
    this.#pendingByHandle.delete(calls);
    const released = pending.held.filter((each) => each.state !== 'done' && !this.holds(each));
    if (released.length > 0) this.#release(released);
  }
}

function isAhead({ number }: Request, { first, held }: PendingRequests): boolean {
  return number >= first && number < (held[0]?.number ?? Number.POSITIVE_INFINITY);
}

function sessionOf({ kind }: Request): string {
  return 'id' in kind ? kind.id.session : kind.type;
}
