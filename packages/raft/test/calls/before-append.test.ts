import { jsonCodec, type MemberKey, textCodec } from '@smalti/core';
import { expect, it } from 'vitest';
import { rejectUndecodable } from '../../src/calls/before-append.ts';
import { encodeEnvelope } from '../../src/formats/command-envelope.ts';

it('H31: a forwarded command that cannot be decoded is not appended', () => {
  const commands = {
    ...textCodec,
    decode: (bytes: Uint8Array) => {
      if (bytes[0] === 0) throw new Error('poison');
      return textCodec.decode(bytes);
    },
  };
  const place = { part: 0, of: 1, origin: '0'.repeat(16), request: 1 };
  const createEnvelope = (first: number): Uint8Array =>
    encodeEnvelope({ type: 'plain', ...place, command: Uint8Array.of(first) });
  const look = rejectUndecodable({ commands });
  const [good, bad] = [createEnvelope(65), createEnvelope(0)];
  const follower = 'n2@1' as MemberKey;
  expect(look(good, follower)).toBe(good);
  expect(() => look(bad, follower)).toThrow('poison');
  // A local command is not checked again, because it was already decoded when it was submitted.
  expect(look(bad, null)).toBe(bad);
});

it('a leader refuses a forwarded empty command if the machine uses jsonCodec', () => {
  const place = { part: 0, of: 1, origin: '0'.repeat(16), request: 1 };
  const empty = encodeEnvelope({ type: 'plain', ...place, command: new Uint8Array(0) });
  expect(() => rejectUndecodable({ commands: jsonCodec() })(empty, 'n2@1' as MemberKey)).toThrow(
    expect.objectContaining({ code: 'ENCODING', outcome: 'not-applied' }),
  );
});
