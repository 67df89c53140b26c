import { allocateWithHeadroom, ByteWriter, DecodeError, fromHex, toHex } from '@smalti/core';
import { sessionKeyAt, sessionKeyOf, toClientSessionId } from '@smalti/core-internal';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type CommandEnvelope,
  decodeEnvelope,
  encodeEnvelope,
  MAX_ENVELOPE_BYTES,
  MAX_RUN_PARTS,
} from '../../src/formats/command-envelope.ts';

describe('command envelopes', () => {
  const origin = 'a1b2c3d4e5f60718';

  const session = sessionKeyOf(toClientSessionId('00ffd8007f80dc00a1b2c3d4e5f60718'));

  it("share the memory of a command with headroom, but never overwrite an earlier envelope's fields", () => {
    const command = allocateWithHeadroom(100).fill(7);
    const envelopes = [1, 2 ** 40].map(
      (sequence) =>
        ({ type: 'command', session, sequence, through: 0, opening: null, part: 1, of: 2, command }) as const,
    );
    const encoded = envelopes.map((each) => encodeEnvelope(each));
    expect(encoded.map(({ buffer }) => buffer === command.buffer)).toEqual([true, false]);
    expect(encoded.map((each) => decodeEnvelope(each))).toEqual(envelopes);
  });

  it('round-trip', async () => {
    await fc.assert(
      fc.property(
        fc.nat(),
        fc.integer({ min: 1, max: MAX_RUN_PARTS }),
        fc.nat(),
        fc.uint8Array(),
        fc.nat(),
        (number, of, n, command, m) => {
          const run = { part: n % of, of };
          const sequence = number + 1;
          const place = { session, sequence, through: m % sequence, opening: sequence === 1 ? m : null };
          const envelopes: CommandEnvelope[] = [
            { type: 'plain', origin, request: number, ...run, command },
            { type: 'command', ...place, ...run, command },
            { type: 'fill', ...place },
            { type: 'fill', session, sequence: 0, through: 0, opening: m },
            { type: 'close', session },
          ];
          const writer = new ByteWriter();
          for (const envelope of envelopes) {
            const bytes = encodeEnvelope(envelope);
            expect(() => encodeEnvelope({ type: 'fill', ...place, sequence: -1 }, writer)).toThrow(
              RangeError,
            );
            expect(toHex(encodeEnvelope(envelope, writer))).toBe(toHex(bytes));
            const opened = decodeEnvelope(Uint8Array.of(1, 2, 3, ...bytes), 3);
            expect(bytes.length).toBeLessThanOrEqual(MAX_ENVELOPE_BYTES + command.length);
            expect('command' in opened ? { ...opened, command: opened.command.slice() } : opened).toEqual(
              envelope,
            );
          }
        },
      ),
    );
  });

  it('keep their format for a part of a split command', () => {
    const place = {
      session: sessionKeyAt(new Uint8Array(16).fill(7), 0),
      sequence: 2,
      through: 1,
      opening: null,
    };
    const part = {
      type: 'command',
      ...place,
      part: 3,
      of: 16,
      isSplit: true,
      command: Uint8Array.of(0xca),
    } as const;
    const sample = `19${'07'.repeat(16)}02000310ca`;
    expect(toHex(encodeEnvelope(part))).toBe(sample);
    expect(decodeEnvelope(fromHex(sample))).toEqual(part);
  });

  it('are rejected if invalid', () => {
    const none = new Uint8Array(0);
    const place = { session, sequence: 2, through: 1, opening: null };
    const wrong: CommandEnvelope[] = [
      { type: 'plain', origin, request: 1, part: 0, of: 0, command: none },
      { type: 'plain', origin, request: 1, part: 2, of: 2, command: none },
      { type: 'command', ...place, part: 0, of: MAX_RUN_PARTS + 1, command: none },
      { type: 'command', ...place, sequence: 0, through: 0, part: 0, of: 1, command: none },
      { type: 'fill', ...place, opening: 5 },
      { type: 'fill', ...place, sequence: 0, through: 0 },
    ];
    for (const envelope of wrong) expect(() => decodeEnvelope(encodeEnvelope(envelope))).toThrow(DecodeError);
    expect(() => decodeEnvelope(new Uint8Array(5))).toThrow(DecodeError);
    for (const first of [4, 10, 11, 7, 16, 17, 24, 57]) {
      expect(() => decodeEnvelope(new Uint8Array([first, ...new Uint8Array(40)])), `${first}`).toThrow(
        DecodeError,
      );
    }
    const unread = encodeEnvelope({ type: 'fill', ...place, through: 0 });
    unread[unread.length - 1] = 2;
    expect(() => decodeEnvelope(unread)).toThrow('acknowledged replies');
    const close = encodeEnvelope({ type: 'close', session });
    expect(() => decodeEnvelope(new Uint8Array([...close, 0]))).toThrow(DecodeError);
  });
});
