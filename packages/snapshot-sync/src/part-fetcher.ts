import type { PartName, PeerId } from '@smalti/core';
import { Courtesy, choosePeer, KnownPeers, type Request, RequestTable } from '@smalti/sync-kit';
import type { SessionContext } from './context.ts';
import { MAX_NAMES, type Offer, type Offered, PARTS_OVERHEAD_BYTES, type Parts } from './messages.ts';
import type { MissingParts } from './missing-parts.ts';
import { entrySettings, type Settings } from './options.ts';

/** All parts are at one position: a peer has the checkpoint, or it has not. */
const HERE = { first: 0, last: 0 };
/** Of an answer at its longest: what a peer is asked for at least, however slow it is, and what at first. */
const LEAST_SHARE = 1 / 32;
const FIRST_SHARE = 1 / 8;
/** What is left is divided among all, but into no smaller pieces than so many parts. */
const LEAST_NAMES = 16;

/** Asks peers for parts: as long as there are parts to ask for, peers to ask and room for the answers. */
export class PartFetcher {
  readonly #settings: Settings;
  readonly #nonce: number;
  readonly #peers: KnownPeers;
  readonly #requests: RequestTable;
  readonly #courtesy: Courtesy;
  /** By the id of the request, as long as it may be answered. */
  readonly #names = new Map<number, readonly PartName[]>();
  /** In how many requests that are waited for a part is. */
  readonly #asked = new Map<PartName, number>();
  /** Which parts a peer said it lacks, and until when that is believed. */
  readonly #lacks = new Map<PeerId, Map<PartName, number>>();
  readonly #offers = new Map<PeerId, readonly Offered[]>();
  /** How many parts came from whom. */
  readonly sources = new Map<PeerId, number>();
  /** The index of the youngest checkpoint that was announced. */
  #announced: number;
  /** Rounds of questions since somebody could be asked for parts. */
  #rounds = 0;
  /** Since when somebody answers and nobody has what is missing, or null. */
  #unservedSince: number | null = null;

