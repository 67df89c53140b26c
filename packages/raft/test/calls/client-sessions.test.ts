import type { Index } from '@smalti/core';
import { sessionIdOf, sessionKeyAt } from '@smalti/core-internal';
import { describe, expect, it } from 'vitest';
import { OpenSessions, OwnSession } from '../../src/calls/client-sessions.ts';

const KEY = sessionKeyAt(new Uint8Array(16).fill(7), 0);

describe('a handle’s session', () => {
  it('H7: keeps results from the first command whose outcome may still be requested', () => {
    const own = new OwnSession(KEY, 5 as Index);
    for (let i = 0; i < 4; i++) own.next();
    own.applied(4);
    own.retainResult(3);
    own.retainResult(2);
    expect(own.next()).toMatchObject({ sequence: 5, through: 1 });
    expect(own.envelopeFieldsFor(1)).toMatchObject({ sequence: 1, through: 0, opening: 5 });
    own.releaseResult(2);
    expect(own.next().through).toBe(2);
    own.releaseResult(3);
    expect(own.next().through).toBe(4);
  });

  it('accepts outcome requests only for sequence numbers that it has assigned', () => {
    const sessions = new OpenSessions();
    const own = sessions.begin(KEY, 5 as Index, null);
    own.next();
    const session = sessionIdOf(KEY);
    expect(() => sessions.checkOutcomeRequest({ session, sequence: 1 })).not.toThrow();
    expect(() => sessions.checkOutcomeRequest({ session, sequence: 2 })).toThrow(
      expect.objectContaining({ code: 'OUT_OF_ORDER' }),
    );
  });
});
