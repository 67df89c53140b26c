import { expect, it } from 'vitest';
import { Cluster, type ClusterNode, FAST_ELECTIONS, type Reply, RespClient } from '../../processes/index.ts';

const RUNAWAY_SCRIPTS = [
  'while true do end',
  'while true do pcall(function() while true do end end) end',
  "local t = {} while true do pcall(function() t[#t + 1] = string.rep('x', 1e6) .. #t end) end",
  "return string.rep('x', 2^30)",
  "return string.find(string.rep('a', 3000), string.rep('a*', 12) .. 'b')",
  "while true do redis.pcall('get', 'k') end",
];

/** Sends one command on a new connection, and returns its reply. An error reply becomes `-CODE text`. */
async function ask(node: ClusterNode, ...words: readonly string[]): Promise<Reply> {
  const client = await RespClient.connect(node.resp, 10_000);
  const reply = await client.call(...words);
  client.close();
  return reply instanceof Error ? `-${reply.message}` : reply;
}

it('a runaway script has no effect, and causes no election', async () => {
  const timing = { ...FAST_ELECTIONS, electionMinMs: 1_000, electionMaxMs: 2_000 };
  await using cluster = await Cluster.start({ timing });
  await cluster.untilUpgraded();
  const leader = await cluster.leader();
  const [follower] = cluster.others(leader) as [ClusterNode];
  const count = ['EVAL', "return redis.call('incr', KEYS[1])", '1', 'scripted'];
  expect(await ask(follower, ...count)).toBe(1);
  const { term } = await leader.status();

  for (const source of RUNAWAY_SCRIPTS) {
    const reply = await ask(follower, 'EVAL', `redis.call('del', 'scripted') ${source}`, '0');
    expect(reply, source).toMatch(/^-ERR the script was stopped and has no effect/);
  }
  expect(await ask(follower, ...count)).toBe(2);
  expect(await leader.status()).toMatchObject({ role: 'leader', term });
});
