import { Buffer } from 'node:buffer';
import { ComplianceError, check, same } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import type { TransportCase } from './case-list.ts';

const MAX_TESTED_BYTES = 512 * 1024 * 1024;
const LARGE_MESSAGE_DEADLINE_MS = 30_000;

function numberedMessage(length: number, number: number): Uint8Array {
  const bytes = new Uint8Array(length).fill(number & 0xff);
  new DataView(bytes.buffer).setUint32(0, number);
  return bytes;
}

const readNumber = (bytes: Uint8Array): number =>
  new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getUint32(0);

/** Cases for the delivery of messages on a bond (peer connection). */
export const messageCases: readonly TransportCase[] = [
  {
    id: 'order',
    title: 'delivers the messages of each lane complete, unchanged, once and in order',
    async run(fixture) {
      const [a, b] = await fixture.pair();
      const sizes = [4, 5, 100, 127, 128, 4000, 16_383, 16_384, 70_000];
      const count = 900;
      for (let i = 0; i < count; i++) {
        const bytes = numberedMessage(sizes[i % sizes.length] as number, i);
        check(a.send('b', i % 3 === 0 ? 'bulk' : 'control', bytes), 'the lane should have space');
        if (i % 100 === 0) await fixture.sleep(0);
      }
      await fixture.until('all arrived', () => b.received.length >= count);
      for (const lane of ['control', 'bulk'] as const) {
        const sent = Array.from({ length: count }, (_, i) => i).filter(
          (i) => (i % 3 === 0) === (lane === 'bulk'),
        );
        const got = b.received.filter((each) => each.lane === lane);
        same(
          got.map(({ bytes }) => readNumber(bytes)),
          sent,
          `the order in ${lane}`,
        );
        for (const { bytes } of got) {
          const number = readNumber(bytes);
          same(bytes.length, sizes[number % sizes.length], `the length of message ${number}`);
          check(
            bytes.subarray(4).every((byte) => byte === (number & 0xff)),
            `message ${number} is damaged`,
          );
        }
      }
    },
  },
  {
    id: 'own-bytes',
    title: "gives the receiver its own copy of the bytes: changing it does not affect the sender's",
    async run(fixture) {
      const [a, b] = await fixture.pair();
      const bytes = numberedMessage(100, 7);
      a.send('b', 'control', bytes);
      await fixture.until('it arrived', () => b.received.length === 1);
      b.received[0]?.bytes.fill(99);
      same([...bytes], [...numberedMessage(100, 7)], "the sender's bytes");
    },
  },
  {
    id: 'largest',
    title: 'carries a message of the maximum size, and rejects a larger one',
    async run(fixture) {
      const max = 2 * 1024 * 1024;
      const [a, b] = await fixture.pair({ maxMessageBytes: max });
      check(!a.send('b', 'control', new Uint8Array(max + 1)), 'a larger message should be rejected');
      for (const lane of ['control', 'bulk'] as const) {
        check(a.send('b', lane, numberedMessage(max, 3)), 'a message of the maximum size should be accepted');
      }
      await fixture.until('both arrived', () => b.received.length === 2);
      same(
        b.received.map(({ bytes }) => bytes.length),
        [max, max],
        'the lengths',
      );
      same(a.peers, ['b'], "a's bonds");
    },
  },
  {
    id: 'declared-limit',
    title: 'does not cap messages below the maxMessageBytes that it declares',
    async run(fixture) {
      const { maxMessageBytes } = await fixture.start('probe');
      if (maxMessageBytes > MAX_TESTED_BYTES)
        skip(`a message of ${maxMessageBytes} bytes is too large to test`);
      const [a, b] = await fixture.pair();
      // The pattern's length is odd, so that swapped pieces of the message differ.
      const message = new Uint8Array(Buffer.alloc(maxMessageBytes, 'declared limit!').buffer);
      for (const [from, to, lane] of [
        [a, b, 'control'],
        [b, a, 'bulk'],
      ] as const) {
        try {
          check(from.send(to.name, lane, message), 'send returned false');
          await fixture.until(
            'its arrival',
            () => to.received.length + to.closedBonds.length > 0,
            LARGE_MESSAGE_DEADLINE_MS,
          );
          const got = to.received.pop();
          check(got !== undefined, `the bond ended: ${to.closedBonds[0]?.reason.detail}`);
          check(Buffer.compare(got.bytes, message) === 0, `${got.bytes.length} different bytes arrived`);
        } catch (error) {
          const bug = `the transport caps ${lane} messages below its declared limit of ${maxMessageBytes} bytes`;
          throw new ComplianceError(`${bug}: ${error}`, { cause: error });
        }
      }
    },
  },
  {
    id: 'back-pressure',
    title:
      "applies backpressure at a lane's limit, signals when it is writable again, and loses no accepted message",
    async run(fixture) {
      const bound = 256 * 1024;
      const [a, b] = await fixture.pair({ controlQueueBytes: bound, bulkQueueBytes: bound });
      for (const lane of ['control', 'bulk'] as const) {
        let taken = 0;
        while (taken < 10_000 && a.send('b', lane, numberedMessage(8192, taken))) taken += 1;
        check(
          taken * 8192 >= bound / 2 && taken < 10_000,
          `a lane of ${bound} bytes accepted ${taken} messages`,
        );
        check(a.bond('b').queued(lane) <= bound + 1024, `${a.bond('b').queued(lane)} bytes are queued`);
        await fixture.until('the lane has space', () => a.writables.some((each) => each.lane === lane));
        check(a.send('b', lane, numberedMessage(8192, taken)), 'a writable lane should accept a message');
        const got = (): number => b.received.filter((each) => each.lane === lane).length;
        await fixture.until('all arrived', () => got() === taken + 1);
      }
    },
  },
  {
    id: 'lanes',
    title: 'delivers control messages while the bulk lane is full (H28)',
    async run(fixture) {
      const [a, b] = await fixture.pair({ bulkQueueBytes: 64 * 1024 * 1024 });
      a.send('b', 'bulk', numberedMessage(100, 0));
      await fixture.until('bulk works', () => b.received.length === 1);
      for (let i = 1; i <= 500; i++)
        check(a.send('b', 'bulk', numberedMessage(65_536, i)), 'the lane should have space');
      check(a.send('b', 'control', numberedMessage(100, 1)), 'the control lane should accept the message');
      await fixture.until('control arrived', () => b.received.some(({ lane }) => lane === 'control'));
      const before = b.received.filter(({ lane }) => lane === 'bulk').length;
      check(before < 400, `${before} of 500 bulk messages came before it`);
      await fixture.until('bulk arrived', () => b.received.length === 502);
    },
  },
];
