import { DecodeError } from '../../../codec/byte-reader.ts';
import type { Link, LinkEvents } from '../../../contracts/transport/link.ts';
import type { Lane, Refusal } from '../../../contracts/transport/transport.ts';
import { invariant } from '../../../errors/invariant.ts';
import { messageOf } from '../../../errors/smalti-error.ts';
import type { Timer } from '../../../ports/clock.ts';
import type { AttachedGroup } from './attached-group.ts';
import type { BondChannel, ChannelHost } from './bond-channel.ts';
import { decodeEnd, encodeEnd } from './bond-end.ts';
import type { Dial } from './dial.ts';
import { guardedLink } from './guarded-link.ts';
import { HandshakeChannel } from './handshake-channel.ts';
import { KeepAlive } from './keep-alive.ts';
import type { BondLimits } from './limits.ts';
import { LinkPulses } from './link-pulses.ts';
import { encodeHead, MAX_HEAD_BYTES, RecordKind, readRecord } from './record.ts';
import type { Switchboard } from './switchboard.ts';

/** An unauthenticated peer's link is closed after this many failed handshakes. */
const MAX_FAILURES_BEFORE_AUTH = 8;
/**
 * Pings go unanswered while this many bytes are queued, so that a peer that pings without reading cannot
 * exhaust memory.
 */
const MAX_WAITING_FOR_PONG = 64 * 1024;
const EMPTY_BODY = new Uint8Array(0);
const PING = encodeHead(RecordKind.ping, 0);
const PONG = encodeHead(RecordKind.pong, 0);
const PULSE = encodeHead(RecordKind.pulse, 0);
const PULSE_ANSWER = encodeHead(RecordKind.pulseAnswer, 0);
/** A frame that takes this long to arrive is reported to the bonds, and then again at this interval. */
const SLOW_FRAME_MS = 50;

/** Manages the channels of one link, and dispatches its frames. */
export class LinkSession implements LinkEvents, ChannelHost {
  readonly board: Switchboard;
  readonly address: string;
  readonly pulses: LinkPulses;
  readonly #isOutgoing: boolean;
  readonly #keepAlive: KeepAlive;
  readonly #channels = new Map<number, HandshakeChannel | { bond: BondChannel; group: AttachedGroup }>();
  /**
   * The bonds under backpressure. They are tracked separately to avoid scanning all bonds: a link drains
   * after nearly every write, and may have thousands of bonds.
   */
  readonly #backpressuredBonds = new Set<BondChannel>();
  /** When each lane's incomplete frame began to arrive or was last reported. Null between frames. */
  readonly #arrivingSince: Record<Lane, number | null> = { control: null, bulk: null };
  #link: Link | null = null;
  #unguardedLink: Link | null = null;
  #hasLinkFailed = false;
  #phase: 'connecting' | 'open' | 'ending' | 'closed' = 'connecting';
  #isAuthenticated = false;
  #failuresBeforeAuth = 0;
  #lastChannel = 0;
  #pingsSent = 0;
  #pongsReceived = 0;
  #awaitingPong: { group: AttachedGroup; dial: Dial }[] = [];
  /**
   * The timeout for the link to connect, to authenticate, or to get a new bond after losing its last bond.
   */
  #deadlineTimer: Timer | null = null;

