import {
  type AnyStateMachine,
  ByteReader,
  ByteWriter,
  type Codec,
  type Cursor,
  DecodeError,
  type Entry,
  type Index,
  joinFrames,
  type PeerId,
  SmaltiError,
  type StateSync,
  type SyncProvider,
  type SyncProviderContext,
} from '@smalti/core';
import { type AsyncSessionContext, asyncSession } from '@smalti/sync-kit';

/**
 * A `pull` requests the committed entries from `first` to at most `last`. The reply is either a `run` of
 * frames as stored in the log, or `nothing` with the range that the peer can serve instead. That range is
 * empty if `last` is `first - 1`.
 */
export type MirrorMessage =
  | Readonly<{ kind: 'pull' | 'nothing'; nonce: number; first: number; last: number }>
  | Readonly<{ kind: 'run'; nonce: number; frames: Uint8Array }>;

const KINDS = ['pull', 'run', 'nothing'] as const;

/**
 * The codec for wire version 1. Its input comes from peers, so it accepts only what `encode` writes and
 * throws on anything else.
 */
export const mirrorCodec: Codec<MirrorMessage> = {
  encode(message) {
    const writer = new ByteWriter();
    writer.u8(KINDS.indexOf(message.kind) + 1).varint(message.nonce);
    if (message.kind === 'run') return writer.raw(message.frames).finish();
    return writer.varint(message.first).varint(message.last).finish();
  },
  decode(bytes) {
    const reader = new ByteReader(bytes);
    const kind = KINDS[reader.u8() - 1];
    const nonce = reader.varint();
    if (kind === 'run') return { kind, nonce, frames: reader.raw(reader.remaining) };
    const [first, last] = [reader.varint(), reader.varint()];
    if (kind === undefined || first < 1 || last < first - 1) throw new DecodeError('not a mirror message', 0);
    reader.end(); // Reject trailing bytes.
    return { kind, nonce, first, last };
  },
};

type ProviderContext = SyncProviderContext<AnyStateMachine, MirrorMessage>;

/** The maximum bytes of entries in one reply, and the maximum bytes that the rest of the message adds. */
const RUN_BYTES = 256 * 1024;
const OVERHEAD_BYTES = 32;

/**
 * Runs on every node. It holds at most one reply per peer, which bounds its memory. It needs the whole log,
 * so it has no `safeToPrunePrefix`: unless some strategy allows pruning, nothing is pruned.
 */
class MirrorProvider implements SyncProvider<AnyStateMachine, MirrorMessage> {
  /** The unsent reply for each peer, or null while the log is being read. */
  readonly #answers = new Map<PeerId, MirrorMessage | null>();

