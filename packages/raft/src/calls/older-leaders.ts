import type { MemberKey } from '@smalti/core';
import type { InputSorter } from '@smalti/core-internal';
import { decodeEnvelope, encodeEnvelope } from '../formats/command-envelope.ts';
import type { Bonds } from '../peers/bonds.ts';

/** A leader reads inputs with unsorted keys from this peer protocol on. */
const UNSORTED_KEYS_PROTOCOL = 6;

/** Returns envelopes in a form that this leader reads. */
export type AdaptEnvelopes = (leader: MemberKey, envelopes: Uint8Array[]) => Uint8Array[];

/**
 * Sorts the keys in a service's inputs for a leader of release 0.8.0. This happens at each send, because a
 * command may be queued before its node knows of the activation, and may be resent to another leader.
 */
export function adaptForOlderLeaders(
  bonds: Pick<Bonds, 'get'>,
  sortInput: InputSorter | undefined,
): AdaptEnvelopes {
  return (leader, envelopes) => {
    const protocol = /* mark: leader-protocol */ bonds.get(leader)?.protocol ?? 0;
    if (sortInput === undefined || protocol >= UNSORTED_KEYS_PROTOCOL) return envelopes;
    return envelopes.map((bytes) => {
      const envelope = decodeEnvelope(bytes);
      return 'command' in envelope
        ? encodeEnvelope({ ...envelope, command: sortInput(envelope.command) })
        : bytes;
    });
  };
}