  constructor(board: Switchboard, address: string, dialled: boolean) {
    this.board = board;
    this.address = address;
    this.#isOutgoing = dialled;
    this.#keepAlive = new KeepAlive(board.parts.clock, board.parts.limits, {
      received: () => this.link.received(),
      ping: () => this.#ping(),
      dead: (ms) =>
        this.end(
          'LINK_LOST',
          `nothing received for ${Math.round(ms)} ms: the peer is down, paused or unreachable`,
        ),
    });
    this.pulses = new LinkPulses(board.parts.clock, {
      maxChannels: board.parts.limits.maxBondsPerLink,
      pulse: (body) => this.#sendPulse(PULSE, body),
      answer: (body) => this.#sendPulse(PULSE_ANSWER, body),
      find: (channel) => this.#bondOn(channel)?.bond.pulse,
      objected: (channel) => {
        const at = this.#bondOn(channel);
        at?.group.line.objected(at.bond);
      },
    });
  }

  /**
   * Sends a pulse (coalesced heartbeat) or its answer. A late frame of either kind is useless, so it is
   * dropped if the control queue is full.
   */
  #sendPulse(head: Uint8Array, body: Uint8Array): void {
    const open = this.#phase === 'open' && this.link.queued('control') < this.limits.controlQueueBytes;
    if (open) this.link.send('control', head, body);
  }

  #ping(): void {
    this.#pingsSent += 1;
    this.link.send('control', PING, EMPTY_BODY);
  }

  #bondOn(channel: number): { bond: BondChannel; group: AttachedGroup } | undefined {
    const entry = this.#channels.get(channel);
    return entry !== undefined && 'bond' in entry ? entry : undefined;
  }

  get link(): Link {
    invariant(this.#link, 'a link session is used after it began');
    return this.#link;
  }

  get unguardedLink(): Link {
    invariant(this.#unguardedLink, 'a link session is used after it began');
    return this.#unguardedLink;
  }

  /** Reports a method of the link that has thrown, and ends the link, which may have lost a frame. */
  #onLinkFailed(method: string, error: unknown): void {
    const { logger, scheduler } = this.board.parts;
    const detail = `link.${method} of the transport failed: ${messageOf(error)}`;
    if (!this.#hasLinkFailed)
      logger.error(detail, { code: 'PLUGIN_MISMATCH', method: `link.${method}`, address: this.address });
    this.#hasLinkFailed = true;
    scheduler.endOfTurn(() =>
      method === 'close' ? this.closed('LINK_LOST', detail) : this.end('LINK_LOST', detail),
    );
  }

  get limits(): BondLimits {
    return this.board.parts.limits;
  }

  /** True if this link was dialled and can take another bond. */
  get takesMore(): boolean {
    const used = this.#channels.size + this.#awaitingPong.length;
    return (this.#phase === 'connecting' || this.#phase === 'open') && used < this.limits.maxBondsPerLink;
  }

  /** Called once, right after construction. */
  begin(link: Link): void {
    this.#unguardedLink = link;
    this.#link = guardedLink(link, this.board.parts.random, (method, error) =>
      this.#onLinkFailed(method, error),
    );
    this.#armDeadline();
    if (!this.#isOutgoing) {
      this.#phase = 'open';
      this.#keepAlive.start();
    }
  }

  /** Starts a group's handshake as soon as the link is connected. */
  open(group: AttachedGroup, dial: Dial): void {
    if (this.#phase === 'connecting') {
      this.#awaitingPong.push({ group, dial });
      return;
    }
    this.#lastChannel += 1;
    const channel = HandshakeChannel.opening(this, this.#lastChannel, group, dial);
    this.#channels.set(this.#lastChannel, channel);
    channel.start();
  }

  opened(): void {
    if (this.#phase !== 'connecting') return;
    this.#phase = 'open';
    this.#armDeadline();
    this.#keepAlive.start();
    for (const { group, dial } of this.#awaitingPong.splice(0)) {
      if (!dial.stopped && !group.closed) this.open(group, dial);
    }
    this.#handleIdle();
  }

  arriving(lane: Lane): void {
    if (this.#phase !== 'open' || !this.#isAuthenticated) return;
    const now = this.board.parts.clock.now();
    this.#arrivingSince[lane] ??= now;
    if (now - this.#arrivingSince[lane] < SLOW_FRAME_MS) return;
    this.#arrivingSince[lane] = now;
    if (lane === 'control') this.#keepAlive.frameIsArriving();
    for (const channel of this.#channels.values())
      if ('bond' in channel) channel.group.line.arriving?.(channel.bond, lane);
  }

  frame(lane: Lane, bytes: Uint8Array): void {
    if (this.#phase !== 'open') return;
    this.#arrivingSince[lane] = null;
    try {
      this.#handleFrame(lane, bytes);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      const code = this.#isAuthenticated ? 'BAD_MESSAGE' : 'BAD_HANDSHAKE';
      const detail = `malformed frame on the link: ${error.message}: check that both nodes run compatible releases, and that no proxy modifies the traffic`;
      if (!this.#isAuthenticated && !this.#isOutgoing) this.board.turnedAway(code, detail, this.address);
      this.end(code, detail);
    }
  }

  drained(lane: Lane): void {
    for (const bond of this.#backpressuredBonds) {
      const drained = bond.drained(lane);
      if (!bond.waits) this.#backpressuredBonds.delete(bond);
      if (drained) this.#bondOn(bond.channel)?.group.line.writable(bond, lane);
    }
  }

  refused(bond: BondChannel): void {
    this.#backpressuredBonds.add(bond);
  }

  closed(code: Refusal['code'], detail: string): void {
    if (this.#phase === 'closed') return;
    const isUnreported =
      !this.#isAuthenticated &&
      !this.#isOutgoing &&
      this.#channels.size === 0 &&
      code !== 'DEPARTED' &&
      this.#phase === 'open';
    this.#dropAll(code, detail);
    this.#phase = 'closed';
    this.board.forget(this, true);
    if (isUnreported && code !== 'LINK_LOST') this.board.turnedAway(code, detail, this.address);
  }

  probe(): void {
    if (this.#phase === 'open') this.#keepAlive.probe();
  }

  ask(): () => boolean {
    const before = this.#pingsSent;
    this.#ping();
    // A pong does not identify its ping, but each ping gets at most one pong. So once the pongs outnumber the
    // pings sent before this call, the peer has answered a ping sent since.
    return () => this.#pongsReceived > before;
  }

  /** Ends the link and its bonds, and notifies the peer. */
  end(code: Refusal['code'], detail: string): void {
    if (this.#phase === 'ending' || this.#phase === 'closed') return;
    this.#dropAll(code, detail);
    this.#phase = 'ending';
    this.board.forget(this, false);
    this.link.close(code, detail);
  }

  /** Simulates a crash: ends the link without notifying the peer. */
  vanish(): void {
    this.#phase = 'closed';
    this.#keepAlive.stop();
    this.pulses.stop();
    this.#deadlineTimer?.cancel();
    for (const channel of this.#channels.values()) {
      if ('bond' in channel) channel.bond.retire();
      else channel.cancel();
    }
    this.#channels.clear();
  }

  endBond(bond: BondChannel, code: Refusal['code'], detail: string): void {
    this.send(RecordKind.end, bond.channel, encodeEnd(code, detail));
    this.#removeBond(bond, code, detail);
    this.#handleIdle();
  }

  /** Sends a frame on the control lane. */
  send(kind: number, channel: number, body: Uint8Array): void {
    if (this.#phase === 'open') this.link.send('control', encodeHead(kind, channel), body);
  }

  /** Called when a handshake has ended without a bond. */
  failed(channel: HandshakeChannel): void {
    this.#channels.delete(channel.channel);
    if (
      !this.#isAuthenticated &&
      !this.#isOutgoing &&
      ++this.#failuresBeforeAuth >= MAX_FAILURES_BEFORE_AUTH
    ) {
      this.end('TOO_MANY', 'too many handshakes failed on one connection');
    }
    this.#handleIdle();
  }

  /** Called when a handshake has ended with a bond. */
  succeeded(channel: HandshakeChannel, bond: BondChannel, group: AttachedGroup, secret: Uint8Array): void {
    this.#channels.set(channel.channel, { bond, group });
    this.#isAuthenticated = true;
    this.#deadlineTimer?.cancel();
    this.#deadlineTimer = null;
    this.link.proven(channel.channel, secret, bond.protocol);
    if (bond.openedHere) this.send(RecordKind.ready, bond.channel, EMPTY_BODY);
    group.bonded(bond);
  }

  #handleFrame(lane: Lane, bytes: Uint8Array): void {
    const { kind, channel: number, body } = readRecord(bytes);
    const channel = this.#channels.get(number);
    if (kind === RecordKind.data && channel && 'bond' in channel) {
      if (bytes.length > this.limits.maxMessageBytes + MAX_HEAD_BYTES)
        throw new DecodeError('a message is too large', 0);
      channel.group.line.message(channel.bond, lane, body);
      return;
    }
    if (lane === 'bulk' && kind !== RecordKind.data)
      throw new DecodeError('a control frame on the bulk lane', 0);
    if (kind === RecordKind.ping) {
      if (this.link.queued('control') < MAX_WAITING_FOR_PONG) this.link.send('control', PONG, EMPTY_BODY);
      return;
    }
    if (kind === RecordKind.pong) {
      this.#pongsReceived += 1;
      return;
    }
    if (this.#isAuthenticated && (kind === RecordKind.pulse || kind === RecordKind.pulseAnswer)) {
      if (kind === RecordKind.pulse) this.pulses.received(body);
      else this.pulses.answered(body);
      return;
    }
    if (kind > RecordKind.pong) throw new DecodeError(`unknown frame kind ${kind}`, 0);
    if (channel === undefined) this.#handleUnknownChannel(kind, number, body);
    else if ('bond' in channel) this.#handleBondFrame(kind, channel, body);
    else if (kind === RecordKind.handshake) channel.receive(body);
    else throw new DecodeError('a message for a bond that does not exist', 0);
  }

  #handleUnknownChannel(kind: number, number: number, body: Uint8Array): void {
    // Ignore frames that were in flight when their channel ended.
    if (number <= this.#lastChannel) return;
    if (this.#isOutgoing || kind !== RecordKind.handshake)
      throw new DecodeError(`a frame for channel ${number}, which does not exist`, 0);
    this.#lastChannel = number;
    // A peer that sends handshakes without reading must not fill memory with refusals. A peer that is merely
    // slow will retry.
    if (this.link.queued('control') > this.limits.controlQueueBytes) return;
    const channel = HandshakeChannel.accepting(this, number);
    this.#channels.set(number, channel);
    if (this.#channels.size > this.limits.maxBondsPerLink) {
      channel.refuse(
        'TOO_MANY',
        `this link already carries ${this.limits.maxBondsPerLink} bonds: raise maxBondsPerLink, or share fewer groups between two nodes`,
      );
    } else channel.receive(body);
  }

  #handleBondFrame(
    kind: number,
    { bond, group }: { bond: BondChannel; group: AttachedGroup },
    body: Uint8Array,
  ): void {
    if (kind === RecordKind.ready) {
      if (bond.bulkIsReady()) group.line.writable(bond, 'bulk');
      return;
    }
    // An opener that gives up at the last moment sends a refusal for a bond that already exists on this side.
    const { code, detail } =
      kind === RecordKind.end
        ? decodeEnd(body)
        : { code: 'LINK_LOST' as const, detail: 'the peer closed the bond during its handshake' };
    this.#removeBond(bond, code, detail);
    this.#handleIdle();
  }

  #removeBond(bond: BondChannel, code: Refusal['code'], detail: string): void {
    const entry = this.#channels.get(bond.channel);
    if (!entry || !('bond' in entry) || entry.bond !== bond) return;
    this.#channels.delete(bond.channel);
    this.pulses.ended(bond.channel);
    bond.retire();
    this.link.forgotten(bond.channel);
    entry.group.unbonded(bond, { code, detail, address: this.address, claimed: bond.peer.id });
  }

  #dropAll(code: Refusal['code'], detail: string): void {
    this.#keepAlive.stop();
    this.pulses.stop();
    this.#deadlineTimer?.cancel();
    for (const channel of [...this.#channels.values()]) {
      if ('bond' in channel) this.#removeBond(channel.bond, code, detail);
      else channel.lost(code, detail);
    }
    for (const { group, dial } of this.#awaitingPong.splice(0)) {
      if (dial.stopped || group.closed) continue;
      this.board.refusals.dialled(group, { code, detail, address: this.address, claimed: null });
      dial.failed();
    }
  }

  /**
   * Handles a link without channels. The dialling side closes it, and the accepting side waits a while for
   * another handshake.
   */
  #handleIdle(): void {
    if (this.#phase !== 'open' || this.#channels.size > 0) return;
    if (!this.#isOutgoing) {
      if (this.#deadlineTimer === null) this.#armDeadline();
      return;
    }
    this.board.parts.scheduler.endOfTurn(() => {
      if (this.#channels.size === 0) this.end('DEPARTED', 'the link is idle');
    });
  }

  #armDeadline(): void {
    this.#deadlineTimer?.cancel();
    const { handshakeMs } = this.limits;
    this.#deadlineTimer = this.board.parts.clock.setTimer(handshakeMs, () => {
      this.#deadlineTimer = null;
      if (this.#phase === 'connecting')
        this.end(
          'HANDSHAKE_TIMEOUT',
          `${this.address} did not respond within ${handshakeMs} ms: check the address, and any firewall or proxy in between`,
        );
      else if (!this.#isAuthenticated && !this.#isOutgoing) this.#onDeadline(handshakeMs);
      else if (this.#channels.size === 0) this.end('DEPARTED', 'the link is idle');
    });
  }

  #onDeadline(handshakeMs: number): void {
    const detail = `the peer did not authenticate within ${handshakeMs} ms: only Smalti nodes can connect here`;
    if (this.#channels.size === 0) this.board.turnedAway('HANDSHAKE_TIMEOUT', detail, this.address);
    this.end('HANDSHAKE_TIMEOUT', detail);
  }
}
