import {
  type AnyStateMachine,
  ByteReader,
  ByteWriter,
  type Codec,
  DecodeError,
  type Entry,
  type Index,
  joinFrames,
  type PeerId,
  readFrames,
  type SessionPoll,
  SmaltiError,
  type StateSync,
  type SyncProvider,
  type SyncProviderContext,
  type SyncSession,
  type SyncSessionContext,
} from '@smalti/core';

/** The bugs that can be planted. Without any, this is a simple, correct strategy. */
export interface Bugs {
  /** Never retries a request. */
  readonly asksOnce?: boolean;
  /** Accepts any range of committed entries as the range that it requested. */
  readonly believesAnyRun?: boolean;
  /** Fails at the first rejected entry. */
  readonly diesOfDamage?: boolean;
  /** Fails at the first undecodable message. */
  readonly diesOfGarbage?: boolean;
  readonly neverEnds?: boolean;
  /** Finishes before it has all entries. */
  readonly doneEarly?: boolean;
  /** Never switches from the first peer that it chose. */
  readonly neverSwitchesPeer?: boolean;
  /** Fetches everything before it appends anything. */
  readonly buffersEverything?: boolean;
  /** Keeps working after it is closed. */
  readonly ignoresClose?: boolean;
  /** Uses randomness that is not injected. */
  readonly ownRandomness?: boolean;
  /** Reports decreasing progress. */
  readonly countsBackwards?: boolean;
  /** Requests and accepts entries above `ceiling`, the highest index that may be fetched. */
  readonly aboveCeiling?: boolean;
  /** Decodes any bytes as a message. */
  readonly readsAnything?: boolean;
  /** The strategy's sync provider throws on a request that it cannot serve. */
  readonly providerThrows?: boolean;
  /** Sends requests as often as it can. */
  readonly floodsPeers?: boolean;
  /** Fails with an arbitrary error instead of the reason it cannot sync. */
  readonly throwsPlainError?: boolean;
  /** Asks two peers at once and uses one reply. This is allowed. */
  readonly asksTwo?: boolean;
  /** Has a different name each time it is created. */
  readonly changesItsName?: boolean;
}

export type PlainMessage =
  | { readonly kind: 'get'; readonly id: number; readonly first: number; readonly last: number }
  | { readonly kind: 'give'; readonly id: number; readonly first: number; readonly frames: Uint8Array };

type PendingRequest = Extract<PlainMessage, { kind: 'get' }>;
type Context = SyncSessionContext<AnyStateMachine, PlainMessage>;
type ProviderContext = SyncProviderContext<AnyStateMachine, PlainMessage>;

let instanceCount = 0;

/**
 * Returns a strategy that copies one range of entries at a time, trying the peers in turn and the leader
 * last.
 */
export function plainStrategy(bugs: Bugs = {}): StateSync<AnyStateMachine, PlainMessage> {
  instanceCount += 1;
  return {
    descriptor: { name: 'plain', version: '1.0.0', contract: 'state-sync', contractVersion: 1 },
    name: bugs.changesItsName ? `plain-${instanceCount}` : 'plain',
    wireVersions: { min: 1, max: 1 },
    signature: 'test/plain/1',
    messages: () => createCodec(bugs),
    createProvider: () => new PlainProvider(bugs),
    createSession: (context) => new PlainSession(bugs, context),
  };
}

function createCodec({ readsAnything = false }: Bugs): Codec<PlainMessage> {
  return {
    encode(message) {
      const writer = new ByteWriter().u8(message.kind === 'get' ? 1 : 2);
      writer.varint(message.id).varint(message.first);
      return message.kind === 'get'
        ? writer.varint(message.last).finish()
        : writer.raw(message.frames).finish();
    },
    decode(bytes) {
      if (readsAnything && bytes[0] !== 1 && bytes[0] !== 2) return { kind: 'get', id: 1, first: 1, last: 1 };
      const reader = new ByteReader(bytes);
      const kind = reader.u8();
      const [id, first] = [reader.varint(), reader.varint()];
      if (kind === 2) return { kind: 'give', id, first, frames: reader.raw(reader.remaining) };
      const last = reader.varint();
      if (kind !== 1 || last < first) throw new DecodeError('no message of plain', 0);
      reader.end();
      return { kind: 'get', id, first, last };
    },
  };
}

