import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import { until } from '@smalti/integration-tests/processes';
import { afterAll, describe, expect, it } from 'vitest';
import {
  LIBRARY_0_3,
  LIBRARY_0_4,
  LIBRARY_0_5,
  LIBRARY_0_6,
  LIBRARY_0_7,
  LIBRARY_0_8,
  LIBRARY_0_9,
  LibraryProcess,
} from '../../src/library-process.ts';
import { LAST_RELEASE, type Release, scratchFolder } from '../../src/released.ts';

const PASSWORD = 'password-of-the-clients';
const TICKET_KEY = 't'.repeat(32);

const scratch = scratchFolder();
afterAll(() => scratch[Symbol.dispose]());

/** Returns the options of a node with a new data directory. */
const nodeAt = (http: string) => ({ http, data: mkdtempSync(join(scratch.path, 'data-')) });

describe.each([
  [`a client of ${LAST_RELEASE.version} on today's node`, 'released', 'today'],
  [`today's client on a node of ${LAST_RELEASE.version}`, 'today', 'released'],
] as const)('%s', (_, clientCode, nodeCode) => {
  const programsOf = <Program>(library: {
    today: Program;
    on(release: Release, scratch: string): Program;
  }) => ({
    released: library.on(LAST_RELEASE, scratch.path),
    today: library.today,
  });

  it('runs the tour of the typed API', async () => {
    const programs = programsOf(LIBRARY_0_9);
    await using node = new LibraryProcess(programs[nodeCode]);
    await using client = new LibraryProcess(programs[clientCode]);
    const http = await freeAddress();
    await node.call('openKeyspace', nodeAt(http));
    await client.call('connect', [http]);
    await expect(
      Promise.all([client.call('tour', 'client'), node.call('tour', 'member')]),
    ).resolves.toHaveLength(2);
  });

  it('uses a password, a ticket, queues, schedules and a defined machine', async () => {
    const programs = programsOf(LIBRARY_0_3);
    await using node = new LibraryProcess(programs[nodeCode]);
    await using client = new LibraryProcess(programs[clientCode]);
    const http = await freeAddress();
    await node.call('open', { ...nodeAt(http), password: PASSWORD, ticketKey: TICKET_KEY });
    await until('the newest machine version is in force', async () => {
      const { inForce, newest } = (await node.call('status')).machineVersion;
      return inForce === newest;
    });
    await client.call('connect', [http], { password: PASSWORD });
    await client.call('useTicket', http, TICKET_KEY);
    // Job errors and the declarations of schedules are documents that one process writes and another reads.
    const [ofClient, ofMember] = await Promise.all([client.call('store', 'a'), node.call('store', 'b')]);
    await Promise.all([node.call('check', ofClient), client.call('check', ofMember)]);

    const bankHttp = await freeAddress();
    await node.call('openBank', nodeAt(bankHttp));
    await client.call('connectBank', bankHttp);
    await node.call('checkAccounts', 'a', await client.call('storeAccounts', 'a'));
    await expect(
      client.call('checkAccounts', 'b', await node.call('storeAccounts', 'b')),
    ).resolves.toBeUndefined();
  });

  it('uses the features of machine version 5', async () => {
    const programs = programsOf(LIBRARY_0_4);
    await using node = new LibraryProcess(programs[nodeCode]);
    await using client = new LibraryProcess(programs[clientCode]);
    const http = await freeAddress();
    await node.call('open', nodeAt(http));
    await client.call('connect', [http]);
    const [ofClient, ofMember] = await Promise.all([client.call('store', 'a'), node.call('store', 'b')]);
    const resumed = await Promise.all([node.call('resume', ofClient), client.call('resume', ofMember)]);
    expect(resumed).toEqual(['exact', 'exact']);
    await Promise.all([node.call('check', ofClient), client.call('check', ofMember)]);
  });

  it('uses the features of machine version 6', async () => {
    const programs = programsOf(LIBRARY_0_5);
    await using node = new LibraryProcess(programs[nodeCode]);
    await using client = new LibraryProcess(programs[clientCode]);
    const http = await freeAddress();
    await node.call('open', nodeAt(http));
    await client.call('connect', [http]);
    await expect(node.call('check', await client.call('store', 'a'))).resolves.toBeUndefined();
    await expect(client.call('check', await node.call('store', 'b'))).resolves.toBeUndefined();
  });

  it('uses the features of machine version 7', async () => {
    const programs = programsOf(LIBRARY_0_6);
    await using node = new LibraryProcess(programs[nodeCode]);
    await using client = new LibraryProcess(programs[clientCode]);
    const http = await freeAddress();
    await node.call('open', nodeAt(http));
    await client.call('connect', [http]);
    await expect(node.call('check', await client.call('store', 'a'))).resolves.toBeUndefined();
    await expect(client.call('check', await node.call('store', 'b'))).resolves.toBeUndefined();
  });

  it("keeps the origins of jobs and schedules, and ticket holders' deduplication keys", async () => {
    const programs = programsOf(LIBRARY_0_9);
    await using node = new LibraryProcess(programs[nodeCode]);
    await using client = new LibraryProcess(programs[clientCode]);
    const http = await freeAddress();
    await node.call('openKeyspace', nodeAt(http));
    await client.call('connect', [http]);
    await expect(node.call('check', await client.call('store', 'a', http), http)).resolves.toBeUndefined();
    await expect(client.call('check', await node.call('store', 'b', http), http)).resolves.toBeUndefined();
  });

  it("calls a service with a ticket, and gets an object's keys in their order", async () => {
    const programs = programsOf(LIBRARY_0_9);
    await using node = new LibraryProcess(programs[nodeCode]);
    await using client = new LibraryProcess(programs[clientCode]);
    const http = await freeAddress();
    await node.call('open', nodeAt(http));
    await expect(
      client.call('checkPage', await node.call('storeOrders', 'a', http), http),
    ).resolves.toBeUndefined();
  });
});

it.each([
  ['0.3.0', LIBRARY_0_3.today.path],
  ['0.4.0', LIBRARY_0_4.today.path],
  ['0.5.0', LIBRARY_0_5.today.path],
  ['0.6.0', LIBRARY_0_6.today.path],
  ['0.7.0', LIBRARY_0_7.today.path],
  ['0.8.0', LIBRARY_0_8.today.path],
  ['0.9.0', LIBRARY_0_9.today.path],
])('a test of what %s added to smalti/testing passes', async (_, path) => {
  await using program = new LibraryProcess<{ simulate(): void }>({ path });
  await expect(program.call('simulate')).resolves.toBeUndefined();
});
