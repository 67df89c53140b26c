import type { EncryptionPolicy } from '../../../contracts/transport/link.ts';
import type { BondCredentials, PeerIdentity } from '../../../contracts/transport/transport.ts';
import type { Hasher } from '../../../ports/hasher.ts';
import type { Random } from '../../../ports/random.ts';
import type { GroupId } from '../../../vocabulary/ids.ts';
import { BondRefused } from '../refusals.ts';
import { commonProtocol, groupsOf, keysOf, refuseForeign, refuseOneself } from './checks.ts';
import { plaintextConsent, refusePlaintext, relayAdvice } from './encryption.ts';
import { type Challenge, type HandshakeMessage, NONCE_BYTES, type Open, type Prove } from './messages.ts';
import { computeProof, deriveBondId, deriveSecret } from './transcript.ts';

/** The result of a successful handshake. */
export interface HandshakeResult {
  readonly peer: PeerIdentity;
  readonly group: GroupId;
  /** The group protocol version to speak. */
  readonly protocol: number;
  /** The bond's id. It is the same on both sides, and is not secret. */
  readonly bondId: Uint8Array;
  /** 32 bytes that only the two sides know. */
  readonly secret: Uint8Array;
}

/**
 * The result of handling one message: the reply to send, and the authenticated peer once the handshake is
 * complete.
 */
export interface HandshakeStep {
  readonly reply: HandshakeMessage | null;
  readonly proven: HandshakeResult | null;
}

/** The dependencies of an opener. */
export interface OpenerDeps {
  /** The credentials with which this side authenticates. */
  readonly credentials: BondCredentials;
  /** Computes the proofs of the handshake. */
  readonly hasher: Hasher;
  /** Generates the nonce of the handshake. */
  readonly random: Random;
  /** The channel binding: bytes known only to the two ends of the connection, or empty. */
  readonly binding: Uint8Array;
  /** The link's rule for unencrypted connections. By default, they are accepted. */
  readonly encryption?: EncryptionPolicy | undefined;
  /**
   * Called once, when the peer has claimed an identity but not yet authenticated. Returns the value for
   * `Prove.previous`, or throws BondRefused, for example because a bond with the peer exists.
   */
  approach(peer: PeerIdentity, bondId: Uint8Array): Uint8Array;
}

/**
 * The dialling side of a handshake. Call `start`, then pass each message to `receive`. A throw ends the
 * handshake, and its code is sent to the peer.
 */
export class Opener {
  readonly #deps: OpenerDeps;
  readonly #ownIdentity: PeerIdentity;
  readonly #open: Open;
  #challenge: Challenge | null = null;
  #previousBondId: Uint8Array | null = null;
  #isFinished = false;

  constructor(deps: OpenerDeps) {
    const { credentials } = deps;
    this.#deps = deps;
    this.#ownIdentity = credentials.local();
    this.#open = {
      kind: 'open',
      network: credentials.network,
      groups: groupsOf(credentials),
      identity: this.#ownIdentity,
      nonce: deps.random.bytes(NONCE_BYTES),
    };
  }

  /** The identity that the peer claims, or null until it has sent one. */
  get claimed(): PeerIdentity | null {
    return this.#challenge?.identity ?? null;
  }

  /** The id that the bond will have, or null until the challenge has arrived. */
  get bondId(): Uint8Array | null {
    return this.#challenge && deriveBondId(this.#deps.hasher, this.#open, this.#challenge);
  }

  /** True while this side has sent its proof and waits for the peer's. */
  get proving(): boolean {
    return this.#previousBondId !== null && !this.#isFinished;
  }

  /** The first message. */
  start(): Open {
    return this.#open;
  }

  /**
   * Handles the peer's next message.
   *
   * @throws BondRefused if the handshake fails, including when the peer refuses it.
   */
  receive(message: HandshakeMessage): HandshakeStep {
    try {
      if (message.kind === 'refuse')
        throw new BondRefused(message.code, message.detail, { quiet: message.quiet });
      if (!this.#isFinished && message.kind === 'challenge' && this.#challenge === null) {
        return { reply: this.#answerChallenge(message), proven: null };
      }
      if (!this.#isFinished && message.kind === 'bonded' && this.#challenge && this.#previousBondId) {
        const proven = this.#verify(message.proof, this.#challenge, this.#previousBondId);
        this.#isFinished = true;
        return { reply: null, proven };
      }
      throw new BondRefused(
        'BAD_HANDSHAKE',
        `unexpected handshake message "${message.kind}": the peer has a bug, or the traffic was tampered with`,
      );
    } catch (error) {
      this.#isFinished = true;
      throw error;
    }
  }

  #answerChallenge(challenge: Challenge): Prove {
    const { hasher, credentials, binding } = this.#deps;
    const peer = challenge.identity;
    this.#challenge = challenge;
    refuseOneself(this.#ownIdentity, peer);
    this.#checkGroup(challenge);
    refuseForeign(this.#ownIdentity, peer);
    commonProtocol(this.#ownIdentity, peer);
    refusePlaintext(this.#deps, this.#ownIdentity, peer, challenge.allowsPlaintext === true);
    const previous = this.#deps.approach(peer, deriveBondId(hasher, this.#open, challenge));
    const consent = plaintextConsent(this.#deps);
    const conversation = { open: this.#open, challenge, previous, binding, ...consent };
    this.#previousBondId = previous;
    const proofs = keysOf(credentials).map((key) => computeProof(hasher, 'opener', key, conversation));
    return { kind: 'prove', previous, proofs, ...consent };
  }

  #checkGroup({ group, identity }: Challenge): void {
    const own = this.#open.groups;
    const isInitialized = this.#ownIdentity.cluster !== null;
    // An uninitialized node provisionally accepts an initialized peer's group id. The peer's proof covers
    // that id.
    const fits = isInitialized ? group === own[0] : identity.cluster !== null || own.includes(group);
    if (fits) return;
    throw new BondRefused(
      'UNKNOWN_GROUP',
      `the peer responded for group ${group.slice(0, 16)}…, which is not the requested group: check that both ` +
        'were started with the same group key, state machine and strategies',
    );
  }

  #verify(proof: Uint8Array, challenge: Challenge, previous: Uint8Array): HandshakeResult {
    const { hasher, credentials, binding } = this.#deps;
    const consent = plaintextConsent(this.#deps);
    const conversation = { open: this.#open, challenge, previous, binding, ...consent };
    const key = keysOf(credentials).find((each) =>
      hasher.equal(proof, computeProof(hasher, 'acceptor', each, conversation)),
    );
    if (!key) {
      throw new BondRefused(
        'BAD_PROOF',
        'the peer did not prove that it knows the group key: another program has that address, or the keys ' +
          `differ; use the same group key on all nodes, or list both keys during a rotation${relayAdvice(this.#deps)}`,
      );
    }
    return {
      peer: challenge.identity,
      group: challenge.group,
      protocol: commonProtocol(this.#ownIdentity, challenge.identity),
      bondId: deriveBondId(hasher, this.#open, challenge),
      secret: deriveSecret(hasher, key, conversation),
    };
  }
}
