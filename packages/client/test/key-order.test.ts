import { encodeCall, orderedInputCodec, withSortedInput } from '@smalti/machine/internal';
import { expect, it } from 'vitest';
import { ServiceClient } from '../src/service-client.ts';
import { advance, ScriptedNodes } from './scripted-nodes.ts';

type Handlers = { call(state: unknown, input: object): void };

const callWith = (input: object) => encodeCall({ name: 'call', input: orderedInputCodec.encode(input) });

it('sorts the keys of inputs only while its node has protocol version 1', async () => {
  const nodes = Object.assign(new ScriptedNodes({ sortInput: withSortedInput }), { version: 2 });
  await nodes.open();
  const client = new ServiceClient<Handlers, Handlers>(nodes.connection);
  const input = { b: 1, a: 2 };
  void client.commands.call(input, { timeoutMs: 60_000 });
  void client.queries.call(input, { timeoutMs: 60_000 });
  client.stores.call(input).subscribe(() => {});
  for (const [version, expected] of [
    [2, input],
    [1, { a: 2, b: 1 }],
    [2, input],
  ] as const) {
    nodes.version = version;
    nodes.requests.length = 0;
    nodes.disconnect();
    await advance(5_000);
    const calls = nodes.requests.flatMap(
      ({ write, read, observe }) => write?.command ?? read?.query ?? observe ?? [],
    );
    expect(calls).toEqual([expected, expected, expected].map(callWith));
  }
  expect(nodes.hellos[0]).toMatchObject({ minVersion: 1, maxVersion: 2 });
});

it('offers only version 1 without the codecs of a service', async () => {
  const nodes = new ScriptedNodes();
  await nodes.open();
  expect(nodes.hellos).toMatchObject([{ minVersion: 1, maxVersion: 1 }]);
});
