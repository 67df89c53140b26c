import { expect, it } from 'vitest';
import { ScriptedNodes } from './scripted-nodes.ts';

it.each([
  [true, 2],
  [false, 1],
])('if isService is %s, a client offers the protocol versions up to %i', async (isService, maxVersion) => {
  const nodes = new ScriptedNodes({ isService });
  await nodes.open();
  expect(nodes.hellos).toMatchObject([{ minVersion: 1, maxVersion }]);
});
