import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import { Operator, tokenFlags } from '../../processes/operator.ts';
import { SteadyWrites } from '../../processes/steady-writes.ts';

interface Summary {
  readonly cluster: string;
  readonly group: string;
  readonly index: number;
}

describe('a group that is backed up from a follower', () => {
  it('under load, and restored, is another group with the same state', async () => {
    await using old = await Cluster.plan({ timing: FAST_ELECTIONS });
    for (const node of old.nodes) {
      node.launch([...(node.id === 'n1' ? ['--bootstrap'] : []), ...tokenFlags(old.directory)]);
    }
    await old.ready();
    const operator = new Operator(old);
    const [follower] = old.others(await old.leader());
    if (follower === undefined) throw new Error('there is a follower');
    const backUp = async (name: string): Promise<Summary> => {
      const file = join(old.directory, name);
      const { code, out, error } = await operator.run(['backup', file, '--fresh', '--json'], [follower]);
      expect({ code, error }).toEqual({ code: 0, error: '' });
      const verified = await operator.run(['verify', file, '--json'], []);
      expect([verified.code, verified.out]).toEqual([0, out]);
      return JSON.parse(out) as Summary;
    };

    const load = new SteadyWrites(old);
    await load.untilMore(300);
    const early = await backUp('under-load.backup');
    await load.untilMore(100);
    await load.stop();
    const last = await backUp('last.backup');
    expect(last.index).toBeGreaterThan(early.index);
    const [before] = await old.converge();
    expect(last).toMatchObject({ cluster: before?.cluster, group: before?.group });

    await using fresh = await Cluster.plan({ timing: FAST_ELECTIONS, joining: true });
    const first = fresh.node('n1');
    const { data } = first.location;
    const places = ['--data', data, '--id', 'n1', '--listen', first.listen, '--key-file', fresh.keyFile];
    const restored = await operator.run(
      ['restore', join(old.directory, 'last.backup'), ...places, '--json'],
      [],
    );
    expect({ code: restored.code, error: restored.error }).toEqual({ code: 0, error: '' });
    const bootstrapped = JSON.parse(restored.out) as Summary;
    expect(bootstrapped.group).toBe(last.group);
    expect(bootstrapped.cluster).not.toBe(last.cluster);

    // The restored node has the old group's key, and is given the address of one of the old nodes. As a sole
    // voter, it would grant the same locks as the old cluster does.
    const stranger = old.node('n3');
    first.launch(['--bootstrap', '--peers', `n1=${first.listen},${stranger.id}=${stranger.listen}`]);
    expect((await first.ended).code).toBe(1);
    expect(first.output).toMatch(/WRONG_CLUSTER .*belongs to another cluster/);

    first.launch(['--bootstrap']);
    await first.ready();
    const [alone] = await fresh.converge([first]);
    expect(alone).toMatchObject({
      cluster: bootstrapped.cluster,
      digest: { sha256: before?.digest?.sha256 },
    });
    expect(alone?.committed).toBeGreaterThan(bootstrapped.index);

    await first.kill();
    first.launch(['--bootstrap']);
    await first.ready();
    const [again] = await fresh.converge([first]);
    expect(again).toMatchObject({
      cluster: bootstrapped.cluster,
      digest: { sha256: before?.digest?.sha256 },
    });

    const second = fresh.node('n2');
    second.launch(['--join', first.listen]);
    await second.ready();
    const [, joined] = await fresh.converge([first, second]);
    expect(joined?.digest?.sha256).toBe(before?.digest?.sha256);
    await old.converge();
  }, 90_000);
});
