import { blame, check } from '../suite/expect.ts';
import type { TransportCase } from './case-list.ts';

const GROUPS = 100;
/** This number of messages does not fit into a counter of 16 bits. */
const MESSAGES = 70_000;
const BURST_MESSAGES = 2000;

/** Cases of the sizes that a real node reaches. */
export const sizeCases: readonly TransportCase[] = [
  {
    id: 'many-groups',
    title: 'connects two nodes in 100 groups, and keeps the messages of each group apart',
    async run(fixture) {
      for (const node of ['a', 'b']) await fixture.start(node);
      const pairs = Array.from({ length: GROUPS }, (_, i) => {
        const options = { groups: [i + 1] };
        return [fixture.join('a', options), fixture.join('b', options)] as const;
      });
      await blame(
        `the transport cannot carry ${GROUPS} groups between two nodes: do not limit the connections of one peer`,
        async () => {
          // The groups of a node start one after the other.
          for (const [i, [a, b]] of pairs.entries()) {
            a.dial(fixture.addressOf('b'));
            await fixture.until(`group ${i + 1} has a bond`, () => a.peers.length + b.peers.length === 2);
          }
          for (const [i, [a]] of pairs.entries())
            check(a.send('b', 'control', Uint8Array.of(i)), 'send returned false');
          await fixture.until('all arrived', () => pairs.every(([, b]) => b.received.length > 0));
        },
      );
      for (const [i, [, b]] of pairs.entries())
        check(
          b.received.every(({ bytes }) => bytes[0] === i),
          `group ${i + 1} received another group's message`,
        );
    },
  },
  {
    id: 'many-messages',
    title: 'delivers 70,000 messages on one bond, in bursts of 2,000',
    async run(fixture) {
      const [a, b] = await fixture.pair();
      await blame(
        'the transport fails after many messages: bound queues by bytes and not by count, and let no counter overflow',
        async () => {
          for (let first = 0; first < MESSAGES; first += BURST_MESSAGES) {
            for (let i = first; i < first + BURST_MESSAGES; i++)
              check(a.send('b', 'control', encodeNumber(i)), `send refused message ${i}`);
            await fixture.until(`the burst from message ${first}`, () => b.received.length >= BURST_MESSAGES);
            for (const [i, { bytes }] of b.received.splice(0).entries())
              check(bytes.join() === encodeNumber(first + i).join(), `message ${first + i} is wrong`);
          }
        },
      );
    },
  },
];

function encodeNumber(number: number): Uint8Array {
  return Uint8Array.of(number >> 16, number >> 8, number);
}
