import { encodePlain } from '@smalti/client/internal';
import { kvResults } from '@smalti/keyspace/internal';
import { nodeClock } from '@smalti/platform-node';
import { expect, it } from 'vitest';
import { member, RawClient, testEndpoint, ticketFor, useMember } from './test-endpoint.ts';

useMember();

it('a job wakes one client that has stated a demand, and every client that has not or may not', async () => {
  // No time passes, so the woken worker is never passed over.
  const endpoint = testEndpoint({
    ...nodeClock,
    now: () => 0,
    setTimer: (ms, fire) => (ms > 0 ? { cancel() {} } : nodeClock.setTimer(0, fire)),
  });
  const observe = async (credit: number | null, ticket?: string) => {
    const client = await RawClient.connect(ticket, endpoint);
    const { id } = await client.ask({ observe: encodePlain({ op: 'jobs', name: 'q', after: '1', dead: 0 }) });
    if (credit !== null) client.send({ id, credit });
    /** Returns the kinds of the results that have arrived since the last call. */
    return async (): Promise<string[]> => {
      await client.ask({ reach: 1 });
      const results = client.replies.splice(0).filter((reply) => reply.id === id);
      return results.map(({ answer }) => kvResults.decode(answer?.results[0] as Uint8Array).kind);
    };
  };
  const clients = [
    await observe(1),
    await observe(1),
    await observe(null),
    await observe(1, ticketFor({ put: ['q'] })),
  ];
  const receive = () => Promise.all(clients.map((next) => next()));
  await receive();
  await member.calls.execute({ op: 'put', name: 'q', payloads: ['1'], delay: 0 });
  expect(await receive()).toEqual([['results'], [], ['results'], ['results']]);
});
