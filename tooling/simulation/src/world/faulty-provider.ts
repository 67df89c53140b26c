import {
  type AnyStateMachine,
  type ChunkName,
  type Cursor,
  type Entry,
  joinFrames,
  type PeerId,
  payloadOf,
  readFrames,
  type StateSync,
  type SyncProvider,
  type Term,
} from '@smalti/core';
import { type Framer, forwardingTo } from '@smalti/core/internal';
import type { EntryRun, LogReplayMessage } from '@smalti/log-replay';
import { type ChunksAnswer, falsifyChunks } from './false-chunks.ts';
import { ProviderProbe } from './provider-probe.ts';

/**
 * A message of any sync strategy. The listed fields are those that the simulator reads from checkpoint lease
 * messages.
 */
export interface ObservedMessage {
  readonly type?: string;
  readonly nonce?: number;
  readonly at?: Cursor;
  readonly root?: ChunkName;
  readonly release?: boolean;
}

/** The checkpoints that a peer offers. */
interface Offer {
  readonly type: 'offer';
  readonly nonce: number;
  readonly checkpoints: readonly { readonly at: Cursor }[];
}

/**
 * The sync messages that this file can falsify: those that carry log entries, checkpoint chunks, or the
 * entries that accompany chunks.
 */
type SyncMessage =
  LogReplayMessage | ChunksAnswer | Offer | { readonly type: 'entries'; readonly message: LogReplayMessage };

/** The fields that are inspected in a peer's request. */
interface PeerRequest {
  readonly type?: string;
  readonly message?: unknown;
  readonly last?: number;
  readonly maxBytes?: number;
}

/**
 * An oversized response has `OVERSIZE_FACTOR` extra entries, and `OVERSIZE_FACTOR` times the requested bytes.
 */
const OVERSIZE_FACTOR = 50;

/** The kinds of false response that a sync provider can send. */
export const LIES = [
  'damaged',
  'empty',
  'cut off',
  'short',
  'stale',
  'overlapping',
  'reordered',
  'wrong term before',
  'silent',
] as const;

export type Lie =
  | (typeof LIES)[number]
  | 'boastful'
  | 'phantoms'
  | 'old session'
  | 'other request'
  | 'never pruned'
  | 'too much';

/** A sync provider that behaves normally until `lie` is set. */
export class FaultyProvider {
  lie: Lie | null = null;
  /** The number of false responses sent. */
  lieCount = 0;
  /**
   * True once the sync provider has sent a false response that a peer may report as wrong. A message for
   * another sync session does not count, because peers silently ignore it.
   */
  mayBeReported = false;
  /** Called with each request that the sync provider receives. */
  onRequest: (message: ObservedMessage, sender: PeerId) => void = () => {};
  /**
   * Builds phantom entries, which are well-formed but were never committed. It is set only if the `phantoms`
   * lie is used.
   */
  framer: Framer | null = null;
  readonly probe = new ProviderProbe();
  #earlierEntryRuns: EntryRun[] = [];
  #earlierChunks: ChunksAnswer[] = [];

  /** Wraps a sync strategy so that its provider can send false responses. */
  wrap<Machine extends AnyStateMachine, Message>(
    strategy: StateSync<Machine, Message>,
  ): StateSync<Machine, Message> {
    return {
      ...strategy,
      createProvider: (context) => {
        const provider = strategy.createProvider(context);
        this.probe.register(strategy.name, provider as never, () => this.#wrapContext(context) as never);
        return this.#wrapProvider(provider);
      },
    };
  }

  #wrapProvider<Machine extends AnyStateMachine, Message>(
    honest: SyncProvider<Machine, Message>,
  ): SyncProvider<Machine, Message> {
    const { poll, receive } = honest;
    return new Proxy(honest, {
      get: (target, name) => {
        if (name === 'poll') return (cx: object) => poll?.call(target, this.#wrapContext(cx) as never);
        if (name === 'receive') {
          return (message: Message, sender: PeerId, cx: object) => {
            this.onRequest(message as ObservedMessage, sender);
            const heard = this.#enlargeRequest(message);
            return receive.call(target, heard, sender, this.#wrapContext(cx) as never);
          };
        }
        const value: unknown = Reflect.get(target, name, target);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
  }

  /** Wraps the context to intercept responses. */
  #wrapContext(context: object): object {
    return new Proxy(context, {
      get: (target, name) => {
        const value: unknown = Reflect.get(target, name, target);
        if (typeof value !== 'function') return value;
        const call = value.bind(target);
        if (name !== 'sendTo') return call;
        return forwardingTo([value], (peer: PeerId, message: SyncMessage): boolean => {
          if (this.probe.takesResponse(message)) return true;
          const output = this.#responsesFor(message);
          for (const each of output.slice(0, -1)) call(peer, each);
          const last = output.at(-1);
          return last === undefined || call(peer, last);
        });
      },
    });
  }

  /** Produces oversized responses by enlarging the request before the sync provider sees it. */
  #enlargeRequest<Message>(message: Message): Message {
    const { type, message: inner, last, maxBytes = 0 } = message as PeerRequest;
    if (this.lie !== 'too much') return message;
    if (type === 'entries') return { ...message, message: this.#enlargeRequest(inner) };
    if (type !== 'fetch') return message;
    this.lieCount += 1;
    this.mayBeReported = true;
    return {
      ...message,
      maxBytes: OVERSIZE_FACTOR * maxBytes,
      ...(last !== undefined && { last: last + OVERSIZE_FACTOR }),
    };
  }

  #responsesFor(message: SyncMessage): readonly SyncMessage[] {
    const { lie } = this;
    if (message.type === 'entries')
      return this.#responsesFor(message.message).map((output) => ({
        ...message,
        message: output as LogReplayMessage,
      }));
    const tampered = this.#falsify(message);
    if (tampered === null || lie === null) return [message];
    this.lieCount += 1;
    if (lie !== 'old session') this.mayBeReported = true;
    return tampered;
  }

