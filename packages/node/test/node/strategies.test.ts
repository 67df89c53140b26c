import type { PartArchive } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { expect, it } from 'vitest';
import { strategies } from '../../src/node/strategies.ts';
import { NodePlugins } from '../../src/plugins/node-plugins.ts';

it.each([
  [() => Promise.reject(new Error('planted')), 'a promise'],
  [() => ({ ...logReplay(), name: 'other' }), 'an object, but must return a strategy with the same name'],
])('a wrong result of withArchive is refused (%#)', (withArchive, text) => {
  const plugins = new NodePlugins({ strategies: [{ ...logReplay(), withArchive } as never] });
  expect(() => strategies(plugins, 'auto', {} as PartArchive)).toThrow(
    `withArchive of log-replay returned ${text}`,
  );
});
