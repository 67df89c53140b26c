import { type ApplyContext, bytesCodec, silentLogger } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { openSmalti } from '../src/index.ts';
import { testCluster } from '../src/testing.ts';
import { names } from './hand-written-machine.ts';

/**
 * Returns a machine that adds the first byte of each command to a sum, which it keeps in the buffer of the
 * first command.
 */
function adder() {
  const { descriptor, signature } = names();
  const scratch = Buffer.alloc(1);
  let sum: Uint8Array | undefined;
  return {
    descriptor,
    signature,
    commands: bytesCodec,
    queries: bytesCodec,
    results: bytesCodec,
    apply(command: Uint8Array) {
      if (sum === undefined) sum = command;
      else sum[0] = Number(sum[0]) + Number(command[0]);
      return scratch.fill(Number(sum[0]));
    },
    query: (factor: Uint8Array) => scratch.fill(Number(sum?.[0]) * Number(factor[0])),
  };
}

describe('a machine with bytes as commands', () => {
  it.each(['leader', 'follower', 'client'])('gets what a %s sent from one reused buffer', async (caller) => {
    await using cluster = await testCluster({ machine: adder, logger: silentLogger });
    const leader = await cluster.leader();
    const id = caller === 'leader' ? leader : (cluster.ids.find((each) => each !== leader) as string);
    const node = caller === 'client' ? await cluster.connect() : cluster.node(id);
    const buffer = Buffer.alloc(1);
    const sums = await Promise.all([1, 2, 3].map((byte) => node.execute(buffer.fill(byte))));
    const products = await Promise.all([1, 2, 3].map((byte) => node.query(buffer.fill(byte))));
    expect([...sums, ...products].map(([byte]) => byte)).toEqual([1, 3, 6, 6, 12, 18]);
  });

  it('gets what a member sent from one reused buffer in a burst that has to wait', async () => {
    await using member = await openSmalti({ machine: adder, logger: silentLogger });
    const buffer = Buffer.alloc(1);
    const calls = Array.from({ length: 300 }, () => member.execute(buffer.fill(0)));
    calls.push(member.execute(buffer.fill(2)), member.execute(buffer.fill(3)), member.query(buffer.fill(4)));
    buffer.fill(0);
    expect((await Promise.all(calls)).slice(-3).map(([byte]) => byte)).toEqual([2, 5, 20]);
  });

  it('can change a command that it has kept, without changing the log that a follower still needs', async () => {
    await using cluster = await testCluster({ machine: adder, logger: silentLogger });
    const leader = await cluster.leader();
    const follower = cluster.ids.find((id) => id !== leader) as string;
    cluster.partition([follower]);
    for (let i = 0; i < 3; i++) await cluster.node(leader).execute(Uint8Array.of(1));
    cluster.heal();
    expect([...(await cluster.node(follower).query(Uint8Array.of(1)))]).toEqual([3]);
  });
});

it('a read that starts inside apply sees the whole command', async () => {
  const reads: Promise<number>[] = [];
  const machine = () =>
    names((_, set) => ({
      apply(name: string) {
        set.add(`${name} 1`);
        reads.push(member.query(null, { consistency: 'weak' }));
        const { index } = member.group.status().applied;
        reads.push(member.group.at(index, () => set.size).catch(() => set.size));
        return set.add(`${name} 2`).size;
      },
    }));
  await using member = await openSmalti({ machine, logger: silentLogger });
  await member.execute('a');
  expect(await Promise.all(reads)).toEqual([2, 2]);
});

it('a read that apply starts for its own index runs before the next command', async () => {
  const reads: Promise<number>[] = [];
  const machine = () =>
    names((_, set) => ({
      apply(name: string, { at }: ApplyContext) {
        reads.push(member.group.at(at.index, () => set.size));
        return set.add(name).size;
      },
    }));
  await using member = await openSmalti({ machine, logger: silentLogger });
  await Promise.all([member.execute('a'), member.execute('b')]);
  expect(await Promise.all(reads)).toEqual([1, 2]);
});
