import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { faketimePath } from '@smalti/config/requirements';
import { Cluster, Namespaces, type NodeStatus, until } from '@smalti/integration-tests/processes';
import { FakeClock } from '../machine/fake-clock.ts';
import { Tmpfs } from '../machine/tmpfs.ts';
import type { NemesisName } from '../plan/nemesis-name.ts';
import { ChaosNode } from './chaos-node.ts';

export interface ChaosClusterOptions {
  readonly nodes: number;
  readonly nemeses: readonly NemesisName[];
  /** The `timing` section of the nodes' configuration. */
  readonly timing: Readonly<Record<string, number>>;
  /**
   * The size of the tmpfs for a node whose disk can be filled. A tmpfs uses memory only for the data written
   * to it.
   */
  readonly diskBytes: number;
  /** The `checkpoints` section of the nodes' configuration. */
  readonly checkpoints?: Readonly<Record<string, number>>;
  /** Returns the flags for a node's first start, given its number. */
  readonly flags?: (number: number) => readonly string[];
  /** Returns a node's extra environment variables, given its id and the cluster's directory. */
  readonly env?: (id: string, directory: string) => Readonly<Record<string, string>>;
}

/** A small in-memory log window, so that most lagging followers need a sync session. */
const LIMITS = Object.freeze({ windowBytes: 128 * 1024 });

/**
 * The Node.js flag recommended to operators. Without it, heaps keep growing for half an hour, which looks
 * like a leak.
 */
const NODE_OPTIONS = '--max-semi-space-size=16';

/** How long a new cluster may take to start on a busy machine, in milliseconds. */
const READY_TIMEOUT_MS = 60_000;
/** How long to wait for a leader, in milliseconds. There may be none during a partition. */
const LEADER_TIMEOUT_MS = 3_000;

/** A cluster of real processes, with the means to inject faults into it. */
export class ChaosCluster implements AsyncDisposable {
  readonly processes: Cluster;
  readonly namespaces: Namespaces;
  readonly nodes: readonly ChaosNode[];
  /** The problems found, in order. */
  readonly problems: string[] = [];

  private constructor(
    processes: Cluster,
    namespaces: Namespaces,
    deps: readonly { readonly tmpfs: Tmpfs | null; readonly clock: FakeClock | null }[],
  ) {
    this.processes = processes;
    this.namespaces = namespaces;
    this.nodes = processes.nodes.map((node, i) => {
      const { tmpfs = null, clock = null } = deps[i] ?? {};
      return new ChaosNode(node, i, { tmpfs, clock }, (what) => this.problems.push(what));
    });
  }

  /** Bootstraps a cluster and waits until all nodes are ready. */
  static async start(options: ChaosClusterOptions): Promise<ChaosCluster> {
    const { nodes, nemeses, timing, diskBytes, checkpoints = {}, flags = () => [] } = options;
    const { env: more = (): Readonly<Record<string, string>> => ({}) } = options;
    const namespaces = new Namespaces(nodes);
    const library = nemeses.includes('clock') ? (faketimePath() ?? null) : null;
    const clocks = new Map<string, FakeClock>();
    const env = (id: string, directory: string): Readonly<Record<string, string>> => {
      const { NODE_OPTIONS: besides = '', ...others } = more(id, directory);
      const variables = { ...others, NODE_OPTIONS: `${NODE_OPTIONS} ${besides}`.trim() };
      if (library === null) return variables;
      const clock = new FakeClock(join(directory, `${id}.clock`), library);
      clocks.set(id, clock);
      return { ...variables, ...clock.env };
    };
    const processes = await Cluster.plan({ nodes, timing, limits: LIMITS, checkpoints, namespaces, env });
    // The first node keeps its log on the real disk, so that fast and slow disks are tested together.
    const deps = processes.nodes.map(({ id, location }, i) => ({
      tmpfs: nemeses.includes('disk-full') && i > 0 ? new Tmpfs(location.data, diskBytes) : null,
      clock: clocks.get(id) ?? null,
    }));
    const cluster = new ChaosCluster(processes, namespaces, deps);
    try {
      for (const node of cluster.nodes) {
        const { number } = node;
        node.launch(false, [...(number === 0 ? ['--bootstrap'] : []), ...flags(number)]);
      }
      await processes.ready(READY_TIMEOUT_MS);
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  get majority(): number {
    return Math.floor(this.nodes.length / 2) + 1;
  }

  /** Returns the leader, or any node if there is no leader for a while. */
  async leader(): Promise<ChaosNode> {
    try {
      const found = await until(
        'one leads',
        async () =>
          (await this.statuses(500))
            .filter(({ role, online }) => role === 'leader' && online)
            .sort((a, b) => b.term - a.term)[0],
        LEADER_TIMEOUT_MS,
      );
      return this.node(found.id);
    } catch {
      return this.nodes.find(({ server }) => server.alive) ?? this.node('n1');
    }
  }

  node(id: string): ChaosNode {
    const found = this.nodes.find((node) => node.id === id);
    if (found === undefined) throw new Error(`there is no ${id}`);
    return found;
  }

  /** Returns all nodes except the current leader. */
  async followers(): Promise<ChaosNode[]> {
    const leader = await this.leader();
    return this.nodes.filter((node) => node !== leader);
  }

  /** Returns the statuses of the nodes that respond. */
  async statuses(timeoutMs = 2_000): Promise<NodeStatus[]> {
    const output = await Promise.allSettled(this.processes.nodes.map((node) => node.status('', timeoutMs)));
    return output.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
  }

  /**
   * Stops all processes. If the data is to be kept for debugging, it is copied from tmpfs to the real disk.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    for (const { tmpfs } of this.nodes) {
      if (tmpfs === null) continue;
      if (this.processes.keepDirectory) cpSync(tmpfs.path, `${tmpfs.path}-kept`, { recursive: true });
      tmpfs[Symbol.dispose]();
    }
    await this.processes[Symbol.asyncDispose]();
    this.namespaces[Symbol.dispose]();
  }
}
