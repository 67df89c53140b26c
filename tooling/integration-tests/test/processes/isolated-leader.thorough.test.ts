import { needs } from '@smalti/config/requirements';
import { RespClient } from '@smalti/config/resp-client';
import { until } from '@smalti/config/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { auditCluster } from '../../processes/audit.ts';
import { Cluster } from '../../processes/cluster.ts';
import { Namespaces } from '../../processes/namespaces.ts';
import { Prober, successfulAnswers } from '../../processes/prober.ts';
import { Load } from '../../processes/writers.ts';

/**
 * The minimum number of writes and reads that a client sends to the isolated leader, before and after the
 * leader notices its isolation.
 */
const MIN_PROBES = 15;

/** These tests require Linux and root. */
describe('a leader whose links are cut', needs('namespaces'), () => {
  let namespaces: Namespaces;
  let cluster: Cluster;

  beforeAll(async () => {
    namespaces = new Namespaces(3);
    cluster = await Cluster.start({ namespaces });
  }, 30_000);

  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]();
    namespaces?.[Symbol.dispose]();
  });

  it.each([
    ['both ways', true, true],
    ['so that it hears nobody', false, true],
    ['so that nobody hears it', true, false],
  ] as const)(
    'H2, H9: serves neither writes nor strong reads, cut %s',
    { timeout: 60_000 },
    async (direction, out, back) => {
      await using load = new Load(cluster.nodes, 6);
      await load.writes.acknowledgedSince(0, 200);
      const old = await cluster.leader();
      const rest = cluster.others(old);
      const at = cluster.nodes.indexOf(old);
      for (const node of rest) {
        const other = cluster.nodes.indexOf(node);
        if (out) namespaces.cut(at, other);
        if (back) namespaces.cut(other, at);
      }
      const cut = performance.now();
      await using prober = new Prober(old, `isolated ${direction}`, 'of the isolated');
      const next = await cluster.leader(rest);
      const elected = performance.now() - cut;
      const client = await RespClient.connect(next.resp);
      expect(await client.call('SET', 'committed meanwhile', direction)).toBe('OK');
      client.close();
      await load.writes.acknowledgedSince(performance.now(), 300);
      await until('the isolated one was asked often', () => prober.writes.length >= MIN_PROBES);
      await prober.stop();
      expect(successfulAnswers(prober.writes)).toEqual([]);
      expect(successfulAnswers(prober.reads)).toEqual([]);

      namespaces.heal();
      await cluster.ready();
      const healed = await RespClient.connect(old.resp);
      expect(await healed.call('GET', 'committed meanwhile')).toBe(direction);
      healed.close();
      const writes = await load.stop();
      expect(await auditCluster(cluster, writes)).toEqual([]);
      console.log(
        `cut ${direction}: another led after ${Math.round(elected)} ms; the isolated one left ` +
          `${prober.writes.length} writes and ${prober.reads.length} reads undone; ` +
          `${writes.acknowledged} acknowledged, ${writes.refused} refused, ${writes.unknown} unknown`,
      );
    },
  );
});
