import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freePort, until } from '@smalti/integration-tests/processes';
import type { InputSchema } from '@smalti/machine';
import * as today from 'smalti';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  LIBRARY_0_3,
  LIBRARY_0_4,
  LIBRARY_0_5,
  LIBRARY_0_6,
  LIBRARY_0_7,
  LibraryProcess,
} from '../../src/library-process.ts';
import {
  findRelease,
  hasClient,
  hasVersion5,
  hasVersion6,
  hasVersion7,
  RELEASES,
  releasedPackage,
} from '../../src/released.ts';

const PASSWORD = 'password-of-the-clients';
const TICKET_KEY = 't'.repeat(32);

let scratch: string;

beforeAll(() => {
  scratch = mkdtempSync(join(tmpdir(), 'smalti-clients-'));
});

afterAll(() => rmSync(scratch, { recursive: true }));

const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort()}`;

describe.each(RELEASES.filter(hasClient))('with release $version', (release) => {
  it.each([
    ["its client works with today's node", 'released', 'today'],
    ["today's client works with its node", 'today', 'released'],
  ] as const)('%s', async (_, clientCode, nodeCode) => {
    const programs = { released: LIBRARY_0_3.on(release, scratch), today: LIBRARY_0_3.today };
    await using node = new LibraryProcess(programs[nodeCode]);
    await using client = new LibraryProcess(programs[clientCode]);
    const http = await freeAddress();
    await node.call('open', { http, password: PASSWORD, ticketKey: TICKET_KEY });
    await until('the newest machine version is in force', async () => {
      const { inForce, newest } = (await node.call('status')).machineVersion;
      return inForce === newest;
    });
    await client.call('connect', [http], { password: PASSWORD });
    await Promise.all([
      client.call('tour', 'client'),
      node.call('tour', 'member'),
      client.call('useTicket', http, TICKET_KEY),
    ]);
    // Job errors and the declarations of schedules are documents that one process writes and another reads.
    const [ofClient, ofMember] = await Promise.all([client.call('store', 'a'), node.call('store', 'b')]);
    await Promise.all([node.call('check', ofClient), client.call('check', ofMember)]);

    const bankHttp = await freeAddress();
    await node.call('openBank', { http: bankHttp });
    await client.call('connectBank', bankHttp);
    await node.call('checkAccounts', 'a', await client.call('storeAccounts', 'a'));
    await expect(
      client.call('checkAccounts', 'b', await node.call('storeAccounts', 'b')),
    ).resolves.toBeUndefined();
  });
});

describe.each(RELEASES.filter(hasVersion5))(
  'with the features of machine version 5 and release $version',
  (release) => {
    it.each([
      ["its client works with today's node", 'released', 'today'],
      ["today's client works with its node", 'today', 'released'],
    ] as const)('%s', async (_, clientCode, nodeCode) => {
      const programs = { released: LIBRARY_0_4.on(release, scratch), today: LIBRARY_0_4.today };
      await using node = new LibraryProcess(programs[nodeCode]);
      await using client = new LibraryProcess(programs[clientCode]);
      const http = await freeAddress();
      await node.call('open', { http });
      await client.call('connect', [http]);
      await Promise.all([client.call('tour', 'client'), node.call('tour', 'member')]);
      const [ofClient, ofMember] = await Promise.all([client.call('store', 'a'), node.call('store', 'b')]);
      const resumed = await Promise.all([node.call('resume', ofClient), client.call('resume', ofMember)]);
      expect(resumed).toEqual(['exact', 'exact']);
      await Promise.all([node.call('check', ofClient), client.call('check', ofMember)]);
    });
  },
);

describe.each(RELEASES.filter(hasVersion6))(
  'with the features of machine version 6 and release $version',
  (release) => {
    it.each([
      ["its client works with today's node", 'released', 'today'],
      ["today's client works with its node", 'today', 'released'],
    ] as const)('%s', async (_, clientCode, nodeCode) => {
      const programs = { released: LIBRARY_0_5.on(release, scratch), today: LIBRARY_0_5.today };
      await using node = new LibraryProcess(programs[nodeCode]);
      await using client = new LibraryProcess(programs[clientCode]);
      const http = await freeAddress();
      await node.call('open', { http });
      await client.call('connect', [http]);
      await expect(node.call('check', await client.call('store', 'a'))).resolves.toBeUndefined();
      await expect(client.call('check', await node.call('store', 'b'))).resolves.toBeUndefined();
    });
  },
);

describe.each(RELEASES.filter(hasVersion7))(
  'with the features of machine version 7 and release $version',
  (release) => {
    it.each([
      ["its client works with today's node", 'released', 'today'],
      ["today's client works with its node", 'today', 'released'],
    ] as const)('%s', async (_, clientCode, nodeCode) => {
      const programs = { released: LIBRARY_0_6.on(release, scratch), today: LIBRARY_0_6.today };
      await using node = new LibraryProcess(programs[nodeCode]);
      await using client = new LibraryProcess(programs[clientCode]);
      const http = await freeAddress();
      await node.call('open', { http });
      await client.call('connect', [http]);
      await expect(node.call('check', await client.call('store', 'a'))).resolves.toBeUndefined();
      await expect(client.call('check', await node.call('store', 'b'))).resolves.toBeUndefined();
    });
  },
);

it.each([
  ['0.3.0', LIBRARY_0_3.today.path],
  ['0.4.0', LIBRARY_0_4.today.path],
  ['0.5.0', LIBRARY_0_5.today.path],
  ['0.6.0', LIBRARY_0_6.today.path],
  ['0.7.0', LIBRARY_0_7.today.path],
])("a test written against smalti/testing of %s passes on today's", async (_, path) => {
  await using program = new LibraryProcess<{ simulate(): void }>({ path });
  await expect(program.call('simulate')).resolves.toBeUndefined();
});

it.each(['client', 'node'])(
  'a schema transforms an input once if the %s is of release 0.5.0',
  async (old) => {
    const entry = join(releasedPackage(findRelease('0.5.0'), scratch), 'dist', 'index.js');
    const released: typeof today = await import(pathToFileURL(entry).href);
    const [ofClient, ofNode] = old === 'client' ? [released, today] : [today, released];
    const schema: InputSchema<number> = {
      '~standard': { version: 1, validate: (value) => ({ value: Number(value) * 100 }) },
    };
    const cents = { schema, run: (_: unknown, amount: number) => amount };
    const declaration = { name: 'till', state: {}, commands: { cents }, queries: { cents } };
    await using node = await ofNode.openSmalti({
      machine: ofNode.defineMachine(declaration),
      http: '127.0.0.1:0',
      logger: { error() {} },
    });
    await using client = await ofClient.connectSmalti(`ws://${node.servers.http}`, {
      machine: ofClient.defineMachine(declaration),
    });
    expect([await client.commands.cents(5), await client.queries.cents(5)]).toEqual([500, 500]);
  },
);
