import type { Clock, Cursor, PeerId, SmaltiError } from '@smalti/core';
import { callError, isUnrequestedEnd, waitAborted, waitTimeoutError } from '../api/errors.ts';
import type { CallOptions, Role } from '../api/options.ts';
import { checkCallOptions, resolveImmediately, type WaitErrors, waitFor } from '../api/wait-for.ts';
import type { Position, Reached, When } from '../api/when.ts';
import type { CurrentGroupState, GroupEvents, InternalEvent } from './events.ts';
import { createStream, keepOnlyNewest } from './stream.ts';

/**
 * Returns the result of a wait if the event ends that wait, and otherwise null. A wait without a timeout
 * lasts until it is aborted or the group closes.
 */
type EventMatcher<T> = (event: InternalEvent) => { readonly value: T } | null;

function matchMove(event: InternalEvent, position: Position): { readonly value: Cursor } | null {
  return event.type === 'position' && event.position === position ? { value: event.to } : null;
}

function matchAdvance(event: InternalEvent, position: Position): { readonly value: Cursor } | null {
  return event.type === 'position' && event.to.index > event.from.index ? matchMove(event, position) : null;
}

function matchRevert(event: InternalEvent): { readonly value: Cursor } | null {
  return event.type === 'position' && event.to.index < event.from.index ? matchMove(event, 'log') : null;
}

function checkPosition(position: Position): void {
  if (position !== 'log' && position !== 'committed' && position !== 'applied')
    throw callError('BAD_OPTION', 'invalid position: must be log, committed or applied', 'none');
}

/** Implements {@link When}. */
export class GroupWhen implements When {
  readonly #events: GroupEvents;
  readonly #groupState: CurrentGroupState;
  readonly #clock: Clock;

  constructor(events: GroupEvents, now: CurrentGroupState, clock: Clock) {
    this.#events = events;
    this.#groupState = now;
    this.#clock = clock;
  }

