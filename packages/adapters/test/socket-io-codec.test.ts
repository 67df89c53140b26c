import { expect, it } from 'vitest';
import { decodeMessage, encodeMessage } from '../src/socket-io-codec.ts';

const roundTrip = (message: object) => decodeMessage(encodeMessage(message));

it('encodes as JSON does', () => {
  const message = { date: new Date(0), text: 'a\nb', list: [undefined, () => {}], own: { toJSON: () => 1 } };
  expect(roundTrip(message)).toStrictEqual(JSON.parse(JSON.stringify(message)));
});

it('returns binary values as Buffers, wherever they are', () => {
  const bytes = new Uint8Array([1, 10, 3, 4]);
  const message = {
    list: [bytes.buffer, 'text', { view: new DataView(bytes.buffer, 1, 2), empty: Buffer.alloc(0) }],
    indirect: { toJSON: () => bytes.subarray(3) },
    own: { secret: Buffer.from('hidden'), toJSON: () => 'public' },
  };
  expect(roundTrip(message)).toStrictEqual({
    list: [Buffer.from(bytes), 'text', { view: Buffer.from([10, 3]), empty: Buffer.alloc(0) }],
    indirect: Buffer.from([4]),
    own: 'public',
  });
});

it('does not mistake text for a binary value, even the text of an earlier message', () => {
  const earlier = JSON.parse(
    Buffer.from(encodeMessage([Buffer.alloc(0)]))
      .toString()
      .split('\n')[1] ?? '',
  );
  const message = [Buffer.from('a'), ...earlier, { type: 'Buffer', data: [1] }];
  expect(roundTrip(message)).toStrictEqual(message);
});

it.each(['', 'text', 'null\n', '{}\n{}\n'])('rejects the foreign message %j', (text) => {
  expect(() => decodeMessage(Buffer.from(text))).toThrow();
});
