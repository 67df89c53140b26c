import { ByteReader, DecodeError } from '../../../codec/byte-reader.ts';
import { ByteWriter } from '../../../codec/byte-writer.ts';
import type { Clock, Timer } from '../../../ports/clock.ts';
import { Pulse } from './pulse.ts';

/**
 * The format version of pulses (coalesced heartbeats) and their answers. Frames of another version are
 * ignored, so if the versions differ, neither side relies on pulses.
 */
const VERSION = 1;

/** The operations that pulses (coalesced heartbeats) need from their link. */
export interface PulseHost {
  readonly maxChannels: number;
  /** Sends a frame on the control lane, unless its queue is full. */
  pulse(body: Uint8Array): void;
  answer(body: Uint8Array): void;
  /** Returns the `Pulse` (coalesced heartbeat state) of the established bond on `channel`. */
  find(channel: number): Pulse | undefined;
  /** Called when the peer's answer to a pulse does not confirm the bond on `channel`. */
  objected(channel: number): void;
}

/**
 * Coalesces the heartbeats of one link. In each interval one frame, the pulse, lists all quiescent bonds on
 * the link, and the answer lists those that the peer does not confirm. For each bond this is equivalent to a
 * heartbeat message, and is ordered with its other messages. The cost is one frame for any number of groups.
 */
export class LinkPulses {
  readonly #clock: Clock;
  readonly #host: PulseHost;
  readonly #activePulses = new Map<number, Pulse>();
  #timer: Timer | null = null;
  #everyMs = Number.POSITIVE_INFINITY;
  #lastSequence = 0;

  constructor(clock: Clock, host: PulseHost) {
    this.#clock = clock;
    this.#host = host;
  }

  /** Creates the coalesced heartbeat state (`Pulse`) of a new bond. */
  of(channel: number): Pulse {
    return new Pulse((pulse, everyMs) => this.#activate(channel, pulse, everyMs));
  }

  /**
   * Handles a pulse from the peer.
   * @throws DecodeError if it is malformed.
   */
  received(body: Uint8Array): void {
    const reader = new ByteReader(body);
    if (reader.u8() !== VERSION) return;
    const sequence = reader.varint();
    const now = this.#clock.now();
    const objections: number[] = [];
    for (const channel of readChannels(reader, this.#host.maxChannels)) {
      const pulse = this.#host.find(channel);
      if (pulse !== undefined && now < pulse.confirmUntil) pulse.heardAt = now;
      else objections.push(channel);
    }
    this.#host.answer(encode(sequence, objections));
  }

  /**
   * Handles the peer's answer to a pulse.
   * @throws DecodeError if it is malformed, or answers a pulse that was never sent.
   */
  answered(body: Uint8Array): void {
    const reader = new ByteReader(body);
    if (reader.u8() !== VERSION) return;
    const sequence = reader.varint();
    if (sequence === 0 || sequence > this.#lastSequence)
      throw new DecodeError('a reply to a keepalive that was not sent', 1);
    const objections = new Set(readChannels(reader, this.#host.maxChannels));
    const now = this.#clock.now();
    for (const [channel, pulse] of this.#activePulses) {
      if (pulse.firstNamed === 0 || pulse.firstNamed > sequence) continue;
      if (!objections.has(channel)) {
        // After `beatUntil`, the answer may have waited through a long pause of this process.
        if (now < pulse.beatUntil) pulse.answeredAt = now;
        continue;
      }
      this.#activePulses.delete(channel);
      pulse.still();
      this.#host.objected(channel);
    }
  }

  /** Stops listing a bond in outgoing pulses, because it has ended. */
  ended(channel: number): void {
    this.#activePulses.delete(channel);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#activePulses.clear();
  }

  #activate(channel: number, pulse: Pulse, everyMs: number): void {
    if (this.#host.find(channel) !== pulse) return;
    this.#activePulses.set(channel, pulse);
    if (this.#timer !== null && everyMs >= this.#everyMs) return;
    this.#timer?.cancel();
    this.#everyMs = everyMs;
    this.#armTimer();
  }

  /**
   * Schedules the next pulse (coalesced heartbeat) at a multiple of the interval, so that all links and
   * quiescent groups of a process wake up together. Waking up costs more than the work itself.
   */
  #armTimer(): void {
    const every = this.#everyMs;
    const left = every - (this.#clock.now() % every);
    // If the timer fired slightly early, do not send another pulse right away.
    const wait = left < every / 4 ? left + every : left;
    this.#timer = this.#clock.setTimer(wait, () => this.#sendPulse());
  }

  #sendPulse(): void {
    this.#timer = null;
    const now = this.#clock.now();
    const sequence = this.#lastSequence + 1;
    const named: number[] = [];
    for (const [channel, pulse] of this.#activePulses) {
      if (now >= pulse.beatUntil) {
        // Keep `answeredAt`, which the group has not read yet if this process was paused.
        this.#activePulses.delete(channel);
        pulse.firstNamed = 0;
        continue;
      }
      if (pulse.firstNamed === 0) pulse.firstNamed = sequence;
      named.push(channel);
    }
    if (named.length === 0) return;
    this.#lastSequence = sequence;
    this.#host.pulse(encode(sequence, named));
    this.#armTimer();
  }
}

function encode(sequence: number, channels: readonly number[]): Uint8Array {
  const writer = new ByteWriter(16 + 2 * channels.length)
    .u8(VERSION)
    .varint(sequence)
    .varint(channels.length);
  for (const channel of channels) writer.varint(channel);
  return writer.finish();
}

function readChannels(reader: ByteReader, max: number): number[] {
  const count = reader.varint();
  if (count > max)
    throw new DecodeError(`a keepalive for ${count} bonds, but at most ${max} exist`, reader.offset);
  const channels: number[] = [];
  for (let left = count; left > 0; left--) channels.push(reader.varint());
  reader.end();
  return channels;
}