  leaderElected(options: CallOptions = {}): Promise<PeerId> {
    const { leader } = this.#groupState;
    return this.#wait(
      leader === null ? null : { value: leader },
      (event) => (event.type === 'leader' && event.leader !== null ? { value: event.leader } : null),
      options,
    );
  }

  leaderChanged(options: CallOptions = {}): Promise<PeerId | null> {
    return this.#wait(null, (event) => (event.type === 'leader' ? { value: event.leader } : null), options);
  }

  leaderIs(id: PeerId, options: CallOptions = {}): Promise<void> {
    return this.#waitUntil(() => this.#groupState.leader === id, options);
  }

  isLeader(options: CallOptions = {}): Promise<void> {
    return this.#waitUntil(() => this.#groupState.leads, options);
  }

  isFollower(options: CallOptions = {}): Promise<void> {
    return this.#waitUntil(() => !this.#groupState.leads && this.#groupState.leader !== null, options);
  }

  online(options: CallOptions = {}): Promise<void> {
    return this.#waitUntil(() => this.#groupState.online, options);
  }

  offline(options: CallOptions = {}): Promise<void> {
    return this.#waitUntil(() => !this.#groupState.online, options);
  }

  safe(options: CallOptions = {}): Promise<void> {
    return this.#waitUntil(() => this.#groupState.safe, options);
  }

  reaches(position: Position, index: Reached, options: CallOptions = {}): Promise<Cursor> {
    const wanted = typeof index === 'number' ? index : index?.last;
    if (typeof wanted !== 'number') {
      const text = 'invalid index: must be a number, such as at.index, or a range with last';
      return Promise.reject(callError('BAD_OPTION', text, 'none'));
    }
    // An invalid position has no cursor, and `#wait` rejects it.
    const now: Cursor | undefined = this.#groupState.position(position);
    const reached: EventMatcher<Cursor> = (event) => {
      const at = matchMove(event, position);
      return at !== null && at.value.index >= wanted ? at : null;
    };
    return this.#wait(now?.index >= wanted ? { value: now } : null, reached, options, position);
  }

  changed(position: Position, options: CallOptions = {}): Promise<Cursor> {
    return this.#wait(null, (event) => matchMove(event, position), options, position);
  }

  advanced(position: Position, options: CallOptions = {}): Promise<Cursor> {
    return this.#wait(null, (event) => matchAdvance(event, position), options, position);
  }

  reverted(options: CallOptions = {}): Promise<Cursor> {
    return this.#wait(null, matchRevert, options);
  }

  leaders(options: CallOptions = {}): AsyncIterable<PeerId | null> {
    return this.#streamValues(() => this.#groupState.leader, options);
  }

  roles(options: CallOptions = {}): AsyncIterable<Role> {
    return this.#streamValues(() => this.#groupState.role, options);
  }

  onlineChanges(options: CallOptions = {}): AsyncIterable<boolean> {
    return this.#streamValues(() => this.#groupState.online, options);
  }

  changes(position: Position, options: CallOptions = {}): AsyncIterable<Cursor> {
    return this.#streamPositions(position, (event) => matchMove(event, position), options);
  }

  advances(position: Position, options: CallOptions = {}): AsyncIterable<Cursor> {
    return this.#streamPositions(position, (event) => matchAdvance(event, position), options);
  }

  reverts(options: CallOptions = {}): AsyncIterable<Cursor> {
    return this.#streamPositions('log', matchRevert, options);
  }

  #streamPositions(
    position: Position,
    test: EventMatcher<Cursor>,
    options: CallOptions,
  ): AsyncIterable<Cursor> {
    return this.#stream(position, options, (give) => (event) => {
      const found = test(event);
      if (found !== null) give(found.value);
    });
  }

  /** Streams the current value and then each change. */
  #streamValues<T>(read: () => T, options: CallOptions): AsyncIterable<T> {
    return this.#stream(null, options, (give) => {
      let last = read();
      give(last);
      return () => {
        const now = read();
        if (now === last) return;
        last = now;
        give(now);
      };
    });
  }

  /** @param position the position whose moves are streamed; null for a stream of states. */
  #stream<T>(
    position: Position | null,
    options: CallOptions,
    begin: (give: (value: T) => void) => (event: InternalEvent) => void,
  ): AsyncIterable<T> {
    checkCallOptions(options);
    if (position !== null) checkPosition(position);
    const events = this.#events;
    return createStream<T>({
      clock: this.#clock,
      options,
      offlineReason: () => this.#groupState.offlineReason(),
      startsWithState: position === null,
      keep: keepOnlyNewest,
      begin: (give, end) => {
        const endWith = (why: SmaltiError): void => end(isUnrequestedEnd(why) ? why : undefined);
        const over = events.endReason ?? (position === 'applied' ? this.#groupState.machineFailure : null);
        if (over !== null) {
          endWith(over);
          return () => {};
        }
        const listener = begin(give);
        return events.listen((event) => {
          if (event.type === 'machine-failed' && position === 'applied') end(event.error);
          else listener(event);
        }, endWith);
      },
    });
  }

  #waitUntil(holds: () => boolean, options: CallOptions): Promise<void> {
    return this.#wait<void>(
      holds() ? { value: undefined } : null,
      () => (holds() ? { value: undefined } : null),
      options,
    );
  }

  /**
   * @param position the awaited position, if any. A wait for `applied` fails once the state machine has
   * failed.
   */
  #wait<T>(
    already: { readonly value: T } | null,
    test: EventMatcher<T>,
    options: CallOptions,
    position: Position | null = null,
  ): Promise<T> {
    const ends: WaitErrors = {
      outcome: 'none',
      abortError: () => waitAborted(this.#groupState.offlineReason()),
      timeoutError: () => waitTimeoutError(options.timeoutMs ?? 0, this.#groupState.offlineReason()),
    };
    return waitFor<T>(this.#clock, options, ends, (resolve, reject) => {
      if (position !== null) checkPosition(position);
      if (this.#events.endReason !== null) throw this.#events.endReason;
      if (already !== null) return resolveImmediately(resolve, already.value);
      const { machineFailure } = this.#groupState;
      if (position === 'applied' && machineFailure !== null) throw machineFailure;
      return this.#events.listen((event) => {
        if (event.type === 'machine-failed' && position === 'applied') reject(event.error);
        const found = test(event);
        if (found !== null) resolve(found.value);
      }, reject);
    });
  }
}