class PlainProvider implements SyncProvider<AnyStateMachine, PlainMessage> {
  readonly #bugs: Bugs;
  readonly #unsentReplies = new Map<PeerId, PlainMessage>();

  constructor(bugs: Bugs) {
    this.#bugs = bugs;
  }

  poll(cx: ProviderContext): 'pending' {
    for (const [peer, message] of this.#unsentReplies)
      if (cx.sendTo(peer, message)) this.#unsentReplies.delete(peer);
    return 'pending';
  }

  receive(message: PlainMessage, sender: PeerId, cx: ProviderContext): boolean {
    if (message.kind !== 'get') return false;
    const { id, first } = message;
    const last = Math.min(message.last, cx.committed.index);
    const answer = (entries: readonly Entry[]): void => {
      this.#unsentReplies.set(sender, { kind: 'give', id, first, frames: joinFrames(entries) });
      cx.wakeAfter(0);
    };
    if (first <= cx.log.base.index || last < first) {
      if (this.#bugs.providerThrows) throw new Error('nobody asks for that');
      answer([]);
      return true;
    }
    cx.log.read(first as Index, last as Index, cx.maxMessageBytes - 32, (_, entries) =>
      answer(entries ?? []),
    );
    return true;
  }
}

class PlainSession implements SyncSession<AnyStateMachine, PlainMessage> {
  readonly #bugs: Bugs;
  readonly #backoffUntil = new Map<PeerId, number>();
  #pendingRequest: { readonly peer: PeerId; readonly question: PendingRequest; readonly at: number } | null =
    null;
  #appendsInFlight = 0;
  #hoardedEntries: Entry[] = [];
  #believed = 0;
  #bytes = 0;
  #pinnedPeer: PeerId | null = null;

  constructor(bugs: Bugs, cx: Context) {
    this.#bugs = bugs;
    if (!bugs.ignoresClose) return;
    const loop = async (): Promise<void> => {
      // Ignore the abort signal.
      for (let n = 0; n < 1_000_000; n++) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    };
    cx.start(loop, 'loop');
  }

  readonly #waiting: (() => void)[] = [];

  poll(cx: Context): SessionPoll {
    const { position, verified } = cx;
    if (this.#appendsInFlight > 0) return 'pending';
    const short = this.#bugs.doneEarly ? 200 : 0;
    if (!this.#bugs.neverEnds && verified.index + short >= position.index) return { done: cx.log.last };
    if (this.#bugs.neverEnds && verified.index >= position.index) return 'pending';
    if (this.#bugs.believesAnyRun && this.#believed >= position.index - verified.index && this.#believed > 0)
      return 'pending';
    const now = cx.clock.now();
    if (this.#pendingRequest !== null && now - this.#pendingRequest.at >= cx.timing.electionMs) {
      if (this.#bugs.asksOnce) return 'pending';
      if (this.#bugs.throwsPlainError) return { failed: new Error('no answer') as SmaltiError };
      this.#backOff(this.#pendingRequest.peer, cx);
    }
    if (this.#pendingRequest === null) this.#sendRequest(cx);
    else if (this.#bugs.floodsPeers) cx.sendTo(this.#pendingRequest.peer, this.#pendingRequest.question);
    cx.wakeAfter(this.#bugs.floodsPeers ? 2 : cx.timing.heartbeatMs);
    return 'pending';
  }

  receive(message: PlainMessage, sender: PeerId, cx: Context): void {
    const asked = this.#pendingRequest;
    if (
      asked === null ||
      message.kind !== 'give' ||
      asked.peer !== sender ||
      asked.question.id !== message.id
    )
      return;
    const entries = this.#decodeEntries(message.frames, cx);
    const begins = entries?.[0]?.index;
    const fits = this.#bugs.believesAnyRun || begins === asked.question.first;
    if (entries === null || entries.length === 0 || !fits) {
      this.#backOff(sender, cx);
      return;
    }
    this.#pendingRequest = null;
    this.#hoardedEntries.push(...entries);
    const end = this.#hoardedEntries.at(-1) as Entry;
    if (this.#bugs.buffersEverything && end.index < cx.position.index) return;
    const run = this.#hoardedEntries;
    this.#hoardedEntries = [];
    this.#believed += this.#bugs.believesAnyRun ? entries.length : 0;
    this.#append(run, cx);
  }

  unreadable(sender: PeerId, cx: Context): void {
    if (this.#bugs.diesOfGarbage) throw new Error('what is that?');
    if (this.#pendingRequest?.peer === sender) this.#backOff(sender, cx);
  }

  #append(run: readonly Entry[], cx: Context): void {
    this.#appendsInFlight += 1;
    const end = run.at(-1) as Entry;
    cx.append(run, (error) => {
      this.#appendsInFlight -= 1;
      if (error !== null) return;
      if (end.index <= cx.verified.index) cx.setCommitted({ index: end.index, term: end.term });
      for (const { frame } of run) this.#bytes += frame.length;
      const bytesDone = this.#bugs.countsBackwards ? 10_000_000 - this.#bytes : this.#bytes;
      const unknown = { bytesTotal: null, partsReused: 0, remainingMs: null };
      cx.report({ phase: 'copying', bytesDone, peers: [], sources: new Map(), ...unknown });
    });
  }

  #decodeEntries(frames: Uint8Array, cx: Context): readonly Entry[] | null {
    if (this.#bugs.aboveCeiling) return readFrames(frames);
    try {
      return cx.verify(frames);
    } catch (error) {
      if (this.#bugs.diesOfDamage || !(error instanceof SmaltiError)) throw error;
      return null;
    }
  }

  #backOff(peer: PeerId, cx: Context): void {
    this.#pendingRequest = null;
    // Skip the peer long enough for all others to be asked, including the leader.
    this.#backoffUntil.set(peer, cx.clock.now() + 8 * cx.timing.electionMs);
  }

  #sendRequest(cx: Context): void {
    const now = cx.clock.now();
    const peer = this.#choosePeer(cx, now);
    if (peer === undefined) return;
    const first = (this.#hoardedEntries.at(-1)?.index ?? cx.verified.index) + 1;
    const last = cx.ceiling + (this.#bugs.aboveCeiling ? 1000 : 0);
    const id = 1 + Math.floor(cx.random.next() * 1_000_000_000);
    const question: PendingRequest = { kind: 'get', id, first, last };
    const second = this.#bugs.asksTwo ? cx.bonds.find(({ id: other }) => other !== peer) : undefined;
    if (second !== undefined) cx.sendTo(second.id, question);
    if (cx.sendTo(peer, question)) this.#pendingRequest = { peer, question, at: now };
    else this.#backOff(peer, cx);
  }

  #choosePeer(cx: Context, now: number): PeerId | undefined {
    if (this.#bugs.neverSwitchesPeer && this.#pinnedPeer !== null) return this.#pinnedPeer;
    const awake = cx.bonds.map(({ id }) => id).filter((id) => (this.#backoffUntil.get(id) ?? 0) <= now);
    const followers = awake.filter((id) => id !== cx.leader());
    const from = followers.length > 0 ? followers : awake;
    const chance = this.#bugs.ownRandomness ? Math.random() : cx.random.next();
    const chosen = from[Math.floor(chance * from.length)];
    this.#pinnedPeer = chosen ?? null;
    return chosen;
  }
}
