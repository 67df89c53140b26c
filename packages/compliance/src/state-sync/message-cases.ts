import type { Codec } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import {
  checkDecodesOrThrows,
  checkRejectsRandomBytes,
  checkRoundTrip,
  damagedVariants,
} from '../suite/codec-checks.ts';
import { check, same } from '../suite/expect.ts';
import type { SyncCase } from './case-list.ts';
import type { SyncFixture } from './fixture.ts';
import type { TransitMessage } from './tampering.ts';

/**
 * The number of messages sampled for each distinct message length. A few are enough, because messages with
 * batches of entries are long and similar.
 */
const SAMPLES_PER_LENGTH = 2;
const MAX_SAMPLED_MESSAGES = 80;

/**
 * Returns a sample of the messages exchanged while a node catches up, with a few messages of each distinct
 * length.
 */
async function sampleMessages(fixture: SyncFixture): Promise<readonly TransitMessage[]> {
  const scenario = await fixture.withGap({ entries: 150 });
  await scenario.boot();
  await scenario.checkConverges();
  const lengths = new Map<number, number>();
  const chosen = scenario.cluster.tampering.sent.filter(({ bytes }) => {
    const before = lengths.get(bytes.length) ?? 0;
    lengths.set(bytes.length, before + 1);
    return before < SAMPLES_PER_LENGTH;
  });
  check(chosen.length > 0, 'no message was sent');
  return chosen.slice(0, MAX_SAMPLED_MESSAGES);
}

/** Cases for a strategy's identity and message encoding. */
export const messageCases: readonly SyncCase[] = [
  {
    id: 'identity',
    title: 'has the same name, signature and versions in every instance',
    async run({ factory }) {
      const [one, other] = [factory.create('n1'), factory.create('n2')];
      check(one !== other, 'create should return a new strategy for each process');
      const facts = ({ name, signature, wireVersions }: typeof one): unknown => [
        name,
        signature,
        wireVersions,
      ];
      same(facts(one), facts(other), 'name, signature and versions');
      const { min, max } = one.wireVersions;
      for (let version = min; version <= max; version++) {
        const codec = one.messages(version);
        check(typeof codec?.decode === 'function', `there is no codec of version ${version}`);
      }
    },
  },
  {
    id: 'codec',
    title: 'round-trips its messages through its codec',
    async run(fixture) {
      const strategy = fixture.factory.create('n1');
      for (const { version, bytes } of await sampleMessages(fixture)) {
        const codec = strategy.messages(version);
        checkRoundTrip(codec, bytes, 'a message');
      }
    },
  },
  {
    id: 'codec-garbage',
    title: 'throws on invalid bytes, or decodes a valid message',
    async run(fixture) {
      const strategy = fixture.factory.create('n1');
      const random = new SimRandom('codec');
      for (const { version, bytes } of await sampleMessages(fixture)) {
        const codec = strategy.messages(version) as Codec<unknown>;
        for (const worse of damagedVariants(bytes, random)) checkDecodesOrThrows(codec, worse);
      }
      const codec = strategy.messages(strategy.wireVersions.max) as Codec<unknown>;
      checkRejectsRandomBytes(codec, random);
    },
  },
];
