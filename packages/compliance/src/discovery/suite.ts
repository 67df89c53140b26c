import type { Discovery } from '@smalti/core';
import { checkDescriptor } from '@smalti/core-internal';
import { bindCase } from '../suite/bind-case.ts';
import { blame, check, same } from '../suite/expect.ts';
import type { SuiteCase } from '../suite/suite-case.ts';

/** A discovery plugin, and the source that it queries. */
export interface DiscoveryHarness {
  /** The discovery plugin under test. */
  readonly discovery: Discovery;
  /** Replaces the registered addresses. Resolves when lookups can see them. */
  publish(addresses: readonly string[]): Promise<void>;
  /** Makes the source unavailable until the next `publish`. */
  interrupt(): Promise<void>;
  /** Frees the resources of the harness when its case has ended. */
  dispose(): Promise<void>;
}

const [A, B, C] = ['127.0.0.1:9001', '127.0.0.1:9002', '127.0.0.1:9003'];

async function checkFinds({ discovery }: DiscoveryHarness, addresses: readonly string[]): Promise<void> {
  same(
    (await discovery.lookup(new AbortController().signal)).toSorted(),
    addresses,
    'the result of a lookup',
  );
}

async function rejects({ discovery }: DiscoveryHarness, signal: AbortSignal, what: string): Promise<void> {
  const [result] = await Promise.allSettled([discovery.lookup(signal)]);
  check(result.status === 'rejected', `${what} should reject, and resolved`);
}

const CASES: readonly (readonly [string, string, (harness: DiscoveryHarness) => Promise<void>])[] = [
  [
    'descriptor',
    'declares the discovery contract',
    async ({ discovery }) => checkDescriptor(discovery.descriptor, 'discovery'),
  ],
  [
    'follows-changes',
    'returns the current addresses, each once, also to overlapping lookups',
    async (harness) => {
      for (const addresses of [[A, B], [B, C], []]) {
        await harness.publish([...addresses, ...addresses]);
        await Promise.all([checkFinds(harness, addresses), checkFinds(harness, addresses)]);
      }
    },
  ],
  [
    'many-addresses',
    'returns all of 120 addresses',
    async (harness) => {
      const addresses = Array.from({ length: 120 }, (_, i) => `127.0.0.1:${9001 + i}`);
      await harness.publish(addresses);
      await blame(
        'the lookup omits addresses: follow each page of the source, and do not accept a truncated answer',
        () => checkFinds(harness, addresses),
      );
    },
  ],
  [
    'reports-failure',
    'rejects while its source is unavailable, and recovers',
    async (harness) => {
      await harness.publish([A]);
      await harness.interrupt();
      await rejects(harness, new AbortController().signal, 'a lookup in an unavailable source');
      await harness.publish([B]);
      await checkFinds(harness, [B]);
    },
  ],
  [
    'aborts',
    'rejects an aborted lookup',
    async (harness) => {
      await harness.publish([A]);
      await rejects(harness, AbortSignal.abort(), 'an aborted lookup');
      await checkFinds(harness, [A]);
    },
  ],
];

/** Returns the discovery suite. Each case creates its own harness. */
export function discoverySuite(create: () => Promise<DiscoveryHarness>): readonly SuiteCase[] {
  return CASES.map(([id, title, run]) =>
    bindCase({ name: 'discovery' }, { id, title }, async () => {
      const harness = await create();
      await run(harness).finally(() => harness.dispose());
    }),
  );
}
