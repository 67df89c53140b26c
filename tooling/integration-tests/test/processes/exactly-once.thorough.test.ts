import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorReply, type Reply, RespClient } from '@smalti/config/resp-client';
import { expect, it } from 'vitest';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import { CuttingProxy } from '../../processes/cutting-proxy.ts';

const CLIENTS = 4;
const INCREMENTS = 1_000;
const KILL_EVERY_MS = 1_000;

/** Kills and restarts the leader every second, until `isOver` returns true. */
async function killLeaders(cluster: Cluster, isOver: () => boolean): Promise<number> {
  let kills = 0;
  while (!isOver()) {
    const began = performance.now();
    const leader = await cluster.leader();
    await leader.kill();
    leader.launch();
    kills += 1;
    await leader.ready();
    await sleep(Math.max(0, KILL_EVERY_MS - (performance.now() - began)));
  }
  return kills;
}

/** Retries over new connections, to each node in turn, until the outcome is known. */
async function retryUntilKnown(
  proxies: readonly CuttingProxy[],
  words: readonly string[],
  first: number,
): Promise<Reply> {
  for (let attempt = 0; ; attempt++) {
    const proxy = proxies[(first + attempt) % proxies.length];
    if (proxy === undefined) throw new Error('no proxy');
    try {
      const client = await RespClient.connect(proxy.address);
      const reply = await client.call(...words).finally(() => client.close());
      if (
        !(reply instanceof ErrorReply) ||
        !/^(?:TRYAGAIN|UNKNOWN UNKNOWN_OUTCOME|LOADING)/.test(reply.message)
      )
        return reply;
    } catch {
      await sleep(1);
    }
  }
}

it(`H7: INCR ${INCREMENTS} times through proxies that cut connections, while leaders are killed: exactly ${INCREMENTS}`, {
  timeout: 120_000,
}, async () => {
  await using cluster = await Cluster.start({ timing: FAST_ELECTIONS });
  // `open` and `answersOne` deliver the reply to a connection's first request. `cutOne` and `cutTwo` drop
  // that reply.
  await using open = await CuttingProxy.start(cluster.nodes[0]?.resp ?? '', 1);
  await using cutOne = await CuttingProxy.start(cluster.nodes[1]?.resp ?? '', 0);
  await using cutTwo = await CuttingProxy.start(cluster.nodes[2]?.resp ?? '', 0);
  await using answersOne = await CuttingProxy.start(cluster.nodes[1]?.resp ?? '', 1);
  const proxies = [cutOne, cutTwo, open, answersOne];
  let over = false;
  const killer = killLeaders(cluster, () => over);
  const live = async (client: number): Promise<Reply[]> => {
    const session = String(await retryUntilKnown([open, answersOne], ['SMALTI.SESSION'], client));
    const replies: Reply[] = [];
    for (let n = 1; n <= INCREMENTS / CLIENTS; n++) {
      const words = ['SMALTI.EXEC', session, String(n), String(n - 1), 'INCR', 'counter'];
      replies.push(await retryUntilKnown(proxies, words, n % 2));
    }
    return replies;
  };
  const began = performance.now();
  let replies: Reply[];
  try {
    replies = (await Promise.all(Array.from({ length: CLIENTS }, (_, client) => live(client)))).flat();
  } finally {
    over = true;
  }
  const seconds = Math.round((performance.now() - began) / 1_000);
  const kills = await killer;
  expect(replies.sort((a, b) => Number(a) - Number(b))).toEqual(
    Array.from({ length: INCREMENTS }, (_, i) => i + 1),
  );
  const cuts = cutOne.cuts + cutTwo.cuts;
  expect(cuts).toBeGreaterThanOrEqual(INCREMENTS);
  expect(kills).toBeGreaterThan(1);
  await cluster.ready();
  const plain = await RespClient.connect(cluster.nodes[0]?.resp ?? '');
  expect(await plain.call('GET', 'counter')).toBe(String(INCREMENTS));
  plain.close();
  await cluster.converge();
  console.log(`${INCREMENTS} increments: ${cuts} connections cut, ${kills} leaders killed, in ${seconds} s`);
});
