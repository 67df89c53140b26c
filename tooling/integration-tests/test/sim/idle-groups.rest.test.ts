import type { Group } from '@smalti/raft';
import { beforeAll, describe, expect, it } from 'vitest';
import { type CounterCluster, counterCluster } from '../../src/counter-cluster.ts';
import { CounterMachine } from '../../src/number-machines.ts';

const GROUPS = 20;
const IDS = ['n1', 'n2', 'n3'];
const HEARTBEAT_MS = 100;
const ELECTION_MAX_MS = 2_000;

interface Membership {
  readonly group: Group<number, void, number>;
  readonly machine: CounterMachine;
}

/** Three nodes, each a member of many groups. */
class IdleCluster {
  readonly cluster: CounterCluster;
  /** Each node's group memberships, by node id and then by group index. */
  readonly memberships = new Map<string, Membership[]>();
  /** Frames that were sent. */
  frames = 0;

  constructor(seed: number) {
    this.cluster = counterCluster({ seed });
    const { network } = this.cluster.sim;
    const carry = network.carry.bind(network);
    network.carry = (...given) => {
      this.frames += 1;
      return carry(...given);
    };
  }

  /** Starts a process with all groups. */
  async boot(id: string): Promise<void> {
    const { cluster } = this;
    const parts: Membership[] = [];
    for (let i = 0; i < GROUPS; i++) {
      const keys = [new TextEncoder().encode(`the key of group ${i}`)];
      const bootstrap = id === IDS[i % 3];
      if (i === 0) {
        const { group, machine } = await cluster.boot(id, { keys, bootstrap });
        parts.push({ group, machine });
      } else {
        const machine = new CounterMachine();
        const options = { ...cluster.joinOptions(id), keys, bootstrap, machine };
        const group = await cluster.sim.complete(cluster.member(id).node.join(options));
        parts.push({ group, machine });
      }
    }
    this.memberships.set(id, parts);
  }

  membersOf(group: number, ids: readonly string[] = IDS): Membership[] {
    return ids.flatMap((id) => this.memberships.get(id)?.[group] ?? []);
  }

  /** True if every group has exactly one leader among these nodes, and all of them follow it. */
  allHaveLeaders(ids: readonly string[] = IDS): boolean {
    return Array.from({ length: GROUPS }, (_, i) => this.membersOf(i, ids)).every((parts) => {
      const all = parts.map(({ group }) => group.status());
      const leaders = all.filter(({ role }) => role === 'leader');
      return leaders.length === 1 && all.every(({ leader }) => leader === leaders[0]?.id);
    });
  }

  async untilLeaders(ids: readonly string[] = IDS, limitMs = 4 * ELECTION_MAX_MS): Promise<void> {
    expect(await this.cluster.sim.runUntil(() => this.allHaveLeaders(ids), limitMs)).toBe(true);
  }

  terms(ids: readonly string[] = IDS): number[] {
    return Array.from({ length: GROUPS }, (_, i) =>
      Math.max(...this.membersOf(i, ids).map(({ group }) => group.status().term)),
    );
  }

  /** Returns the number of frames sent in one second. */
  async framesPerSecond(): Promise<number> {
    const before = this.frames;
    await this.cluster.sim.runFor(10_000);
    return (this.frames - before) / 10;
  }

  /** Sends one command to each group through each of these nodes, and waits for the results. */
  async write(ids: readonly string[] = IDS): Promise<void> {
    const { sim } = this.cluster;
    const calls = Array.from({ length: GROUPS }, (_, i) =>
      this.membersOf(i, ids).map(({ group }) => group.execute(1)),
    );
    await sim.complete(Promise.all(calls.flat()));
  }

  async expectEqual(): Promise<void> {
    const same = (): boolean =>
      Array.from({ length: GROUPS }, (_, i) => this.membersOf(i)).every(
        ([first, ...others]) =>
          first !== undefined &&
          others.every(({ machine }) => machine.applied.length === first.machine.applied.length),
      );
    expect(await this.cluster.sim.runUntil(same, 20_000)).toBe(true);
    for (let i = 0; i < GROUPS; i++) {
      const [first, ...others] = this.membersOf(i);
      for (const other of others) expect(other.machine.applied).toEqual(first?.machine.applied);
    }
  }
}

