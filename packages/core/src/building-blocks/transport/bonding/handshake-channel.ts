import type { PeerIdentity, Refusal } from '../../../contracts/transport/transport.ts';
import type { Timer } from '../../../ports/clock.ts';
import { Acceptor } from '../handshake/acceptor.ts';
import { sameProcess } from '../handshake/checks.ts';
import { decodeHandshake, encodeHandshake } from '../handshake/message-codec.ts';
import { BOND_ID_BYTES, type HandshakeMessage } from '../handshake/messages.ts';
import { Opener } from '../handshake/opener.ts';
import { BondRefused } from '../refusals.ts';
import type { AttachedGroup } from './attached-group.ts';
import { BondChannel } from './bond-channel.ts';
import { encodeEnd } from './bond-end.ts';
import { type Attempt, keyOfPeer } from './bond-table.ts';
import type { Dial } from './dial.ts';
import type { LinkSession } from './link-session.ts';
import { RecordKind } from './record.ts';

/** A channel of a link on which there is no bond yet. */
export class HandshakeChannel {
  readonly channel: number;
  readonly #session: LinkSession;
  readonly #side: Opener | Acceptor<AttachedGroup>;
  readonly #dial: Dial | null;
  readonly #timer: Timer;
  #group: AttachedGroup | null;
  #attempt: Attempt | null = null;
  /** If set, the bond is ended for this reason as soon as it is established. */
  #endReason: BondRefused | null = null;
  #isFinished = false;

