import { until } from '@smalti/config/until';
import { expect, it } from 'vitest';
import { Cluster } from '../../processes/cluster.ts';
import { http } from '../../processes/http.ts';
import { Operator, tokenFlags } from '../../processes/operator.ts';
import { SteadyWrites } from '../../processes/steady-writes.ts';

const LONG_TIMEOUT = { timeout: 120_000 };

/** Starts a one-node group. The other nodes have addresses and directories, but do not run yet. */
async function bootstrapCluster(nodes: number, flags: readonly string[]): Promise<[Cluster, Operator]> {
  const cluster = await Cluster.plan({ nodes, joining: true, flags });
  cluster.node('n1').launch(['--bootstrap', ...tokenFlags(cluster.directory)]);
  await cluster.node('n1').ready();
  return [cluster, new Operator(cluster)];
}

function join(cluster: Cluster, at: string, ...ids: readonly string[]): void {
  const to = cluster.node(at).listen;
  for (const id of ids) cluster.node(id).launch(['--join', to, ...tokenFlags(cluster.directory)]);
}

it(
  '1, 3, 5, 3, 1 nodes under load, using only CLI commands: no write fails, and none is lost',
  LONG_TIMEOUT,
  async () => {
    const [made, operator] = await bootstrapCluster(5, ['--promote-after', '200']);
    await using cluster = made;
    await using load = new SteadyWrites(cluster);
    await load.untilMore(200);

    join(cluster, 'n1', 'n2', 'n3');
    await operator.untilRoles('n1 voter, n2 voter, n3 voter');
    await load.untilMore(200);

    // Join through a node that did not bootstrap the group and need not be its leader.
    join(cluster, 'n2', 'n4', 'n5');
    await operator.untilRoles('n1 voter, n2 voter, n3 voter, n4 voter, n5 voter');
    expect(await operator.mustRun('transfer', 'n5')).toMatch(/^n5 is the leader\n/);
    await load.untilMore(200);

    // One of these two nodes is the leader. It transfers leadership first, and is then notified of its
    // removal like the other node.
    const [four, five] = [cluster.node('n4'), cluster.node('n5')];
    await operator.mustRun('remove', 'n4', 'n5');
    expect(await Promise.all([four.ended, five.ended])).toEqual([
      { code: 0, signal: null },
      { code: 0, signal: null },
    ]);
    expect(five.output).toContain('was removed from the group');
    await operator.untilRoles('n1 voter, n2 voter, n3 voter');
    await load.untilMore(200);

    await operator.mustRun('remove', 'n2', 'n3');
    await Promise.all([cluster.node('n2').ended, cluster.node('n3').ended]);
    await operator.untilRoles('n1 voter');
    await until('n1 leads', async () => (await operator.members()).leader === 'n1');
    await load.untilMore(200);
    await load.stop();

    expect(load.failed).toEqual([]);
    expect(await load.audit(cluster.node('n1'))).toEqual([]);
    const { acknowledged, refused, unknown } = load.writes;
    const { gapMs, waitMs } = load.takeLongestDelays();
    console.log(
      `1, 3, 5, 3, 1: ${acknowledged} acknowledged, ${refused} refused, ${unknown} unknown, ` +
        `at most ${gapMs} ms without a write, and ${waitMs} ms for one`,
    );
  },
);

it(
  'promotes, demotes, removes and transfers on request, and refuses risky changes with a reason',
  LONG_TIMEOUT,
  async () => {
    const [made, operator] = await bootstrapCluster(3, ['--policy', 'none']);
    await using cluster = made;
    const [n1, n3] = [cluster.node('n1'), cluster.node('n3')];
    join(cluster, 'n1', 'n2', 'n3');
    await operator.untilRoles('n1 voter, n2 learner, n3 learner');
    expect(await operator.run(['promote', 'n2', '--token', 'another'])).toMatchObject({
      code: 1,
      error: expect.stringMatching(/^smalti: UNAUTHORIZED /),
    });
    await operator.untilRoles('n1 voter, n2 learner, n3 learner');
    await operator.mustRun('promote', 'n2', 'n3');
    await operator.untilRoles('n1 voter, n2 voter, n3 voter');

    await n3.kill();
    await until('n1 has lost n3', async () => (await n1.status()).bonds.every(({ id }) => id !== 'n3'));
    expect(await operator.run(['remove', 'n2'])).toMatchObject({
      code: 1,
      error: expect.stringMatching(/^smalti: MEMBERSHIP_REFUSED \(quorum-at-risk\) /),
    });
    join(cluster, 'n1', 'n3');
    await n3.ready();

    await operator.mustRun('transfer', 'n2');
    expect((await operator.members()).leader).toBe('n2');
    expect(await operator.mustRun('demote', 'n3')).toMatch(/^n3: demoted to learner\n/);
    await operator.untilRoles('n1 voter, n2 voter, n3 learner');
    await operator.mustRun('remove', 'n3');
    expect(await n3.ended).toEqual({ code: 0, signal: null });

    // A removed node that restarts from its old directory is notified again, and exits again.
    const { term } = await n1.status();
    join(cluster, 'n1', 'n3');
    expect(await n3.ended).toEqual({ code: 0, signal: null });
    expect((await n1.status()).term).toBe(term);

    expect(await operator.run(['remove', 'n1', 'n2'])).toMatchObject({
      code: 1,
      error: expect.stringContaining('MEMBERSHIP_REFUSED (no-voters)'),
    });
    const { code, out } = await operator.run(['status'], cluster.nodes);
    expect(code).toBe(1);
    expect(out).toMatch(/^n2 .* leader +yes +n2 .* online$/m);
    expect(out).toMatch(/UNREACHABLE$/m);
  },
);

it('an observer serves reads and never votes', LONG_TIMEOUT, async () => {
  const [made, operator] = await bootstrapCluster(3, ['--promote-after', '200']);
  await using cluster = made;
  join(cluster, 'n1', 'n2');
  cluster.node('n3').launch(['--join', cluster.node('n2').listen, '--preference', 'observer']);
  await cluster.node('n3').ready();
  await operator.untilRoles('n1 voter, n2 learner, n3 learner');
  expect((await http(cluster.node('n1').http, '/kv/a', { method: 'PUT', body: 'x' })).status).toBe(204);
  expect((await http(cluster.node('n3').http, '/kv/a')).body).toBe('x');
  expect(await operator.run(['promote', 'n3'])).toMatchObject({
    code: 1,
    error: expect.stringContaining('MEMBERSHIP_REFUSED (observer)'),
  });
});
