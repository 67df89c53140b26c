import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Configuration,
  DecodeError,
  type Member,
  toClusterId,
  toIncarnation,
  toNetworkId,
  toPeerId,
} from '../src/index.ts';
import {
  decodeConfiguration,
  encodeConfiguration,
  keyOf,
  memberId,
  memberIncarnation,
  membersOf,
} from '../src/internal.ts';

const member = (n: number): Member => ({
  id: toPeerId(`n${n}`),
  incarnation: toIncarnation(n.toString(16).padStart(32, '0')),
  address: `127.0.0.1:${9000 + n}`,
  preference: (['normal', 'reluctant', 'observer'] as const)[n % 3] ?? 'normal',
});
const configuration: Configuration = {
  voters: [member(1), member(2), member(3)],
  outgoing: [member(2)],
  learners: [member(4)],
};

describe('configurations', () => {
  it('round-trip', () => {
    expect(decodeConfiguration(encodeConfiguration(configuration))).toEqual(configuration);
  });

  it('are rejected unless they are complete and list each member once', async () => {
    const bytes = encodeConfiguration(configuration);
    for (let end = 0; end < bytes.length; end++) {
      expect(() => decodeConfiguration(bytes.slice(0, end)), `cut at ${end}`).toThrow(DecodeError);
    }
    const twice = encodeConfiguration({ ...configuration, voters: [member(1), member(1)] });
    expect(() => decodeConfiguration(twice)).toThrow('duplicate member n1');
    const none = encodeConfiguration({ ...configuration, voters: [] });
    expect(() => decodeConfiguration(none)).toThrow('without a voter');
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), (garbage) => {
        for (const decode of [decodeConfiguration]) {
          try {
            decode(garbage);
          } catch (error) {
            expect(error).toBeInstanceOf(DecodeError);
          }
        }
      }),
    );
  });

  it('list every member once, by member key', () => {
    expect(
      membersOf(configuration)
        .map(({ id }) => id)
        .sort(),
    ).toEqual(['n1', 'n2', 'n3', 'n4']);
    const key = keyOf(member(1));
    expect([memberId(key), memberIncarnation(key)]).toEqual([member(1).id, member(1).incarnation]);
  });
});

describe('names', () => {
  it('are rejected if invalid, with the rule in the message', () => {
    for (const text of ['', 'a b', 'ä', 'x'.repeat(65), 'n/1']) {
      expect(() => toPeerId(text)).toThrow('1 to 64 characters');
      expect(() => toNetworkId(text)).toThrow('1 to 64 characters');
    }
    for (const text of ['', 'A'.repeat(32), 'g'.repeat(32), '0'.repeat(31)]) {
      expect(() => toIncarnation(text)).toThrow('32 hex digits');
      expect(() => toClusterId(text)).toThrow('32 hex digits');
    }
  });
});
