import type { Group, GroupStatus } from '@smalti/raft';
import type { SimNode, Simulation } from '@smalti/simulator';

/** @throws Error with this message unless the condition holds. */
export function check(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(message);
}

/** One process of a node. */
export interface Replica<C, Q, R, Machine> {
  readonly id: string;
  /** The simulated host, which outlives its processes. */
  readonly sim: SimNode;
  readonly process: SimNode['process'];
  machine: Machine;
  group: Group<C, Q, R>;
  /** The fatal errors of the process. */
  readonly faults: string[];
}

/** The part of a replica that does not depend on its state machine. */
type AnyReplica = Omit<Replica<never, never, never, unknown>, 'group'> & {
  readonly group: { status(): GroupStatus };
};

const isUp = ({ sim, process }: AnyReplica): boolean => sim.running && sim.process === process;

/**
 * A cluster on virtual time whose test starts, stops and awaits each node. Its nodes are either whole nodes
 * or bare Raft groups.
 */
export abstract class ScriptedCluster<Member extends AnyReplica> {
  abstract readonly sim: Simulation;
  /** The initial members: n1, n2 and so on. */
  readonly ids: readonly string[];
  /** Each node's newest process. While a new process is starting, this is still the dead one. */
  readonly members = new Map<string, Member>();
  /** The nodes that get the new program at their next start. */
  readonly upgraded = new Set<string>();

  constructor(size = 3) {
    this.ids = Array.from({ length: size }, (_, i) => `n${i + 1}`);
  }

  /** Starts a node's process with its existing data. */
  abstract boot(id: string, options?: { readonly bootstrap?: boolean }): Promise<Member>;

  /** Kills a node, like `kill -9`. */
  abstract kill(id: string): void;

  /** Advances time until the condition holds, and returns true, or for `limitMs`. */
  abstract runUntil(holds: () => boolean, limitMs: number): Promise<boolean>;

  /** Starts the initial members; n1 bootstraps the cluster. */
  async start(): Promise<this> {
    for (const id of this.ids) await this.boot(id, { bootstrap: id === 'n1' });
    return this;
  }

  /** Starts the cluster, and waits until it has a leader and every node is a member. */
  async ready(): Promise<this> {
    await this.start();
    await this.untilLeader();
    await this.converge();
    return this;
  }

  restart(id: string): Promise<Member> {
    this.kill(id);
    return this.boot(id);
  }

  /** Restarts a node with the new program. */
  upgrade(id: string): Promise<Member> {
    this.upgraded.add(id);
    return this.restart(id);
  }

  member(id: string): Member {
    const member = this.members.get(id);
    if (member === undefined) throw new Error(`no member ${id}`);
    return member;
  }

  get running(): Member[] {
    return [...this.members.values()].filter((member) => isUp(member) && member.faults.length === 0);
  }

  /** The running node that leads in the highest term. */
  get leader(): Member | null {
    const leaders = this.running.filter((member) => member.group.status().role === 'leader');
    leaders.sort((a, b) => b.group.status().term - a.group.status().term);
    return leaders[0] ?? null;
  }

  async untilLeader(limitMs = 20_000): Promise<Member> {
    const committed = (): boolean => {
      const status = this.leader?.group.status();
      return status !== undefined && status.committed.term === status.term;
    };
    await this.until('a leader', committed, limitMs);
    return this.leader as Member;
  }

  /** Returns all other nodes. */
  others(member: Member): Member[] {
    return [...this.members.values()].filter((other) => other.id !== member.id);
  }

  /** Waits for a leader, and returns the other nodes. */
  async followers(): Promise<[Member, Member, ...Member[]]> {
    const [one, two, ...more] = this.others(await this.untilLeader());
    if (one === undefined || two === undefined) throw new Error('the cluster has fewer than three nodes');
    return [one, two, ...more];
  }

  /** Cuts a node off from all others. */
  isolate(id: string): void {
    this.sim.network.partition([[id]]);
  }

  heal(): void {
    this.sim.network.heal();
  }

  /** Waits until all running nodes have applied the same entries. */
  async converge(limitMs = 20_000): Promise<void> {
    const same = (): boolean => {
      const all = this.running.map((member) => member.group.status());
      const end = Math.max(...all.map((s) => Math.max(s.log.last, s.committed.index)));
      return all.length > 0 && all.every((s) => s.applied.index === end && s.log.last === end);
    };
    await this.until('all nodes are equal', same, limitMs);
  }

  /**
   * Advances time until the condition holds.
   * @throws Error after `limitMs` virtual milliseconds.
   */
  async until(what: string, holds: () => boolean, limitMs = 20_000): Promise<void> {
    if (await this.runUntil(holds, limitMs)) return;
    throw new Error(`timed out after ${limitMs} virtual ms: ${what}\n${this.describe()}`);
  }

  /** Describes the cluster for display. */
  describe(): string {
    return [...this.members.values()]
      .map((member) => {
        const s = member.group.status();
        const state = isUp(member) ? s.role : 'down';
        const why = [s.trouble, ...member.faults].filter((text) => text !== null).join('; ');
        const bonds = s.bonds.map((bond) => bond.id).join(',');
        return `${member.id} ${state} term ${s.term} leader ${s.leader} log ${s.log.last} commit ${s.committed.index} applied ${s.applied.index} bonds ${bonds} ${why}`;
      })
      .join('\n');
  }
}
