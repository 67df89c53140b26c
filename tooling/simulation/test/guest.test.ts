import { logReplay } from '@smalti/log-replay';
import { expect, it } from 'vitest';
import { Liar } from '../src/world/liar.ts';

it('a guest waits for its response, and no other node receives it', () => {
  const liar = new Liar();
  const output: object[] = [];
  const asked: { readonly type: string }[] = [];
  const provider = { receive: (message: { readonly type: string }) => asked.push(message) > 0 };
  const context = {
    bonds: [{ id: 'n2' }],
    committed: { index: 5 },
    log: { base: { index: 3 } },
    wakeAfter: () => {},
    sendTo: (_peer: string, message: object) => output.push(message) > 0,
  };
  liar.of({ ...logReplay(), createProvider: () => provider as never }).createProvider(context as never);
  liar.guest.ask();
  expect(asked).toMatchObject([{ type: 'ask' }, { type: 'fetch', first: 5, last: 5 }]);
  expect(liar.guest.waitsFor).toEqual(['entries']);
  const { nonce } = asked[1] as never as { readonly nonce: number };
  expect(liar.guest.hears({ type: 'run', nonce: 7 })).toBe(false);
  expect(liar.guest.hears({ type: 'run', nonce })).toBe(true);
  expect(liar.guest.waitsFor).toEqual([]);
  expect(output).toEqual([]);
});
