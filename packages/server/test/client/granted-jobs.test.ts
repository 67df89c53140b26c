import { encodePlain } from '@smalti/client/internal';
import { expect, it, vi } from 'vitest';
import { member, RawClient, testEndpoint, ticketFor, useMember } from './test-endpoint.ts';

useMember();

const terms = { attempts: 0, leaseMs: 60_000, maxLostLeases: 0 };

it.each([
  ['a password', undefined],
  ['a ticket', ticketFor({ work: ['*'] })],
])('the node renews jobs while their worker with %s reports that it waits for them', async (name, ticket) => {
  const endpoint = testEndpoint();
  const now = vi.spyOn(endpoint.clock, 'now').mockReturnValue(0);
  await member.calls.execute({ op: 'put', name, payloads: ['1', '2'], delay: 0 });
  const execute = vi.spyOn(member.calls, 'execute');
  const client = await RawClient.connect(ticket, endpoint);
  await client.ask({ openSession: true });
  const command = encodePlain({ op: 'takejobs', name, terms, count: 2, suspect: false });
  const { id } = await client.ask({ write: { sequence: 1, through: 0, first: true, command } });
  /** Returns the results of the renewals that a report at this time causes. */
  const report = async (ms: number) => {
    now.mockReturnValue(ms);
    execute.mockClear();
    await client.ask({ reach: 1 });
    client.send({ id, credit: 0 });
    return (await Promise.all(execute.mock.results.map(({ value }) => value))).map(
      ({ result }) => result.value,
    );
  };
  expect([await report(19_000), await report(21_000), await report(40_000), await report(42_000)]).toEqual([
    [],
    [1, 1],
    [],
    [1, 1],
  ]);
  expect(execute.mock.lastCall?.[0]).toMatchObject({ op: 'settle', how: 'keep', delay: 60_000 });
  await client.ask({ write: { sequence: 2, through: 1, first: true, command } });
  expect(await report(100_000)).toEqual([]);
  execute.mockRestore();
});

it('the node renews no jobs for a worker whose new ticket has lost the right to them', async () => {
  const [endpoint, name] = [testEndpoint(), 'revoked'];
  const now = vi.spyOn(endpoint.clock, 'now').mockReturnValue(0);
  await member.calls.execute({ op: 'put', name, payloads: ['1'], delay: 0 });
  const client = await RawClient.connect(ticketFor({ work: ['*'] }), endpoint);
  await client.openSession();
  const { id } = await client.call({ op: 'takejobs', name, terms, count: 1, suspect: false });
  await client.ask({ renew: ticketFor({ work: ['other'] }) });
  using execute = vi.spyOn(member.calls, 'execute');
  now.mockReturnValue(21_000);
  client.send({ id, credit: 0 });
  expect(execute).not.toHaveBeenCalled();
});

it.each([
  {
    op: 'acquire',
    name: 'lock',
    holder: 'h',
    ttl: 1_000,
    permits: 1,
    when: 'held',
    note: 'n'.repeat(50_000),
  },
  { op: 'settle', name: 'queue', id: '1', token: 1, how: 'keep', delay: 1_000, reason: 'r'.repeat(50_000) },
])('a renewal by $op overtakes other writes without its unused text', async (renewal) => {
  const client = await RawClient.connect();
  using execute = vi.spyOn(member.calls, 'execute');
  const { answer } = await client.ask({ write: { command: encodePlain(renewal) } });
  expect(answer?.results).toHaveLength(1);
  expect(JSON.stringify(execute.mock.lastCall).length).toBeLessThan(200);
});
