import { describe, expect, test } from 'vitest';
import {
  Acceptor,
  type Challenge,
  encodeHandshake,
  MAX_HANDSHAKE_BYTES,
  type Open,
  Opener,
  type Prove,
} from '../../src/building-blocks/transport/index.ts';
import { nodeHasher as hasher } from '../node-hasher.ts';
import { NO_BINDING, party, random, roundTrip } from './parties.ts';

interface Side {
  /** Absent for a link without a policy. */
  readonly allowsPlaintext?: boolean;
  readonly binding?: Uint8Array;
}

/** The changes that a relay makes to the messages. */
interface Edits {
  open?(message: Open): Open;
  challenge?(message: Challenge): Challenge;
  prove?(message: Prove): Prove;
}

const STRICT: Side = { allowsPlaintext: false };
const LENIENT: Side = { allowsPlaintext: true };

function depsOf(id: string, { allowsPlaintext, binding = NO_BINDING }: Side) {
  const credentials = party(id, { protocol: { min: 1, max: 6 }, keys: [1, 2, 3, 4, 5, 6, 7, 8] });
  const encryption = allowsPlaintext === undefined ? undefined : { allowsPlaintext, advice: 'ask' };
  return { credentials, hasher, random, binding, encryption };
}

/** Runs a handshake. Returns its outcome, and the consents that were sent. */
function shake(ofOpener: Side, ofAcceptor: Side, edits: Edits = {}) {
  let isAdmitted = false;
  const consents: string[] = [];
  const a = new Opener({ ...depsOf('n1', ofOpener), approach: () => new Uint8Array(16) });
  const deps = depsOf('n2', ofAcceptor);
  const admit = () => {
    isAdmitted = true;
  };
  const b = new Acceptor({ ...deps, candidates: [deps], admit });
  try {
    const challenge = roundTrip(b.receive(edits.open?.(a.start()) ?? a.start()).reply) as Challenge;
    if (challenge.allowsPlaintext) consents.push('acceptor');
    const prove = roundTrip(a.receive(edits.challenge?.(challenge) ?? challenge).reply) as Prove;
    if (prove.allowsPlaintext) consents.push('opener');
    expect(encodeHandshake(prove).length).toBeLessThanOrEqual(MAX_HANDSHAKE_BYTES.prove);
    a.receive(roundTrip(b.receive(edits.prove?.(prove) ?? prove).reply));
    return { outcome: 'bonded', consents };
  } catch (error) {
    expect(isAdmitted).toBe(false);
    return { outcome: (error as { code: string }).code, consents };
  }
}

describe('the handshake of a link with a policy for encryption', () => {
  const binding = new Uint8Array(32).fill(7);

  test.each<[string, Side, Side, string, string[]]>([
    ['neither side consents', STRICT, STRICT, 'VERSION_MISMATCH', []],
    ['only the opener has a policy', STRICT, {}, 'VERSION_MISMATCH', []],
    ['only the acceptor has a policy', {}, STRICT, 'VERSION_MISMATCH', []],
    ['neither has a policy', {}, {}, 'bonded', []],
    ['the opener consents', LENIENT, STRICT, 'bonded', ['opener']],
    ['the acceptor consents', STRICT, LENIENT, 'bonded', ['acceptor']],
    ['both consent', LENIENT, LENIENT, 'bonded', ['acceptor', 'opener']],
    ['the link is encrypted', { ...STRICT, binding }, { ...LENIENT, binding }, 'bonded', []],
  ])('%s', (_, opener, acceptor, outcome, consents) => {
    expect(shake(opener, acceptor)).toEqual({ outcome, consents });
  });

  const consent = <M>(message: M) => ({ ...message, allowsPlaintext: true as const });

  test.each<[string, Side, Edits]>([
    ["forges the acceptor's consent", STRICT, { challenge: consent }],
    ["forges the opener's consent", {}, { prove: consent }],
    ['forges both consents', STRICT, { challenge: consent, prove: consent }],
  ])('fails if a relay %s', (_, opener, edits) => {
    expect(shake(opener, STRICT, edits).outcome).toBe('BAD_PROOF');
  });
});
