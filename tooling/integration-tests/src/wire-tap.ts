import {
  type BondCredentials,
  type BondEvents,
  type Lane,
  readFrames,
  type Transport,
  type TransportGroup,
} from '@smalti/core';
import { FRAME_HEADER_BYTES } from '@smalti/core/internal';
import { tappedGroup } from '@smalti/simulation/tapped-group';
import { decodeMessage, type GroupMessage } from '@smalti/wire';
import { OLDEST_GROUP_PROTOCOL } from '@smalti/wire/internal';

/**
 * The bytes that each entry takes in a leader's in-memory log window, in addition to the entry's encoded
 * frame.
 */
const ENTRY_OVERHEAD_BYTES = 256;

/** A message that a node passed to its transport. */
export interface SentMessage {
  readonly at: number;
  readonly from: string;
  readonly to: string;
  readonly lane: Lane;
  readonly body: GroupMessage;
}

type PushMessage = Extract<GroupMessage, { type: 'append' | 'catch-up' }>;

/** The options of a {@link WireTap}. */
export interface WireTapOptions {
  /** The configured size of the leader's in-memory log window, in bytes. Default: no limit. */
  readonly windowBytes?: number;
  /**
   * How long after its commit an entry may still be pushed to a follower, in milliseconds. An entry can be
   * committed while the leader reads it from disk. Default 0.
   */
  readonly readMs?: number;
}

/**
 * Inspects every message sent between a group's nodes. It counts the entries that leaders push, and detects
 * committed entries pushed from outside the leader's in-memory log window.
 */
export class WireTap {
  /** The number of already committed entries pushed to each node. */
  readonly pushedCommitted = new Map<string, number>();
  readonly violations: string[] = [];
  /** How many messages of each type went over each lane: `bulk sync`, `control append`, … */
  readonly counts = new Map<string, number>();
  /** For each lane, the peak number of bytes that a single peer connection has queued. */
  readonly peakQueued: Record<Lane, number> = { control: 0, bulk: 0 };
  /** The nodes that advertise at most {@link oldProtocol} from their next start. */
  readonly oldProtocolNodes = new Set<string>();
  /** By default, the peers of those nodes treat them as the last release. */
  oldProtocol = OLDEST_GROUP_PROTOCOL;
  /**
   * Receives each arriving message. A test may replace it, to delay or repeat `deliver` as a real transport
   * might.
   */
  arrive = (deliver: () => void, _lane: Lane, _bytes: Uint8Array): void => deliver();
  readonly #clock: { readonly now: number };
  readonly #options: Required<WireTapOptions>;
  readonly #listeners: ((sent: SentMessage) => void)[] = [];
  /** For each log index, the size of the smallest encoded entry seen at that index. */
  readonly #entryBytesByIndex = new Map<number, number>();
  /**
   * When each term's leader first announced each commit index, in ascending order. The record is kept per
   * leader because a new leader does not yet know what earlier ones committed.
   */
  readonly #commitsByLeader = new Map<string, { readonly index: number; readonly at: number }[]>();

  constructor(clock: { readonly now: number }, options: WireTapOptions = {}) {
    this.#clock = clock;
    this.#options = { windowBytes: Number.POSITIVE_INFINITY, readMs: 0, ...options };
  }

  listen(listener: (sent: SentMessage) => void): void {
    this.#listeners.push(listener);
  }

  /** Returns the number of messages of this type on all lanes. */
  countOf(type: GroupMessage['type']): number {
    return (this.counts.get(`control ${type}`) ?? 0) + (this.counts.get(`bulk ${type}`) ?? 0);
  }

  wrap(transport: Transport, from: string): Transport {
    return {
      descriptor: transport.descriptor,
      address: transport.address,
      maxMessageBytes: transport.maxMessageBytes,
      attach: (credentials, events) => this.#attach(transport, credentials, events, from),
      close: () => transport.close(),
    };
  }

  #attach(
    transport: Transport,
    credentials: BondCredentials,
    events: BondEvents,
    from: string,
  ): TransportGroup {
    const local = () => ({ ...credentials.local(), protocol: { min: 1, max: this.oldProtocol } });
    const shown = this.oldProtocolNodes.has(from) ? { ...credentials, local } : credentials;
    return tappedGroup((tapped) => transport.attach(shown, tapped), events, {
      arrive: (_, lane, bytes, deliver) => this.arrive(() => deliver(bytes), lane, bytes),
      send: (bond, lane, bytes, topic) => {
        const { body } = decodeMessage(bytes);
        const sent = bond.send(lane, bytes, topic);
        this.peakQueued[lane] = Math.max(this.peakQueued[lane], bond.queued(lane));
        if (sent) this.#recordSent({ at: this.#clock.now, from, to: bond.peer.id, lane, body });
        return sent;
      },
    });
  }

  #recordSent(sent: SentMessage): void {
    const { lane, body } = sent;
    const key = `${lane} ${body.type}`;
    this.counts.set(key, (this.counts.get(key) ?? 0) + 1);
    if (body.type === 'append' || body.type === 'catch-up') this.#checkPush(sent, body);
    if (body.type === 'heartbeat') this.#recordCommit(`${sent.from} ${body.term}`, body.leaderCommit);
    for (const listener of this.#listeners) listener(sent);
  }

  #checkPush({ from, to, at }: SentMessage, body: PushMessage): void {
    const commit = body.type === 'append' ? body.commit : body.leaderCommit;
    const leader = `${from} ${body.term}`;
    this.#recordCommit(leader, commit);
    const entries = readFrames(body.entries);
    for (const { index, frame } of entries) {
      const known = this.#entryBytesByIndex.get(index) ?? Number.POSITIVE_INFINITY;
      this.#entryBytesByIndex.set(index, Math.min(known, frame.length));
    }
    for (const { index } of entries) {
      if (index > commit) continue;
      this.pushedCommitted.set(to, (this.pushedCommitted.get(to) ?? 0) + 1);
      if (
        this.#isOutsideWindow(index, body.logEnd) &&
        this.#committedSince(leader, index) <= at - this.#options.readMs
      ) {
        const what = `entry ${index}, committed up to ${commit} and beyond its window, in a log up to ${body.logEnd}`;
        this.violations.push(`${from} pushed to ${to} ${what}`);
      }
    }
  }

  /**
   * The leader's in-memory log window is bounded in bytes, but always holds at least one entry. Entries that
   * the tap has not seen are counted at the minimum size.
   */
  #isOutsideWindow(index: number, logEnd: number): boolean {
    let bytes = 0;
    for (let i = index; i <= logEnd; i++) {
      bytes += (this.#entryBytesByIndex.get(i) ?? FRAME_HEADER_BYTES) + ENTRY_OVERHEAD_BYTES;
      if (bytes > this.#options.windowBytes && logEnd > index) return true;
    }
    return false;
  }

  #recordCommit(leader: string, index: number): void {
    const commits = this.#commitsByLeader.get(leader) ?? [];
    this.#commitsByLeader.set(leader, commits);
    if (index > (commits.at(-1)?.index ?? 0)) commits.push({ index, at: this.#clock.now });
  }

  #committedSince(leader: string, index: number): number {
    const commits = this.#commitsByLeader.get(leader) ?? [];
    return commits.find((commit) => commit.index >= index)?.at ?? Number.POSITIVE_INFINITY;
  }
}
