import { silentLogger } from '@smalti/core';
import { expect, it, onTestFinished, vi } from 'vitest';
import { connectSmalti, issueTicket, openSmalti, type Schema } from '../src/index.ts';

const SECRETS = { password: 'the-password-of-these-tests', ticketKey: 'k'.repeat(32) };

const schemaOf = (validate: Schema<unknown>['~standard']['validate']): Schema<unknown> => ({
  '~standard': { version: 1, vendor: 't', validate },
});
const anything = schemaOf((value) => ({ value }));
const toCents = schemaOf((value) =>
  typeof value === 'number' ? { value: value * 100 } : { issues: [{ message: 'expected a number' }] },
);

it.each([
  ['the password and no schema', false, {}, 'five', [], ['five']],
  ['a ticket and no schema', true, {}, 'five', [], ['five']],
  ['a ticket and a laxer schema', true, { schema: anything }, 'five', [], ['five']],
  ['the password and a valid input', false, {}, 5, [500], []],
  ['the password and the same schema', false, { schema: toCents }, 5, [500], []],
])(
  "a worker's schema applies once to the schedule of a client with %s",
  async (_, hasTicket, options, value, handled, dead) => {
    const node = await openSmalti({ inMemory: true, ...SECRETS, http: '127.0.0.1:0', logger: silentLogger });
    onTestFinished(() => node.close());
    const credential = hasTicket
      ? {
          ticket: await issueTicket({
            key: SECRETS.ticketKey,
            subject: 'ada',
            ttlMs: 60_000,
            grants: { put: ['q'], work: ['q'] },
          }),
        }
      : { password: SECRETS.password };
    const client = await connectSmalti(`ws://${node.servers.http}`, credential);
    onTestFinished(() => client.close());
    const { schedules } = client.queue<unknown>('q', options);
    await schedules.set('a', '0 0 1 1 *', value);
    await schedules.runNow('a');

    const queue = node.queue('q', { schema: toCents });
    const received: unknown[] = [];
    void queue.work((job) => void received.push(job.value));
    await vi.waitFor(async () => {
      const deadValues: unknown[] = [];
      for await (const job of queue.dead) deadValues.push(job.value);
      expect([received, deadValues]).toEqual([handled, dead]);
    }, 10_000);
  },
);