describe('twenty idle groups on three nodes', () => {
  let idle: IdleCluster;

  beforeAll(async () => {
    idle = new IdleCluster(1);
    for (const id of IDS) await idle.boot(id);
    await idle.untilLeaders();
    await idle.cluster.sim.runFor(5_000);
  });

  it('send a few frames per interval, regardless of their number, and hold no elections', async () => {
    const before = idle.terms();
    // In each heartbeat interval, allow one coalesced heartbeat and its reply for each direction, pair of
    // nodes and link. Add a margin for transport keepalives.
    const max = (1_000 / HEARTBEAT_MS) * 3 * 2 * 2 * 2 + 10;
    expect(await idle.framesPerSecond()).toBeLessThan(max);
    await idle.cluster.sim.runFor(60_000);
    expect(idle.terms()).toEqual(before);
    expect(idle.allHaveLeaders()).toBe(true);
  });

  it('accept commands and strong reads immediately, on every node', async () => {
    const { sim } = idle.cluster;
    const before = idle.membersOf(0)[0]?.machine.value ?? 0;
    await idle.write();
    const reads = Array.from({ length: GROUPS }, (_, i) =>
      idle.membersOf(i).map(({ group }) => group.query(undefined, 'strong')),
    );
    for (const { result } of await sim.complete(Promise.all(reads.flat()))) expect(result).toBe(before + 3);
    await idle.expectEqual();
  });

  it('H9: read the writes of a new leader, whatever keepalives the old one received', async () => {
    const { sim } = idle.cluster;
    await sim.runFor(5_000);
    const leads =
      idle.memberships.get('n1')?.findIndex(({ group }) => group.status().role === 'leader') ?? -1;
    expect(leads).toBeGreaterThanOrEqual(0);
    const [old] = idle.membersOf(leads, ['n1']);
    const before = old?.machine.value ?? 0;
    idle.cluster.isolate('n1');
    const stale = old?.group.query(undefined, 'strong', { timeoutMs: 1_500 }).then(
      () => 'answered',
      (error: { code: string }) => error.code,
    );
    expect(await sim.complete(stale ?? Promise.reject())).toBe('TIMEOUT');
    await idle.untilLeaders(['n2', 'n3']);
    await idle.write(['n2', 'n3']);
    idle.cluster.heal();
    await idle.untilLeaders();
    const reads = idle.membersOf(leads).map(({ group }) => group.query(undefined, 'strong'));
    for (const { result } of await sim.complete(Promise.all(reads))) expect(result).toBe(before + 2);
    await idle.expectEqual();
  });

  it('H21: elect new leaders when a node is cut off or paused, and it deposes none when it returns', async () => {
    const { sim } = idle.cluster;
    for (const how of ['cut', 'paused'] as const) {
      await sim.runFor(5_000);
      const others = ['n1', 'n3'];
      if (how === 'cut') idle.cluster.isolate('n2');
      else idle.cluster.member('n2').sim.pause();
      await idle.untilLeaders(others);
      await idle.write(others);
      const before = idle.terms(others);
      if (how === 'cut') idle.cluster.heal();
      else idle.cluster.member('n2').sim.resume();
      await idle.untilLeaders();
      await sim.runFor(5_000);
      expect(idle.terms()).toEqual(before);
      await idle.expectEqual();
    }
  });

  it('elect new leaders when a process is killed, and quiesce again when it is back', async () => {
    const { sim } = idle.cluster;
    idle.cluster.kill('n3');
    await idle.untilLeaders(['n1', 'n2']);
    await idle.boot('n3');
    await idle.untilLeaders();
    await sim.runFor(10_000);
    expect(await idle.framesPerSecond()).toBeLessThan(300);
    await idle.write();
    await idle.expectEqual();
  });

  it('elect a new leader if the leader of only one group is gone while its process lives', async () => {
    const { sim } = idle.cluster;
    await sim.runFor(5_000);
    const group = 7;
    const led = IDS.find((id) => idle.membersOf(group, [id])[0]?.group.status().role === 'leader') ?? '';
    const others = IDS.filter((id) => id !== led);
    await sim.complete(idle.membersOf(group, [led])[0]?.group.close() ?? Promise.reject());
    const elected = (): boolean =>
      idle.membersOf(group, others).some((part) => part.group.status().role === 'leader');
    expect(await sim.runUntil(elected, 4 * ELECTION_MAX_MS)).toBe(true);
  });
});
