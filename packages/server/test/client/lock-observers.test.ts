import { encodePlain } from '@smalti/client/internal';
import type { Observers } from '@smalti/collections/internal/backend';
import { TRANSACTION_LOCK_PREFIX } from '@smalti/keyspace/internal/wire';
import { expect, it, vi } from 'vitest';
import { outcomeOf, RawClient, testEndpoint, ticketFor, useMember } from './test-endpoint.ts';

useMember();

/** The lock of a contended transaction, which follows the rights on its key. */
const name = `${TRANSACTION_LOCK_PREFIX}x\0`;

it.each([
  [{ write: ['other'] }, 'DENIED', 0],
  [{ read: ['x'] }, 'ok', 0],
  [{ write: ['x'] }, 'ok', 1],
])(
  'an observer joins the line of a lock only if it may take the lock: %j',
  async (grants, outcome, joins) => {
    const endpoint = testEndpoint();
    const add = vi.spyOn(endpoint.observers as Observers, 'add');
    const client = await RawClient.connect(ticketFor(grants), endpoint);
    const observe = encodePlain({ op: 'lockturn', name, permits: 1, process: 'p', since: 0 });
    expect(outcomeOf(await client.ask({ observe }))).toBe(outcome);
    expect(add).toHaveBeenCalledTimes(joins);
  },
);
