import { type Clock, type Cursor, type PeerId, SmaltiError } from '@smalti/core';
import { checkOptionsObject } from '@smalti/core-internal';
import type { EventOptions, GroupEvent, GroupEventBody } from '../api/events.ts';
import type { Role } from '../api/options.ts';
import { checkSignal } from '../api/wait-for.ts';
import type { Position } from '../api/when.ts';
import { createStream } from './stream.ts';

/**
 * An internal event: either a public event or a change of a log position. Log positions change too often to
 * be public events.
 */
export type InternalEvent =
  | GroupEventBody
  | { readonly type: 'safe' }
  | { readonly type: 'position'; readonly position: Position; readonly from: Cursor; readonly to: Cursor };

/** The group's current state. Each {@link InternalEvent} reports a change to this state. */
export interface CurrentGroupState {
  readonly leader: PeerId | null;
  readonly leads: boolean;
  readonly role: Role;
  readonly online: boolean;
  /** True if this node is online and it is safe to stop another one. */
  readonly safe: boolean;
  /** Returns the likely reason why this node is offline or behind; null if none is known. */
  offlineReason(): SmaltiError | null;
  /** The error that stopped the state machine, or null. */
  readonly machineFailure: SmaltiError | null;
  position(position: Position): Cursor;
}

/** It is less than a stream's default buffer, which the held events enter all at once. */
const MAX_HELD_EVENTS = 256;

type Listener = (event: InternalEvent) => void;
type EndListener = (why: SmaltiError) => void;

/** Delivers a group's events to listeners in order, and notifies them when the group ends. */
export class GroupEvents {
  readonly #listeners = new Set<Listener>();
  /** A copy of `#listeners`, which a listener may change during an event. Null after a change. */
  #recipients: readonly Listener[] | null = null;
  readonly #endListeners = new Set<EndListener>();
  #endReason: SmaltiError | null = null;
  #lastEvent: GroupEventBody | null = null;
  /** The public events between `hold` and `release`; otherwise null. */
  #heldEvents: InternalEvent[] | null = null;

  /** True if there is a listener. Hot paths do not create events otherwise. */
  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  /** The reason why the event stream has ended, or null. */
  get endReason(): SmaltiError | null {
    return this.#endReason;
  }

  /** The event `stopped` or `removed` with which the group has ended, or null. */
  get lastEvent(): GroupEventBody | null {
    return this.#lastEvent;
  }

  /**
   * @returns a function that removes the listener. `end` is called when the group closes or the node stops.
   */
  listen(listener: Listener, end: EndListener): () => void {
    this.#listeners.add(listener);
    this.#recipients = null;
    this.#endListeners.add(end);
    return () => {
      this.#listeners.delete(listener);
      this.#recipients = null;
      this.#endListeners.delete(end);
    };
  }

  /**
   * Keeps the newest public events until {@link release}. A program can listen only after `join`, and may
   * then wait for its first leader or connection.
   */
  hold(): void {
    this.#heldEvents = [];
  }

  /** Delivers the held events. */
  release(): void {
    const held = this.#heldEvents ?? [];
    this.#heldEvents = null;
    for (const event of held) this.emit(event);
  }

  emit(event: InternalEvent): void {
    if (event.type === 'stopped' || event.type === 'removed') this.#lastEvent = event;
    if (this.#heldEvents !== null && event.type !== 'position') {
      if (this.#heldEvents.push(event) > MAX_HELD_EVENTS) this.#heldEvents.shift();
      return;
    }
    this.#recipients ??= [...this.#listeners];
    for (const listener of this.#recipients) listener(event);
  }

  close(why: SmaltiError): void {
    this.release();
    this.#endReason ??= why;
    const ends = [...this.#endListeners];
    this.#listeners.clear();
    this.#recipients = null;
    this.#endListeners.clear();
    for (const end of ends) end(why);
  }
}

const DEFAULT_BUFFERED_EVENTS = 1024;

/** Returns one consumer's stream of public events, with a bounded buffer that reports dropped events. */
export function eventStream(
  events: GroupEvents,
  clock: Clock,
  options: EventOptions,
): AsyncIterableIterator<GroupEvent> {
  checkOptionsObject('', options, { signal: true, buffer: true }, 'none');
  const { signal, buffer = DEFAULT_BUFFERED_EVENTS } = options;
  checkSignal(signal);
  if (!Number.isSafeInteger(buffer) || buffer < 2) {
    const text = `option buffer is ${String(buffer)}, but must be an integer of at least 2`;
    throw new SmaltiError('BAD_OPTION', text, { details: { option: 'buffer', value: buffer } });
  }
  return createStream<GroupEvent>({
    clock,
    options: signal === undefined ? {} : { signal },
    keep: (kept, event) => bufferEvent(kept, event, buffer),
    begin: (give, end) => {
      const listener = (event: InternalEvent): void => {
        if (event.type !== 'position' && event.type !== 'safe') give({ ...event, time: clock.wallNow() });
      };
      // The last event carries the reason of a failure, so the stream does not throw it.
      if (events.endReason === null) return events.listen(listener, () => end());
      if (events.lastEvent !== null) listener(events.lastEvent);
      end();
      return () => {};
    },
  });
}

function bufferEvent(kept: GroupEvent[], event: GroupEvent, buffer: number): void {
  kept.push(event);
  if (kept.length <= buffer) return;
  const [oldest] = kept;
  const missed = oldest?.type === 'missed' ? oldest.count : 0;
  const lost = kept.splice(0, 2);
  const count = missed + (missed === 0 ? lost.length : lost.length - 1);
  kept.unshift({ type: 'missed', count, time: lost.at(-1)?.time ?? event.time });
}
