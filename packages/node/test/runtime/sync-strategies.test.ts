import type { ChunkArchive } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { expect, it } from 'vitest';
import { NodePlugins } from '../../src/plugins/node-plugins.ts';
import { strategies } from '../../src/runtime/sync-strategies.ts';

it.each([
  [() => Promise.reject(new Error('planted')), 'a promise'],
  [() => ({ ...logReplay(), name: 'other' }), 'an object, but must return a strategy with the same name'],
])('a wrong result of withArchive is refused (%#)', (withArchive, text) => {
  const plugins = new NodePlugins({ strategies: [{ ...logReplay(), withArchive } as never] });
  expect(() => strategies(plugins, 'auto', {} as ChunkArchive)).toThrow(
    `withArchive of log-replay returned ${text}`,
  );
});
