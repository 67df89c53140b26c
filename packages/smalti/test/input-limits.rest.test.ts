import { anyInput } from '@smalti/config/any-input';
import { type Codec, silentLogger } from '@smalti/core';
import { orderedInputCodec } from '@smalti/machine/internal';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  cborCodec,
  connectService,
  connectSmalti,
  defineMachine,
  defineService,
  jsonCodec,
  type MachineDefinition,
  openSmalti,
} from '../src/index.ts';

const LIMIT = 250_000;
const TOO_MANY = { code: 'ENCODING', message: expect.stringMatching(/more than 250000 values.*split/) };
const LOCAL = {
  inMemory: true,
  http: '127.0.0.1:0',
  logger: silentLogger,
  timing: { electionMinMs: 20_000 },
};

/** The array itself is one of the values. */
const listOf = (valueCount: number) => Array<null>(valueCount - 1).fill(null);
const nested = (depth: number) => JSON.parse('['.repeat(depth) + ']'.repeat(depth)) as unknown;

async function closing<T extends { close(): unknown }>(opening: Promise<T>): Promise<T> {
  const opened = await opening;
  onTestFinished(async () => void (await opened.close()));
  return opened;
}

const length = {
  schema: anyInput<{ length: number }>(),
  run: (_: unknown, input: { length: number }) => input.length,
};
const declaration = { name: 'example.com/bulk', state: {}, commands: { length }, queries: { length } };

describe('the limit on the values of an input', () => {
  it("applies to a service's members, clients and HTTP callers", async () => {
    const machine = defineService(declaration);
    const node = await closing(openSmalti({ ...LOCAL, machine }));
    const client = await closing(connectService<typeof machine>(`ws://${node.servers.http}`));
    for (const caller of [node, client]) {
      await expect(caller.commands.length(listOf(LIMIT + 1))).rejects.toMatchObject({
        ...TOO_MANY,
        outcome: 'not-applied',
      });
      await expect(caller.queries.length(listOf(LIMIT + 1))).rejects.toMatchObject(TOO_MANY);
      expect(await caller.commands.length(listOf(LIMIT))).toBe(LIMIT - 1);
      expect(await caller.queries.length(new Uint8Array(4 * LIMIT))).toBe(4 * LIMIT);
    }
    await expect(Array.fromAsync(client.live.length(listOf(LIMIT + 1)))).rejects.toMatchObject(TOO_MANY);

    const post = (input: unknown) =>
      fetch(`http://${node.servers.http}/queries/length`, { method: 'POST', body: JSON.stringify(input) });
    const refused = await post(listOf(LIMIT + 1));
    expect([refused.status, await refused.json()]).toMatchObject([413, { message: TOO_MANY.message }]);
    expect(await (await post(listOf(LIMIT))).json()).toMatchObject({ result: LIMIT - 1 });
    expect(await (await post(nested(10_000))).text()).toContain('the limit is 32 levels');
  });

  it("applies to a defined machine, also if its client's own check is missing", async () => {
    const machine = defineMachine(declaration);
    const node = await closing(openSmalti({ ...LOCAL, machine }));
    await expect(node.commands.length(listOf(LIMIT + 1))).rejects.toMatchObject(TOO_MANY);
    const unchecked = Object.assign(() => machine(), machine, {
      command: (name: string, input: unknown) => ({ name, since: 1, input: orderedInputCodec.encode(input) }),
    }) as typeof machine;
    const client = await closing(connectSmalti(`ws://${node.servers.http}`, { machine: unchecked }));
    await expect(client.commands.length(listOf(LIMIT + 1))).rejects.toMatchObject(TOO_MANY);
    expect(await client.commands.length(listOf(LIMIT))).toBe(LIMIT - 1);
  });

  it.each([
    ['JSON', jsonCodec<null[]>()],
    ['CBOR', cborCodec<null[]>()],
  ])('applies to the clients of a hand-written machine in %s', async (_, codec: Codec<null[]>) => {
    const machine = (() => ({
      descriptor: { name: 'length', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
      signature: 'length/1',
      commands: codec,
      queries: codec,
      results: jsonCodec(),
      apply: (list: null[]) => list.length,
      query: (list: null[]) => list.length,
    })) as unknown as MachineDefinition;
    const node = await closing(openSmalti({ ...LOCAL, machine }));
    const client = await closing(connectSmalti(`ws://${node.servers.http}`, { machine }));
    await expect(client.execute(listOf(LIMIT + 1) as never)).rejects.toMatchObject(TOO_MANY);
    await expect(client.query(listOf(LIMIT + 1) as never)).rejects.toMatchObject(TOO_MANY);
    expect(await client.execute(listOf(LIMIT) as never)).toBe(LIMIT - 1);
    expect(await client.query(listOf(LIMIT) as never)).toBe(LIMIT - 1);
    expect(await client.execute([0.1, 'a'.repeat(LIMIT), 2 ** 40] as never)).toBe(3);
  });
});

describe('the limit on the depth of a value', () => {
  const TOO_DEEP = { code: 'ENCODING', message: expect.stringMatching(/limit is 1000 levels.*flatten/) };
  const visit = (value: unknown): unknown => (value as unknown[]).map(visit);
  const schema = {
    '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value: visit(value) }) },
  } as const;

  it.each([
    ['the default codec', {}],
    ['jsonCodec', { codec: jsonCodec() }],
    ['cborCodec', { codec: cborCodec() }],
    ['a recursive schema', { schema }],
  ])('applies with %s', async (_, options) => {
    const node = await closing(openSmalti({ logger: silentLogger }));
    const map = node.map<unknown>('trees', options);
    await map.set('deepest', nested(1_000));
    for (const depth of [1_001, 100_000]) {
      await expect(map.set('deeper', nested(depth))).rejects.toMatchObject(TOO_DEEP);
      await expect(node.queue<unknown>('jobs', options).put(nested(depth))).rejects.toMatchObject(TOO_DEEP);
    }
  });
});
