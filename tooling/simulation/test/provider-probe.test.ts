import { logReplay } from '@smalti/log-replay';
import { expect, it } from 'vitest';
import { FaultyProvider } from '../src/world/faulty-provider.ts';

it('a probe waits for its response, and no other node receives it', () => {
  const faulty = new FaultyProvider();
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
  faulty.wrap({ ...logReplay(), createProvider: () => provider as never }).createProvider(context as never);
  faulty.probe.sendRequests();
  expect(asked).toMatchObject([{ type: 'ask' }, { type: 'fetch', first: 5, last: 5 }]);
  expect(faulty.probe.unanswered).toEqual(['entries']);
  const { nonce } = asked[1] as never as { readonly nonce: number };
  expect(faulty.probe.takesResponse({ type: 'run', nonce: 7 })).toBe(false);
  expect(faulty.probe.takesResponse({ type: 'run', nonce })).toBe(true);
  expect(faulty.probe.unanswered).toEqual([]);
  expect(output).toEqual([]);
});