  /** Returns the false messages to send instead, or null to send the real one. */
  #falsify(message: SyncMessage): readonly SyncMessage[] | null {
    const { lie } = this;
    // Claim to have the whole log. When asked for pruned entries, the sync provider then reports that it
    // lacks them.
    if (lie === 'never pruned') return message.type === 'available' ? [{ ...message, first: 1 }] : null;
    if (lie === 'boastful') {
      if (message.type === 'available') return [{ ...message, last: message.last + 1_000_000 }];
      if (message.type === 'offer') return [inflateOffer(message)];
      return null;
    }
    // Sync session nonces are random, so a nonce that is off by one almost never belongs to a real session.
    if (lie === 'old session' && (message.type === 'available' || message.type === 'offer'))
      return [{ ...message, nonce: Math.max(1, message.nonce - 1) }, message];
    if (lie === 'other request' && (message.type === 'run' || message.type === 'parts'))
      return [{ ...message, id: message.id + 1 }];
    if (message.type === 'run') {
      const earlier = this.#earlierEntryRuns;
      this.#earlierEntryRuns = [...earlier.slice(-3), message];
      return lie && this.#tamper(lie, message, earlier);
    }
    if (message.type === 'parts') {
      const earlier = this.#earlierChunks;
      const { type, nonce, id, parts } = message;
      // The chunks are copied, because the provider reuses their buffers.
      this.#earlierChunks = [
        ...earlier.slice(-3),
        { type, nonce, id, parts: parts.map((part) => part.slice()) },
      ];
      return lie && falsifyChunks(lie, message, earlier);
    }
    return null;
  }

  #tamper(lie: Lie, message: EntryRun, earlier: readonly EntryRun[]): readonly LogReplayMessage[] | null {
    const { frames, nonce, id, first } = message;
    const entries = readFrames(frames);
    const before = earlier.at(-1);
    switch (lie) {
      case 'damaged': {
        const copy = frames.slice();
        copy[copy.length - 1] = (copy.at(-1) ?? 0) ^ 1;
        return [{ ...message, frames: copy }];
      }
      case 'empty':
        return [{ ...message, frames: new Uint8Array(0) }];
      case 'cut off':
        return [{ ...message, frames: frames.subarray(0, frames.length - 5) }];
      case 'short':
        return [{ ...message, frames: joinFrames(entries.slice(0, 1)) }];
      case 'stale':
        return before === undefined ? null : [{ ...before, nonce, id }];
      case 'overlapping':
        if (before?.nonce !== nonce) return null;
        return [
          { ...message, first: before.first, frames: joinFrames([...readFrames(before.frames), ...entries]) },
        ];
      case 'reordered':
        return entries.length < 2 ? null : [{ ...message, frames: joinFrames(entries.toReversed()) }];
      case 'wrong term before':
        return [{ ...message, prevTerm: message.prevTerm + 1 }];
      case 'phantoms':
        return [{ ...message, frames: joinFrames(this.#forgeEntries(entries)) }];
      case 'old session': {
        const old = earlier.filter((run) => run.nonce !== nonce).map((run) => ({ ...run, id, first }));
        return old.length === 0 ? null : [...old, message];
      }
      default:
        return [];
    }
  }

  /**
   * Builds well-formed entries of this cluster, with valid checksums, that a deposed leader might have
   * written.
   */
  #forgeEntries(entries: readonly Entry[]): readonly Entry[] {
    const { framer } = this;
    if (framer === null) throw new Error('phantom entries need a framer');
    return entries.flatMap((entry) => {
      const draft = { kind: entry.kind, payload: payloadOf(entry) };
      return framer.seal([draft], entry.index, Math.max(1, entry.term - 1) as Term, entry.stamp);
    });
  }
}

/** Offers checkpoints that no node has yet. */
function inflateOffer(offer: Offer): Offer {
  const checkpoints = offer.checkpoints.map((each) => ({
    ...each,
    at: { ...each.at, index: (each.at.index + 1_000_000) as Cursor['index'] },
  }));
  return { ...offer, checkpoints };
}
