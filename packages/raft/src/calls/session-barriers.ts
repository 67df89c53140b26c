import type { HandleCalls } from './handle-calls.ts';
import type { Request } from './request.ts';

/** The requests of a handle since it sent a command that may be slow. */
interface Barrier {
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
export class SessionBarriers {
  readonly #barriers = new Map<HandleCalls, Barrier>();
  readonly #release: (requests: readonly Request[]) => void;
  readonly #parksAll: boolean;

  /**
   * @param release receives the held requests that may now be sent.
   * @param parksAll true if any command may be slow, and not only one that must be prepared.
   */
  constructor(release: (requests: readonly Request[]) => void, parksAll: boolean) {
    this.#parksAll = parksAll;
    this.#release = release;
  }

  /** Returns true if a new request must wait. */
  holds(request: Request): boolean {
    const { calls } = request;
    const mayBeSlow = this.#parksAll || request.unprepared;
    if (calls === null || (this.#barriers.size === 0 && !mayBeSlow)) return false;
    const barrier = this.#barriers.get(calls);
    if (barrier === undefined) {
      if (mayBeSlow)
        this.#barriers.set(calls, {
          session: barrierKeyOf(request),
          ahead: 1,
          first: request.number,
          held: [],
        });
      return false;
    }
    const isHeld =
      barrier.held.length > 0 || /* mark: other-session-waits */ barrier.session !== barrierKeyOf(request);
    if (isHeld) barrier.held.push(request);
    else barrier.ahead += 1;
    return isHeld;
  }

  settled(request: Request): void {
    const { calls } = request;
    if (calls === null || this.#barriers.size === 0) return;
    const barrier = this.#barriers.get(calls);
    if (barrier === undefined || !isAhead(request, barrier) || --barrier.ahead > 0) return;
    this.#barriers.delete(calls);
    const released = barrier.held.filter((each) => each.state !== 'done' && !this.holds(each));
    if (released.length > 0) this.#release(released);
  }
}

function isAhead({ number }: Request, { first, held }: Barrier): boolean {
  return number >= first && number < (held[0]?.number ?? Number.POSITIVE_INFINITY);
}

function barrierKeyOf({ kind }: Request): string {
  return 'id' in kind ? kind.id.session : kind.type;
}