  constructor(settings: Settings, nonce: number, cx: SessionContext) {
    const { heartbeatMs, electionMs } = cx.timing;
    const capMs = settings.fetchTimeoutMs;
    this.#settings = settings;
    this.#nonce = nonce;
    this.#announced = cx.anchor?.at.index ?? Number.POSITIVE_INFINITY;
    this.#peers = new KnownPeers({
      slowRestMs: Math.min(capMs, 2 * heartbeatMs),
      wrongRestMs: Math.min(capMs, 2 * electionMs),
      maxRestMs: Math.min(capMs, 16 * electionMs),
      wrongLimit: 3,
      leastShare: LEAST_SHARE,
      firstShare: FIRST_SHARE,
    });
    this.#requests = new RequestTable({
      silenceMs: Math.min(capMs, electionMs),
      capMs,
      hedgeMs: 2 * heartbeatMs,
    });
    this.#courtesy = new Courtesy(entrySettings(settings), cx.ceiling, cx.timing, cx.clock.now(), 'parts');
  }

  /** Whom it waits for. */
  get busy(): readonly PeerId[] {
    return [...new Set(this.#requests.live.map(({ peer }) => peer))];
  }

  /** What peers say they have, for people. */
  get offers(): ReadonlyMap<PeerId, readonly Offered[]> {
    return this.#offers;
  }

  /** What a peer says of that checkpoint, or null while nobody has offered it. */
  offerOf(root: PartName): Offered | null {
    return [...this.#offers.values()].flat().find((each) => each.root === root) ?? null;
  }

  /** For how many milliseconds all who answer have lacked what is missing. */
  unservedMs(now: number): number {
    return this.#unservedSince === null ? 0 : now - this.#unservedSince;
  }

  /** Peers that have the checkpoint. */
  servers(root: PartName): readonly PeerId[] {
    return this.#peers.bonded.filter((peer) => this.#offers.get(peer)?.some((each) => each.root === root));
  }

  poll(missingParts: MissingParts, cx: SessionContext): void {
    const now = cx.clock.now();
    for (const peer of this.#peers.meet(cx.bonds).left) this.#forget(peer, missingParts);
    for (const request of this.#requests.expire(now)) {
      this.#peers.slow(request.peer, now);
      this.#giveBack(request, missingParts);
    }
    for (const id of this.#names.keys()) if (this.#requests.find(id) === undefined) this.#names.delete(id);
    this.#noticeAnchor(cx);
    this.#courtesy.notice(cx.ceiling, now);
    this.#hedge(missingParts, cx);
    this.#plan(missingParts, cx);
    this.#ask(cx);
    this.#notice(missingParts, now);
    this.#wake(cx, now);
  }

  /** What is fetched is another checkpoint now. */
  moved(missingParts: MissingParts, now: number): void {
    this.#asked.clear();
    this.#lacks.clear();
    this.#unservedSince = null;
    for (const peer of this.#peers.bonded) {
      this.#requests.giveUp(peer);
      if (this.#offers.has(peer)) this.#says(peer, missingParts, now);
    }
  }

  takeOffer(message: Offer, sender: PeerId, missingParts: MissingParts, cx: SessionContext): void {
    if (message.nonce !== this.#nonce) return;
    this.#offers.set(sender, message.checkpoints);
    this.#says(sender, missingParts, cx.clock.now());
  }

  /** Parts of a peer. Those of others' sessions, and those that nobody waits for, change nothing. */
  takeParts(message: Parts, sender: PeerId, missingParts: MissingParts, cx: SessionContext): void {
    const request = message.nonce === this.#nonce ? this.#requests.find(message.id) : undefined;
    const names = this.#names.get(message.id);
    if (request === undefined || names === undefined) return;
    if (request.peer !== sender) {
      this.blame(sender, `it answers request ${message.id}, which was not asked of it`, missingParts, cx);
      return;
    }
    const now = cx.clock.now();
    const inTime = this.#requests.live.includes(request);
    this.#requests.answered(request, now);
    this.#names.delete(request.id);
    if (inTime) for (const name of names) this.#uncover(name);
    const wrong = this.#keep(names, message.parts, request, missingParts, cx);
    for (const name of names) if (!this.#asked.has(name)) missingParts.back(name);
    // Twice as much at a time is then still far from silence. An answer that is short by itself tells nothing.
    const bytes = message.parts.reduce((sum, { length }) => sum + length, 0);
    const quick = inTime && 2 * bytes >= request.bytes && now - request.sentAt <= cx.timing.electionMs / 4;
    if (wrong === null) this.#peers.good(sender, quick);
    else this.blame(sender, wrong, missingParts, cx);
  }

  /** A peer's answer was wrong: what it was asked goes to others, and after a few of them everything. */
  blame(peer: PeerId, reason: string, missingParts: MissingParts, cx: SessionContext): void {
    cx.logger.warn('a peer gave a wrong answer', { peer, reason });
    if (!this.#peers.wrong(peer, cx.clock.now())) return;
    for (const request of this.#requests.giveUp(peer)) this.#giveBack(request, missingParts);
  }

  /** Which request its message answers is not known: all go elsewhere. */
  unreadable(peer: PeerId, missingParts: MissingParts, cx: SessionContext): void {
    this.blame(peer, 'a message that cannot be read', missingParts, cx);
    for (const request of this.#requests.giveUp(peer)) this.#giveBack(request, missingParts);
  }

  /** Keeps what is good, and says what was wrong, or null. */
  #keep(
    names: readonly PartName[],
    parts: readonly Uint8Array[],
    request: Request,
    missingParts: MissingParts,
    cx: SessionContext,
  ): string | null {
    const { peer, bytes: most } = request;
    if (parts.length > names.length) return `${parts.length} parts, where ${names.length} were asked for`;
    const now = cx.clock.now();
    const all = parts.reduce((sum, { length }) => sum + length, 0);
    if (parts.length > 1 && all > most) return `${all} bytes, more than asked for`;
    let wrong: string | null = null;
    let kept = 0;
    for (const [i, bytes] of parts.entries()) {
      const name = names[i] as PartName;
      if (bytes.length === 0) {
        // It can be honest, and is worth a look all the same: its disk has rotted, or somebody plays with us. Once is enough.
        if (!this.#lacks.has(peer)) {
          cx.logger.warn('a peer does not have a part of what it offered', { peer, part: name });
        }
        this.#lack(peer, name, now + 2 * cx.timing.electionMs);
        continue;
      }
      const arrival = missingParts.arrived(name, bytes);
      if (arrival === 'good') kept += 1;
      if (arrival === 'damaged') wrong = `part ${name} is damaged`;
    }
    if (kept > 0) this.#unservedSince = null;
    this.sources.set(peer, (this.sources.get(peer) ?? 0) + kept);
    this.#courtesy.received(parts.length, all, now);
    this.#courtesy.answered(request, all, now);
    return wrong;
  }

  /** Asks a second peer for what the first has not answered in good time. Whoever is first wins. */
  #hedge(missingParts: MissingParts, cx: SessionContext): void {
    const now = cx.clock.now();
    for (const request of this.#requests.worthHedging(now)) {
      const names = (this.#names.get(request.id) ?? []).filter((name) => missingParts.needs(name));
      if (names.length === 0) continue;
      const peer = this.#choose(new Set([request.peer]), cx);
      if (peer !== null) this.#send(peer, names, request.id, cx);
    }
  }

  /** Divides what is missing among the peers. */
  #plan(missingParts: MissingParts, cx: SessionContext): void {
    const now = cx.clock.now();
    const full = new Set<PeerId>();
    while (missingParts.wanted > 0 && this.#courtesy.waitMs(now) === 0) {
      const peer = this.#choose(full, cx);
      if (peer === null) return;
      const each = Math.ceil(missingParts.wanted / this.#peers.servers(0, now).length);
      const most = Math.min(Math.max(LEAST_NAMES, each), MAX_NAMES);
      const lacks = this.#lacks.get(peer);
      const names = missingParts.pick(
        most,
        this.#batchBytes(peer, cx),
        (name) => (lacks?.get(name) ?? 0) <= now,
      );
      if (names.length > 0 && this.#send(peer, names, null, cx)) continue;
      for (const name of names) missingParts.back(name);
      full.add(peer);
    }
  }

  /** Whom to ask next, the leader last. */
  #choose(except: ReadonlySet<PeerId>, cx: SessionContext): PeerId | null {
    const now = cx.clock.now();
    const leader = cx.leader();
    const able = this.#peers.servers(0, now);
    const others = able.filter((id) => id !== leader);
    // Whoever is the first to say what it has must not get all the work, and the leader none before the others.
    const early = this.#peers.awaits(now, cx.timing.heartbeatMs);
    const limit = early ? 1 : this.#courtesy.requestsPerPeer(now);
    return choosePeer({
      servers: others.length === 0 || this.#courtesy.mayAskLeader(now) ? able : others,
      lastResort: leader,
      limit,
      inFlight: (id) => this.#requests.inFlight(id) + Math.min(this.#requests.late(id), limit - 1),
      except: early ? new Set([...except, leader]) : except,
    });
  }

  #batchBytes(peer: PeerId, cx: SessionContext): number {
    const most = Math.min(this.#settings.batchBytes, cx.maxMessageBytes - PARTS_OVERHEAD_BYTES);
    const share = Math.floor(most * this.#peers.share(peer));
    return Math.max(1, Math.min(this.#courtesy.batchBytes(cx.clock.now()), share));
  }

  #send(peer: PeerId, names: readonly PartName[], hedgeOf: number | null, cx: SessionContext): boolean {
    const bytes = this.#batchBytes(peer, cx);
    const id = this.#requests.nextId;
    if (!cx.sendTo(peer, { type: 'fetch', nonce: this.#nonce, id, names, maxBytes: bytes })) return false;
    this.#requests.add({ peer, span: HERE, bytes, sentAt: cx.clock.now() }, hedgeOf);
    this.#names.set(id, names);
    for (const name of names) this.#asked.set(name, (this.#asked.get(name) ?? 0) + 1);
    this.#courtesy.asked(names.length, bytes, peer === cx.leader());
    return true;
  }

  /** Asks who should be asked what they have: while nobody can be asked for parts, again and again, ever more seldom. */
  #ask(cx: SessionContext): void {
    const now = cx.clock.now();
    const { heartbeatMs, electionMs } = cx.timing;
    const urgent = this.#peers.servers(0, now).length === 0;
    if (!urgent) this.#rounds = 0;
    const leastMs = Math.min(2 * electionMs, heartbeatMs * 2 ** Math.min(this.#rounds, 16));
    const peers = this.#peers.toAsk(now, 2 * electionMs, leastMs, urgent);
    for (const peer of peers) {
      if (cx.sendTo(peer, { type: 'ask', nonce: this.#nonce })) this.#peers.asked(peer, now);
    }
    if (urgent && peers.length > 0) this.#rounds += 1;
  }

  /** Each younger checkpoint brings the moment nearer at which the one that is fetched cannot be installed any more. */
  #noticeAnchor({ anchor }: SessionContext): void {
    if (anchor === null) return;
    if (anchor.at.index > this.#announced) this.#courtesy.hurry();
    this.#announced = anchor.at.index;
  }

  #notice(missingParts: MissingParts, now: number): void {
    const { bonded } = this.#peers;
    const answered = bonded.filter((peer) => this.#offers.has(peer));
    const able = answered.filter((peer) => this.#peers.available(peer) !== null);
    const { live } = this.#requests;
    const stuck =
      able.every((peer) => this.#lacks.has(peer)) &&
      (missingParts.wanted > 0 || live.length > 0) &&
      !missingParts.full &&
      live.every((request) => this.#isVain(request));
    const unserved = answered.length > 0 && (able.length === 0 || stuck);
    this.#unservedSince = unserved ? (this.#unservedSince ?? now) : null;
  }

  /** True if that peer has said before that it lacks all of it. */
  #isVain({ id, peer }: Request): boolean {
    const lacks = this.#lacks.get(peer);
    return this.#names.get(id)?.every((name) => lacks?.has(name)) ?? true;
  }

  #wake(cx: SessionContext, now: number): void {
    const { heartbeatMs, electionMs } = cx.timing;
    const soon = this.#requests.live.length > 0 || this.#peers.servers(0, now).length === 0;
    const usual = now + (soon ? heartbeatMs : electionMs);
    const pause = this.#courtesy.leastWaitMs(now);
    const free = pause > 0 ? now + pause : usual;
    const times = [usual, free, this.#requests.nextAt(now) ?? usual, this.#peers.nextRestEnd(now) ?? usual];
    cx.wakeAfter(Math.max(1, Math.min(...times) - now));
  }

  #says(peer: PeerId, missingParts: MissingParts, now: number): void {
    const has = this.#offers.get(peer)?.some(({ root }) => root === missingParts.anchor.root) ?? false;
    this.#peers.says(peer, has ? HERE : null, now);
  }

  #lack(peer: PeerId, name: PartName, until: number): void {
    const lacks = this.#lacks.get(peer) ?? new Map<PartName, number>();
    this.#lacks.set(peer, lacks.set(name, until));
    this.#peers.corrects(peer, this.#peers.available(peer));
  }

  /** A peer has left: no answer of it will come. */
  #forget(peer: PeerId, missingParts: MissingParts): void {
    for (const request of this.#requests.drop(peer)) this.#giveBack(request, missingParts);
    this.#lacks.delete(peer);
    this.#offers.delete(peer);
  }

  /** What was asked there is to be asked elsewhere, unless it was already. */
  #giveBack({ id }: Request, missingParts: MissingParts): void {
    for (const name of this.#names.get(id) ?? []) {
      this.#uncover(name);
      if (!this.#asked.has(name)) missingParts.back(name);
    }
  }

  #uncover(name: PartName): void {
    const count = this.#asked.get(name) ?? 0;
    if (count > 1) this.#asked.set(name, count - 1);
    else this.#asked.delete(name);
  }
}
