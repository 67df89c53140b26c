import { THOROUGH } from '@smalti/config/thorough';
import { silentLogger } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';

let group: FakeGroup;
let servers: RespServer[];

beforeEach(() => {
  group = new FakeGroup();
  servers = [];
});

afterEach(async () => {
  await Promise.all(servers.map((server) => server.close(10)));
});

/** Starts another server with the same state, as on another node. */
async function serve(): Promise<number> {
  const server = new RespServer(fakeService(group), silentLogger);
  servers.push(server);
  return await server.listen('127.0.0.1:0');
}

/** Sends a scan command, and returns the cursor and strings of the page. */
async function page(port: number, ...words: string[]): Promise<{ next: string; items: string[] }> {
  const client = new RawClient(port);
  client.send(request(...words) + request('QUIT'));
  const texts = (await client.rest()).split('\r\n').filter((line) => !/^[*$+]/.test(line) && line !== '');
  return { next: texts[0] ?? '', items: texts.slice(1) };
}

function apply(...command: Parameters<FakeGroup['machine']['apply']>[0][]): void {
  for (const each of command) group.machine.apply(each, { time: group.time });
}

const members = Array.from({ length: 3_000 }, (_, at) => `m${at}`);

describe('the members of a large collection', () => {
  it('are returned once if they exist throughout, despite concurrent changes, by any node', async () => {
    apply({ op: 'sadd', key: 's', members });
    const ports = [await serve(), await serve()];
    const found: string[] = [];
    let cursor = '0';
    let calls = 0;
    do {
      const answer = await page(ports[calls++ % 2] ?? 0, 'SSCAN', 's', cursor, 'COUNT', '500');
      found.push(...answer.items);
      cursor = answer.next;
      apply(
        { op: 'sadd', key: 's', members: [`new${calls}`] },
        { op: 'srem', key: 's', members: [`m${calls}`] },
      );
      // A new scan rebuilds the scan order, and the first scan continues in the rebuilt order.
      await page(ports[0] ?? 0, 'SSCAN', 's', '0');
    } while (cursor !== '0');
    expect(calls).toBeGreaterThan(5);
    const stayed = members.slice(calls + 1);
    expect(found.filter((member) => stayed.includes(member)).sort()).toEqual([...stayed].sort());
  });

  it('come with their values or scores', async () => {
    const port = await serve();
    const when = { nx: false, xx: false, gt: false, lt: false };
    apply(
      {
        op: 'hset',
        key: 'h',
        when: 'always',
        expiry: 'never',
        items: members.map((each) => [each, `=${each}`]),
      },
      {
        op: 'zadd',
        key: 'z',
        when,
        options: { changed: false, keep: false },
        items: members.map((each, at) => [at / 2, each, null]),
      },
    );
    const all = ['COUNT', '10000', 'MATCH', 'm299?'];
    const fields = await page(port, 'HSCAN', 'h', '0', ...all);
    expect(fields.items.filter((_, at) => at % 2 === 1)).toEqual(
      fields.items.filter((_, at) => at % 2 === 0).map((field) => `=${field}`),
    );
    const scores = await page(port, 'ZSCAN', 'z', '0', ...all);
    expect([fields.next, fields.items.length, scores.next, scores.items.length]).toEqual(['0', 20, '0', 20]);
    expect(scores.items).toContain('1499.5');
  });

  it('come with values of any size', async () => {
    const port = await serve();
    const value = 'x'.repeat(1024 * 1024);
    for (const field of members.slice(0, 80)) {
      apply({ op: 'hset', key: 'h', when: 'always', expiry: 'never', items: [[field, value]] });
    }
    const { next, items } = await page(port, 'HSCAN', 'h', '0', 'COUNT', '1000');
    expect([next, items.length, items.filter((item) => item === value).length]).toEqual(['0', 160, 80]);
  });

  it.runIf(THOROUGH)(
    'are all returned, even if a few of them exceed the size of a query result',
    async () => {
      const port = await serve();
      const long = 'x'.repeat(1024 * 1024);
      apply({ op: 'sadd', key: 's', members: [...members.slice(0, 66).map((name) => name + long), 'short'] });
      const found: string[] = [];
      let cursor = '0';
      do {
        const { next, items } = await page(port, 'SSCAN', 's', cursor, 'MATCH', 's*');
        found.push(...items);
        cursor = next;
      } while (cursor !== '0');
      expect(found).toEqual(['short']);
    },
  );
});
