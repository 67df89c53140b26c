import { expect, it } from 'vitest';
import { discoverySuite, failuresOf } from '../src/index.ts';

function failuresWithPageOf(pageSize: number) {
  return failuresOf(
    discoverySuite(async () => {
      let published: readonly string[] | null = [];
      return {
        discovery: {
          descriptor: { name: 'list', version: '1.0.0', contract: 'discovery', contractVersion: 1 },
          async lookup(signal) {
            signal.throwIfAborted();
            if (published === null) throw new Error('the source is down');
            return [...new Set(published)].slice(0, pageSize);
          },
        },
        async publish(addresses) {
          published = addresses;
        },
        async interrupt() {
          published = null;
        },
        async dispose() {},
      };
    }),
  );
}

it('the suite passes a plugin that returns all addresses', async () => {
  expect(await failuresWithPageOf(Number.POSITIVE_INFINITY)).toEqual([]);
});

it('the suite names the cause in a plugin that reads only the first page of its source', async () => {
  expect(await failuresWithPageOf(100)).toMatchObject([
    { id: 'discovery/many-addresses', error: { message: expect.stringContaining('follow each page') } },
  ]);
});
