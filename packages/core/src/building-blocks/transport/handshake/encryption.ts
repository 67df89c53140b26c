import type { EncryptionPolicy } from '../../../contracts/transport/link.ts';
import type { PeerIdentity } from '../../../contracts/transport/transport.ts';
import { BondRefused } from '../refusals.ts';
import { commonProtocol, showPeer } from './checks.ts';

/**
 * The first group protocol whose nodes encrypt their links by default. The proofs cover the protocols that
 * both sides offer, so a relay cannot make a peer look older.
 */
const ENCRYPTING_PROTOCOL = 6;

/** Each side of a handshake has these facts about the encryption of its link. */
interface LinkSecurity {
  readonly binding: Uint8Array;
  readonly encryption?: EncryptionPolicy | undefined;
}

/** Returns the link's policy if the link is unencrypted although both sides could encrypt it. */
function policyAtStake(
  { binding, encryption }: LinkSecurity,
  local: PeerIdentity,
  peer: PeerIdentity,
): EncryptionPolicy | undefined {
  return binding.length === 0 && commonProtocol(local, peer) >= ENCRYPTING_PROTOCOL ? encryption : undefined;
}

/**
 * Returns the field with which this side's message consents to an unencrypted link. It is absent wherever no
 * consent is needed, so that peers of release 0.8.0 get the bytes that they know.
 */
export function plaintextConsent(
  link: LinkSecurity,
  local: PeerIdentity,
  peer: PeerIdentity,
): { readonly allowsPlaintext?: true } {
  return policyAtStake(link, local, peer)?.allowsPlaintext ? { allowsPlaintext: true } : {};
}

/**
 * Refuses an unencrypted link to which neither side consents.
 *
 * @throws BondRefused `VERSION_MISMATCH`, from which `findRunning` concludes that the peer is running.
 */
export function refusePlaintext(
  link: LinkSecurity,
  local: PeerIdentity,
  peer: PeerIdentity,
  peerConsents: boolean,
): void {
  const policy = policyAtStake(link, local, peer);
  if (policy === undefined || policy.allowsPlaintext || peerConsents) return;
  throw new BondRefused(
    'VERSION_MISMATCH',
    `the connection between ${showPeer(local)} and ${showPeer(peer)} is not encrypted, although both nodes ` +
      `support encryption: something between them blocks it; ${policy.advice}`,
  );
}

/** Returns the end of the message for a failed proof, which a relay that decrypts the link also causes. */
export function relayAdvice({ binding, encryption }: LinkSecurity): string {
  return encryption === undefined || binding.length === 0 ? '' : `; ${encryption.advice}`;
}