  private constructor(session: LinkSession, channel: number, group: AttachedGroup | null, dial: Dial | null) {
    const { clock, hasher, random, limits } = session.board.parts;
    const binding = session.link.binding();
    const { encryption } = session.link;
    this.#session = session;
    this.channel = channel;
    this.#group = group;
    this.#dial = dial;
    this.#side = group
      ? new Opener({
          credentials: group.credentials,
          hasher,
          random,
          binding,
          encryption,
          approach: (peer, bondId) => this.#registerAttempt(group, peer, bondId),
        })
      : new Acceptor<AttachedGroup>({
          candidates: session.board.groups,
          hasher,
          random,
          binding,
          encryption,
          admit: (group, proven, previous) => {
            this.#endReason = group.table.endOf(proven.peer);
            if (this.#endReason === null) group.table.admit(group.credentials.local(), proven, previous);
          },
        });
    this.#timer = clock.setTimer(limits.handshakeMs, () => this.#onTimeout(limits.handshakeMs));
  }

  /** Creates the channel for an outgoing handshake. */
  static opening(session: LinkSession, channel: number, group: AttachedGroup, dial: Dial): HandshakeChannel {
    return new HandshakeChannel(session, channel, group, dial);
  }

  /** Creates the channel for an incoming handshake. */
  static accepting(session: LinkSession, channel: number): HandshakeChannel {
    return new HandshakeChannel(session, channel, null, null);
  }

  /** Sends the first message. Called on the opening side. */
  start(): void {
    if (this.#side instanceof Opener) this.#sendHandshake(this.#side.start());
  }

  /** Handles a handshake message from the peer. */
  receive(body: Uint8Array): void {
    try {
      const message = decodeHandshake(body);
      if (message.kind === 'refuse') {
        this.#fail(new BondRefused(message.code, message.detail, { quiet: message.quiet }), false);
        return;
      }
      const { reply, proven } = this.#side.receive(message);
      if (this.#side instanceof Acceptor) this.#group = this.#side.candidate;
      if (reply) this.#sendHandshake(reply);
      if (!proven) return;
      const group = this.#group;
      if (!group || group.closed)
        throw new BondRefused('DEPARTED', 'the node is leaving the group or shutting down');
      if (this.#endReason !== null) {
        this.#endAfterAuth(this.#endReason);
        return;
      }
      this.#finish();
      const bond = new BondChannel(this.#session, this.channel, proven, this.#dial !== null);
      this.#dial?.rests(keyOfPeer(proven.peer));
      this.#session.succeeded(this, bond, group, proven.secret);
    } catch (error) {
      if (!(error instanceof BondRefused)) throw error;
      if (this.#side instanceof Acceptor) this.#group = this.#side.candidate;
      this.#fail(error, true);
    }
  }

  /** Aborts the handshake and sends the reason to the peer. */
  refuse(code: Refusal['code'], detail: string): void {
    this.#fail(new BondRefused(code, detail), true);
  }

  /** Aborts the handshake because the link has ended. */
  lost(code: Refusal['code'], detail: string): void {
    this.#fail(new BondRefused(code, detail), false);
  }

  /** Aborts the handshake without notifying the peer. */
  cancel(): void {
    this.#finish();
  }

  #registerAttempt(group: AttachedGroup, peer: PeerIdentity, bondId: Uint8Array): Uint8Array {
    const attempt: Attempt = {
      peer,
      bondId,
      abandon: () => {
        const why = 'the other connection was kept';
        this.#fail(new BondRefused('ALREADY_BONDED', why, { quiet: true }), true);
      },
    };
    this.#endReason = group.table.endOf(peer);
    if (this.#endReason !== null) return new Uint8Array(BOND_ID_BYTES);
    const previous = group.table.approach(attempt);
    this.#attempt = attempt;
    return previous;
  }

  #onTimeout(ms: number): void {
    this.refuse(
      'HANDSHAKE_TIMEOUT',
      `the handshake timed out after ${ms} ms: the peer is overloaded, paused, or not a Smalti node`,
    );
  }

  #sendHandshake(message: HandshakeMessage): void {
    this.#session.send(RecordKind.handshake, this.channel, encodeHandshake(message));
  }

  /**
   * Ends the bond right after mutual authentication, so that the peer can trust the reason. No local group
   * sees the bond.
   */
  #endAfterAuth(refused: BondRefused): void {
    this.#session.send(RecordKind.end, this.channel, encodeEnd(refused.code, refused.told));
    this.#fail(refused, false);
  }

  /** Marks the handshake as finished. Returns false if it had already finished. */
  #finish(): boolean {
    if (this.#isFinished) return false;
    this.#isFinished = true;
    this.#timer.cancel();
    if (this.#attempt) this.#group?.table.settled(this.#attempt);
    return true;
  }

  #fail(refused: BondRefused, notifyPeer: boolean): void {
    if (!this.#finish()) return;
    const { code, told, quiet, message: detail } = refused;
    if (notifyPeer) this.#sendHandshake({ kind: 'refuse', code, quiet, detail: told });
    const { address } = this.#session;
    const claimed = this.#side.claimed;
    const { refusals } = this.#session.board;
    if (!quiet) {
      const refusal: Refusal = { code, detail, address, claimed: claimed?.id ?? null };
      if (!this.#dial) refusals.came(this.#group, refusal);
      else if (this.#group && !this.#dial.stopped) refusals.dialled(this.#group, refusal);
    }
    // A quiet (unreported) refusal that arrives before the challenge has only one cause: the acceptor has
    // recognized that this process dialled itself.
    if (quiet && code === 'ALREADY_BONDED' && claimed === null) this.#dial?.reachedOneself();
    else this.#pauseDial(claimed);
    this.#session.failed(this);
  }

  #pauseDial(claimed: PeerIdentity | null): void {
    const dial = this.#dial;
    if (!dial || !this.#group) return;
    const bond = claimed && this.#group.table.get(keyOfPeer(claimed));
    if (claimed && sameProcess(claimed, this.#group.credentials.local())) dial.reachedOneself();
    else if (bond?.peer.address === dial.address) dial.rests(keyOfPeer(bond.peer));
    else if (bond) dial.restsElsewhere(keyOfPeer(bond.peer));
    else dial.failed();
  }
}
