import { PROTOCOL_VERSION } from '@smalti/client/internal';
import { silentLogger } from '@smalti/core';
import { ANY_SERVICE, type ServiceHooks } from '@smalti/core-internal';
import { defineService } from '@smalti/machine';
import { encodeCall } from '@smalti/machine/internal';
import { openMember } from '@smalti/node/internal';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createClientContext } from '../../src/client/client-context.ts';
import { outcomeOf, PASSWORD, RawClient, testEndpoint, ticketFor, useMember } from './test-endpoint.ts';

useMember();

const WAIT = { timeout: 10_000, interval: 5 };

/** Connects to a service whose queries stay queued until `resume` is called. */
async function connect(credential: { ticket: string } | { password: string }) {
  const write = vi.fn(() => {});
  const machine = defineService({
    name: 'test/limits',
    state: {},
    commands: { write },
    queries: { read() {} },
  });
  const service = await openMember({ machine, logger: silentLogger });
  onTestFinished(() => service.close());
  const { group } = service;
  const context = createClientContext({ ...testEndpoint(), service, group, logger: silentLogger });
  const hooks = context.serviceHooks as ServiceHooks;
  const ask = vi.spyOn(hooks, 'ask').mockImplementation(() => {});
  const client = new RawClient({ ...context, wallMs: 0 });
  const versions = { minVersion: PROTOCOL_VERSION, maxVersion: PROTOCOL_VERSION };
  client.send({ hello: { ...versions, ...credential, machine: ANY_SERVICE } });
  await client.next(() => true);
  await client.openSession();
  const query = encodeCall(machine.query('read', undefined));
  const command = encodeCall(machine.command('write', undefined));
  return {
    context,
    client,
    ask,
    write,
    sendReads: (length: number) => client.send(...Array.from({ length }, () => ({ read: { query } }))),
    sendWrites: (length: number) =>
      client.send(
        ...Array.from({ length }, () => ({ write: { sequence: ++client.sequence, first: true, command } })),
      ),
    /** Resolves when the calls that the node has started have passed through the log. */
    passLog: async () => {
      await new Promise((resolve) => setImmediate(resolve));
      await group.openSession();
    },
    resume() {
      const queued = [...ask.mock.calls];
      ask.mockRestore();
      for (const [each, done] of queued) hooks.ask(each, done);
    },
  };
}

it("a ticket holder's connection has 16 queries in the queue of a service, and the others wait", async () => {
  const ticket = ticketFor({ queries: true, commands: true });
  const { client, ask, sendReads, passLog, resume } = await connect({ ticket });
  const last = sendReads(20);
  await vi.waitUntil(() => ask.mock.calls.length >= 16, WAIT);
  await passLog();
  expect(ask).toHaveBeenCalledTimes(16);
  resume();
  expect(outcomeOf(await client.next(({ id }) => id === last))).toBe('ok');
});

it('no write starts while 1,024 replies wait for a query', async () => {
  const { client, write, sendReads, sendWrites, passLog, resume } = await connect({ password: PASSWORD });
  sendReads(1);
  sendWrites(1_023);
  await vi.waitUntil(() => write.mock.calls.length >= 1_023, WAIT);
  await passLog();
  write.mockClear();
  const last = sendWrites(1);
  await passLog();
  expect(write).not.toHaveBeenCalled();
  resume();
  expect(outcomeOf(await client.next(({ id }) => id === last))).toBe('ok');
});

it('an idle connection gets no frame within a term, and is forgotten when it closes', async () => {
  const { context, client, passLog } = await connect({ password: PASSWORD });
  await passLog();
  const { frames } = client;
  await passLog();
  await passLog();
  expect(client.frames).toBe(frames);
  expect(context.openConnections.size).toBe(1);
  client.connection.closed();
  expect(context.openConnections.size).toBe(0);
});