  receive(message: MirrorMessage, sender: PeerId, cx: ProviderContext): boolean {
    if (message.kind !== 'pull') return false; // Replies go to this node's session.
    if (this.#answers.get(sender) === null) return true; // Drop a request while a read is in flight.
    const { nonce, first } = message;
    const here = committedRange(cx);
    const nothing: MirrorMessage = { kind: 'nothing', nonce, ...here };
    const last = Math.min(message.last, here.last);
    const readable = here.first <= first && first <= last;
    this.#answers.set(sender, readable ? null : nothing);
    if (!readable) return true; // The next poll sends the reply.
    const maxBytes = Math.min(RUN_BYTES, cx.maxMessageBytes - OVERHEAD_BYTES);
    // The read is asynchronous. Its callback never runs after this provider has stopped.
    cx.log.read(first as Index, last as Index, maxBytes, (error, entries) => {
      if (this.#answers.get(sender) !== null) return; // The peer has disconnected meanwhile.
      const frames = error === null ? joinFrames(entries) : new Uint8Array();
      // A read returns at least one entry, whatever its size, and `sendTo` throws on an oversized message.
      const fits = frames.length > 0 && frames.length <= cx.maxMessageBytes - OVERHEAD_BYTES;
      this.#answers.set(sender, fits ? { kind: 'run', nonce, frames } : nothing);
      cx.wakeAfter(0);
    });
    return true;
  }

  poll(cx: ProviderContext): 'pending' {
    const bonded = new Set(cx.bonds.map(({ id }) => id));
    for (const [peer, answer] of this.#answers) {
      if (!bonded.has(peer) || (answer !== null && cx.sendTo(peer, answer))) this.#answers.delete(peer);
    }
    return 'pending'; // The provider is polled again when it can send.
  }
}

/** Returns the range that this node can serve. Only committed entries may be sent. */
function committedRange({ log, committed }: ProviderContext): { first: number; last: number } {
  const { first, last } = log.available ?? { first: log.base.index + 1, last: log.base.index };
  return { first, last: Math.max(first - 1, Math.min(last, committed.index)) };
}

type SessionContext = AsyncSessionContext<AnyStateMachine, MirrorMessage>;

/** A peer misbehaved or did not reply. The session tries another peer. */
class PeerFailed extends Error {}

/**
 * Runs one sync session on the lagging node. Returns the position reached, or throws the reason for failure.
 */
async function catchUp(cx: SessionContext): Promise<Cursor> {
  /** The peers that have failed since the last progress, with the reasons. */
  const failed = new Map<PeerId, string>();
  const sources = new Map<PeerId, number>();
  let bytesDone = 0;
  // Stop at `position`, because the leader sends later entries itself. `ceiling` keeps rising under load, so
  // the session would never reach it.
  while (cx.verified.index < cx.position.index) {
    const peer = choose(cx, failed);
    try {
      await copyFrom(peer, cx, (entries) => {
        failed.clear();
        sources.set(peer, (sources.get(peer) ?? 0) + entries.length);
        for (const { frame } of entries) bytesDone += frame.length;
        // Report progress to operators. A growing `bytesDone` also resets the no-progress timeout, as
        // appended entries do.
        const unknown = { bytesTotal: null, partsReused: 0, remainingMs: null };
        cx.report({ phase: 'copying', bytesDone, peers: [peer], sources, ...unknown });
      });
    } catch (error) {
      const refused = error instanceof SmaltiError && error.code === 'SYNC_REFUSED';
      if (!refused && !(error instanceof PeerFailed)) throw error; // A bug, or the session has ended.
      failed.set(peer, error.message);
      cx.logger.warn('giving up on a peer', { peer, reason: error.message });
    }
  }
  return cx.verified;
}

/** Chooses a random follower. The leader has other work, so it is the last resort. */
function choose(cx: SessionContext, failed: ReadonlyMap<PeerId, string>): PeerId {
  const left = cx.bonds.map(({ id }) => id).filter((id) => !failed.has(id));
  const followers = left.filter((id) => id !== cx.leader());
  const chosen = followers[Math.floor(cx.random.next() * followers.length)] ?? left[0];
  if (chosen !== undefined) return chosen;
  const why = [...failed].map((entry) => entry.join(': ')).join('; ') || 'no peer is connected';
  const what = `entries ${cx.verified.index + 1} to ${cx.position.index}`;
  throw new SmaltiError('CANNOT_SYNC', `no peer gave ${what} (${why})`);
}

/**
 * Copies entries until the position is reached.
 * @throws PeerFailed, or SmaltiError `SYNC_REFUSED`, if the peer is at fault.
 */
async function copyFrom(peer: PeerId, cx: SessionContext, copied: (entries: readonly Entry[]) => void) {
  let first = cx.verified.index + 1;
  let asked: number | null = await ask(peer, first, cx);
  while (asked !== null) {
    // `verify` also accepts a run of entries that this node already has. Check where the run starts, or a
    // peer that repeats old runs would stall the session forever.
    const entries = cx.verify(await answerOf(peer, asked, cx));
    const end = entries.at(-1);
    if (entries[0]?.index !== first || end === undefined)
      throw new PeerFailed(`its run is not from ${first} on`);
    const durable = cx.append(entries);
    first = end.index + 1;
    // Request the next run while this one is being written.
    asked = end.index < cx.position.index ? await ask(peer, first, cx) : null;
    await durable;
    cx.setCommitted({ index: end.index, term: end.term });
    copied(entries);
  }
}

/**
 * Sends a request and returns its nonce. The reply repeats the nonce, so no stale reply matches, even from an
 * older session.
 */
async function ask(peer: PeerId, first: number, cx: SessionContext): Promise<number> {
  const nonce = Math.floor(cx.random.next() * Number.MAX_SAFE_INTEGER);
  const until = cx.clock.now() + cx.timing.electionMs;
  // Request nothing above `ceiling`, the highest index that may be fetched, because a run of entries that
  // exceeds it is refused as a whole.
  while (!cx.sendTo(peer, { kind: 'pull', nonce, first, last: cx.ceiling })) {
    if (cx.clock.now() >= until) throw new PeerFailed('timed out sending to it');
    await cx.sleep(cx.timing.heartbeatMs);
  }
  return nonce;
}

async function answerOf(peer: PeerId, nonce: number, cx: SessionContext): Promise<Uint8Array> {
  const until = cx.clock.now() + cx.timing.electionMs;
  for (let left = cx.timing.electionMs; left > 0; left = until - cx.clock.now()) {
    const { sender, message } = (await cx.receive(left)) ?? {};
    if (sender !== peer) continue;
    if (!message) throw new PeerFailed('its message is invalid');
    if (message.nonce !== nonce || message.kind === 'pull') continue;
    if (message.kind === 'run') return message.frames;
    throw new PeerFailed(`it has entries ${message.first} to ${message.last}`);
  }
  throw new PeerFailed(`it did not answer within ${cx.timing.electionMs} ms`);
}

/** Catches up from one peer at a time. */
export function mirror(): StateSync<AnyStateMachine, MirrorMessage> {
  return {
    descriptor: { name: 'mirror', version: '0.1.0', contract: 'state-sync', contractVersion: 1 },
    name: 'mirror',
    wireVersions: { min: 1, max: 1 },
    signature: 'example.com/mirror/1',
    messages: () => mirrorCodec,
    createProvider: () => new MirrorProvider(),
    createSession: () => asyncSession(catchUp, { maxQueued: 16 }),
  };
}
