import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type ClusterNode,
  FAST_ELECTIONS,
  PROGRAM,
  type Reply,
  RespClient,
} from '@smalti/integration-tests/processes';
import { expect, it, onTestFinished, vi } from 'vitest';
import { MixedGroup } from '../../src/mixed-group.ts';
import { findRelease, releasedProgram } from '../../src/released.ts';

const RUNAWAY_SCRIPTS = [
  'while true do end',
  'while true do pcall(function() while true do end end) end',
  "local t = {} while true do pcall(function() t[#t + 1] = string.rep('x', 1e6) .. #t end) end",
  "return string.rep('x', 2^30)",
  "return string.find(string.rep('a', 3000), string.rep('a*', 12) .. 'b')",
  "while true do redis.pcall('get', 'k') end",
];

async function connect({ resp }: ClusterNode): Promise<RespClient> {
  const client = await RespClient.connect(resp, 10_000);
  onTestFinished(() => client.close());
  return client;
}

/** Sends one command on a new connection, and returns its reply. An error reply becomes `-CODE text`. */
async function ask(node: ClusterNode, ...words: readonly string[]): Promise<Reply> {
  const client = await connect(node);
  const reply = await client.call(...words);
  client.close();
  return reply instanceof Error ? `-${reply.message}` : reply;
}

async function leadership({ http }: ClusterNode): Promise<{ leader: string; term: number }> {
  const { leader, term } = (await (await fetch(`http://${http}/status`)).json()) as {
    leader: string;
    term: number;
  };
  return { leader, term };
}

it('scripts and pub/sub are refused during an upgrade from 0.2.0; after it they work on every node, and a runaway causes no election', async () => {
  const scratch = mkdtempSync(join(tmpdir(), 'smalti-released-'));
  onTestFinished(() => rmSync(scratch, { recursive: true }));
  const release = findRelease('0.2.0');
  const released = releasedProgram(release, scratch);
  const timing = { ...FAST_ELECTIONS, electionMinMs: 1_000, electionMaxMs: 2_000 };
  await using group = await MixedGroup.plan(release, released, 3, 1, timing);
  const [n1, n2, n3] = group.nodes as [ClusterNode, ClusterNode, ClusterNode];
  await Promise.all([group.start(n1, PROGRAM), group.start(n2, PROGRAM), group.start(n3, released)]);
  const count = ['EVAL', "return redis.call('incr', KEYS[1])", '1', 'scripted'];
  expect(await ask(n1, ...count)).toMatch(/^-ERR EVAL .*version 4/);
  const pubsub = ['SUBSCRIBE news', 'PUBLISH news early', 'CONFIG SET notify-keyspace-events KA'];
  for (const reply of await Promise.all(pubsub.map((line) => ask(n1, ...line.split(' ')))))
    expect(reply).toMatch(/^-ERR .*version 4.*upgrade all members first/);
  expect(await ask(n3, 'INCR', 'scripted')).toBe(1);

  await group.start(n3, PROGRAM);
  for (const node of group.nodes)
    await vi.waitFor(async () => expect(await ask(node, 'EVAL', 'return 1', '0')).toBe(1), 30_000);
  for (const [at, node] of group.nodes.entries()) expect(await ask(node, ...count)).toBe(at + 2);

  const subscriber = await connect(n3);
  expect(await subscriber.call('SUBSCRIBE', 'news')).toEqual(['subscribe', 'news', 1]);
  expect(await ask(n1, 'PUBLISH', 'news', 'upgraded')).toBe(1);
  await vi.waitFor(() => expect(subscriber.messages).toEqual([['message', 'news', 'upgraded']]), 10_000);
  subscriber.close();

  const before = await leadership(n1);
  const follower = before.leader === n1.id ? n2 : n1;
  for (const source of RUNAWAY_SCRIPTS) {
    const reply = await ask(follower, 'EVAL', `redis.call('del', 'scripted') ${source}`, '0');
    expect(reply, source).toMatch(/^-ERR the script was stopped and has no effect/);
  }
  expect(await ask(follower, ...count)).toBe(5);
  expect(await leadership(n1)).toEqual(before);
});
