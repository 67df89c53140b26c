import { expect, it } from 'vitest';
import { ScriptedNodes } from './scripted-nodes.ts';

it.each([
  [true, 2],
  [false, 1],
])('if isService is %s, a client offers only the protocol version %i', async (isService, version) => {
  const nodes = Object.assign(new ScriptedNodes({ isService }), { version });
  await nodes.open();
  expect(nodes.hellos).toMatchObject([{ minVersion: version, maxVersion: version }]);
});
