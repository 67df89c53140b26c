import type { EncryptionPolicy } from '../../../contracts/transport/link.ts';
import type { BondCredentials, PeerIdentity } from '../../../contracts/transport/transport.ts';
import type { Hasher } from '../../../ports/hasher.ts';
import type { Random } from '../../../ports/random.ts';
import type { GroupId } from '../../../vocabulary/ids.ts';
import { BondRefused } from '../refusals.ts';
import { chooseGroup, commonProtocol, groupsOf, keysOf, refuseForeign, refuseOneself } from './checks.ts';
import { plaintextConsent, refusePlaintext, relayAdvice } from './encryption.ts';
import { type Challenge, type HandshakeMessage, NONCE_BYTES, type Open, type Prove } from './messages.ts';
import type { HandshakeResult, HandshakeStep } from './opener.ts';
import { computeProof, deriveBondId, deriveSecret } from './transcript.ts';

/** The dependencies of an acceptor. `C` is the caller's type for a group. */
export interface AcceptorDeps<
  C extends {
    /** The credentials of a group that is open here. */
    readonly credentials: BondCredentials;
  },
> {
  /** The groups that are open here, in the order in which they were opened. */
  readonly candidates: Iterable<C>;
  /** Computes the proofs of the handshake. */
  readonly hasher: Hasher;
  /** Generates the nonce of the handshake. */
  readonly random: Random;
  /** The channel binding: bytes known only to the two ends of the connection, or empty. */
  readonly binding: Uint8Array;
  /** The link's rule for unencrypted connections. By default, they are accepted. */
  readonly encryption?: EncryptionPolicy | undefined;
  /**
   * Called once, after the peer has authenticated and before this side sends its own proof. Throw BondRefused
   * to reject the peer, for example because a live bond with it exists. `previous` is the peer's
   * `Prove.previous`.
   */
  admit(candidate: C, proven: HandshakeResult, previous: Uint8Array): void;
}

/** The acceptor's state after it has sent the challenge. */
interface ChallengedState<C> {
  readonly open: Open;
  readonly challenge: Challenge;
  readonly local: PeerIdentity;
  readonly candidate: C;
}

/** The accepting side of a handshake. Pass each message to `receive`. A throw ends the handshake. */
export class Acceptor<C extends { readonly credentials: BondCredentials }> {
  readonly #deps: AcceptorDeps<C>;
  #state: ChallengedState<C> | null = null;
  #claimedIdentity: PeerIdentity | null = null;
  #candidate: C | null = null;
  #isFinished = false;

  constructor(deps: AcceptorDeps<C>) {
    this.#deps = deps;
  }

  /** The identity that the peer claims, or null until it has sent one. */
  get claimed(): PeerIdentity | null {
    return this.#claimedIdentity;
  }

  /** The group that the peer asked for, or null until it is known. */
  get candidate(): C | null {
    return this.#candidate;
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
      if (!this.#isFinished && message.kind === 'open' && this.#state === null) {
        return { reply: this.#createChallenge(message), proven: null };
      }
      if (!this.#isFinished && message.kind === 'prove' && this.#state !== null) {
        const step = this.#verify(message, this.#state);
        this.#isFinished = true;
        return step;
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

  #createChallenge(open: Open): Challenge {
    const { candidate, group } = this.#findGroup(open);
    this.#candidate = candidate;
    this.#claimedIdentity = open.identity;
    const local = candidate.credentials.local();
    refuseOneself(local, open.identity);
    refuseForeign(local, open.identity);
    commonProtocol(local, open.identity);
    if (group === null)
      throw unknownGroupError(open, 'both nodes belong to the same cluster, but have different group ids');
    const nonce = this.#deps.random.bytes(NONCE_BYTES);
    const consent = plaintextConsent(this.#deps);
    const challenge: Challenge = { kind: 'challenge', group, identity: local, nonce, ...consent };
    this.#state = { open, challenge, local, candidate };
    return challenge;
  }

  #findGroup(open: Open): { candidate: C; group: GroupId | null } {
    this.#claimedIdentity = open.identity;
    const others = new Set<string>();
    let ofNetwork = false;
    for (const candidate of this.#deps.candidates) {
      const { credentials } = candidate;
      if (credentials.network !== open.network) {
        others.add(credentials.network);
        continue;
      }
      ofNetwork = true;
      if (!haveCommon(credentials.groups(), open.groups)) continue;
      return { candidate, group: chooseGroup(groupsOf(credentials), credentials.local(), open) };
    }
    // A node already listens before its log is open, and still listens while its groups close. A peer should
    // treat a node in either state as not listening.
    if (others.size === 0 && !ofNetwork)
      throw new BondRefused(
        'LINK_LOST',
        'the target node has no group open: it is starting or shutting down',
      );
    if (!ofNetwork) {
      const advice = 'give both the same network name, or correct the address';
      throw new BondRefused(
        'WRONG_NETWORK',
        `a node of network "${open.network}" connected, but this node is in "${[...others].join('", "')}": ${advice}`,
        { told: `this node is not in network "${open.network}": ${advice}` },
      );
    }
    throw unknownGroupError(open, 'no group that is open here has that id');
  }

  #verify(prove: Prove, { open, challenge, local, candidate }: ChallengedState<C>): HandshakeStep {
    const { hasher, binding } = this.#deps;
    const { previous, allowsPlaintext } = prove;
    const conversation = { open, challenge, previous, allowsPlaintext, binding };
    const key = keysOf(candidate.credentials).find((each) => {
      const expected = computeProof(hasher, 'opener', each, conversation);
      // Compare every proof, so that timing does not reveal which one matched.
      return prove.proofs.map((proof) => hasher.equal(proof, expected)).includes(true);
    });
    if (!key) {
      const advice = `use the same group key on all nodes, or list both keys during a rotation${relayAdvice(this.#deps)}`;
      throw new BondRefused(
        'BAD_PROOF',
        `${open.identity.id} did not prove that it knows the group key: ${advice}`,
        { told: `the proof matches none of this node's keys: ${advice}` },
      );
    }
    refusePlaintext(this.#deps, local, open.identity, allowsPlaintext === true);
    const proven: HandshakeResult = {
      peer: open.identity,
      group: challenge.group,
      protocol: commonProtocol(local, open.identity),
      bondId: deriveBondId(hasher, open, challenge),
      secret: deriveSecret(hasher, key, conversation),
    };
    this.#deps.admit(candidate, proven, previous);
    return { reply: { kind: 'bonded', proof: computeProof(hasher, 'acceptor', key, conversation) }, proven };
  }
}

/**
 * This function avoids allocations: a node may have thousands of groups, and when a peer starts, the node
 * scans all of them once for each of the peer's groups.
 */
function haveCommon(own: readonly GroupId[], asked: readonly GroupId[]): boolean {
  for (const group of own) if (asked.includes(group)) return true;
  return false;
}

function unknownGroupError(open: Open, why: string): BondRefused {
  const asked = open.groups.map((group) => `${group.slice(0, 16)}…`).join(', ');
  const advice =
    'start both with the same group key, state machine and strategies, or wait until the peer has opened the group';
  return new BondRefused(
    'UNKNOWN_GROUP',
    `${open.identity.id} requested group ${asked}, but ${why}: ${advice}`,
    {
      told: `unknown group: ${advice}`,
    },
  );
}
