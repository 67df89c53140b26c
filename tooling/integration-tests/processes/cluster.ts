import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import { until } from '@smalti/config/until';
import { ClusterNode, type NodeStatus } from './cluster-node.ts';
import type { Namespaces } from './namespaces.ts';

export interface ClusterOptions {
  readonly nodes?: number;
  /** The timing section of the configuration file. */
  readonly timing?: Readonly<Record<string, number>>;
  readonly limits?: Readonly<Record<string, number>>;
  readonly checkpoints?: Readonly<Record<string, number>>;
  /**
   * If true, one node bootstraps the group and the others join it. By default, all nodes are initial members.
   */
  readonly joining?: boolean;
  /** False for nodes without a Redis port, which a custom state machine cannot have. */
  readonly redis?: boolean;
  /** Flags that every node is started with. */
  readonly flags?: readonly string[];
  /** The network namespace of each node. By default, all nodes run in this process's namespace. */
  readonly namespaces?: Namespaces;
  /** Returns a node's environment variables, given its name and the cluster's directory. */
  readonly env?: (id: string, directory: string) => Readonly<Record<string, string>>;
}

/** An election timeout of a third of a second, for tests that need many elections. */
export const FAST_ELECTIONS = Object.freeze({ heartbeatMs: 50, electionMinMs: 300, electionMaxMs: 600 });

/** An election timeout of several seconds, for tests in which a busy machine must not cause an election. */
export const SLOW_ELECTIONS = Object.freeze({ electionMinMs: 3_000, electionMaxMs: 6_000 });

/** A cluster of real processes, each started with `smalti node`. Disposing of it leaves nothing behind. */
export class Cluster implements AsyncDisposable {
  readonly directory: string;
  readonly keyFile: string;
  /** The configuration file of all nodes, which they read when they start. */
  readonly config: string;
  readonly nodes: readonly ClusterNode[];
  /** Whether to keep the directory, including the logs, for debugging. */
  keepDirectory = process.env.SMALTI_KEEP !== undefined;

  private constructor(directory: string, keyFile: string, config: string, nodes: readonly ClusterNode[]) {
    this.directory = directory;
    this.keyFile = keyFile;
    this.config = config;
    this.nodes = nodes;
  }

  /** Allocates addresses and directories, but starts no process. */
  static async plan(options: ClusterOptions = {}): Promise<Cluster> {
    const { nodes: count = 3, timing = {}, limits = {}, checkpoints = {} } = options;
    const { flags: more = [], namespaces, env } = options;
    const directory = mkdtempSync(join(tmpdir(), 'smalti-processes-'));
    const keyFile = join(directory, 'group.key');
    writeFileSync(keyFile, `${'k'.repeat(32)}\n`, { mode: 0o600 });
    const config = join(directory, 'config.json');
    writeFileSync(config, JSON.stringify({ timing, limits, checkpoints }));
    const ports = await freePorts(3 * count);
    // The address of a namespace is no loopback address.
    const access = namespaces && { SMALTI_ALLOW_ANONYMOUS: 'true' };
    const places = Array.from({ length: count }, (_, i) => {
      const [resp = 0, http = 0, listen = 0] = ports.slice(3 * i, 3 * i + 3);
      const id = `n${i + 1}`;
      const host = namespaces?.address(i) ?? '127.0.0.1';
      const namespace = namespaces?.name(i) ?? null;
      const data = join(directory, id);
      const place = { id, host, ports: { resp, http, listen }, data, log: `${data}.log`, namespace };
      return { ...place, env: { ...access, ...env?.(id, directory) }, redis: options.redis ?? true };
    });
    const peers = places.map(({ id, host, ports: { listen } }) => `${id}=${host}:${listen}`).join(',');
    const named = options.joining === true ? [] : ['--peers', peers];
    const flags = [...named, '--key-file', keyFile, '--config', config, ...more];
    return new Cluster(
      directory,
      keyFile,
      config,
      places.map((place) => new ClusterNode(place, flags)),
    );
  }

  /** Bootstraps a cluster and waits until all nodes are ready. */
  static async start(options: ClusterOptions = {}): Promise<Cluster> {
    const cluster = await Cluster.plan(options);
    try {
      cluster.launch();
      await cluster.ready();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  /**
   * Starts the nodes that are not running. The first node is told to bootstrap the group, which does nothing
   * once the group exists.
   */
  launch(): void {
    for (const [i, node] of this.nodes.entries()) {
      if (!node.alive) node.launch(i === 0 ? ['--bootstrap'] : []);
    }
  }

  /** Resolves when the newest state machine version is active on every node. */
  async untilUpgraded(): Promise<void> {
    await until('the newest version of the state machine is in force', async () => {
      const output = await Promise.all(this.nodes.map((node) => node.status()));
      return output.every(({ machineVersion: { inForce, newest } }) => inForce === newest);
    });
  }

  node(id: string): ClusterNode {
    const found = this.nodes.find((node) => node.id === id);
    if (found === undefined) throw new Error(`there is no ${id}`);
    return found;
  }

  /** Returns all nodes except `than`. */
  others(than: ClusterNode): ClusterNode[] {
    return this.nodes.filter((node) => node !== than);
  }

  async ready(timeoutMs?: number): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.ready(timeoutMs)));
  }

  /**
   * Returns the node that reports itself as leader. If a deposed leader still claims to lead as well, returns
   * the newer leader.
   */
  async leader(among: readonly ClusterNode[] = this.nodes): Promise<ClusterNode> {
    return until('one leads', async () => {
      const output = await Promise.allSettled(among.map((node) => node.status('', 500)));
      const leaders = output
        .flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []))
        .filter(({ role, online }) => role === 'leader' && online)
        .sort((a, b) => b.term - a.term);
      return leaders[0] && this.node(leaders[0].id);
    });
  }

  /**
   * Waits until all nodes have applied the same index, and returns their statuses. Rejects if their state
   * digests differ.
   */
  async converge(among: readonly ClusterNode[] = this.nodes): Promise<readonly NodeStatus[]> {
    const statuses = await until('all nodes have applied the same index', async () => {
      const found = await Promise.all(among.map((node) => node.status()));
      const indices = new Set(found.map(({ digest }) => digest?.index));
      return indices.size === 1 && !indices.has(undefined) && found;
    });
    const digests = new Set(statuses.map(({ digest }) => digest?.sha256));
    if (digests.size !== 1) throw new Error(`replicas differ: ${JSON.stringify(statuses)}`);
    return statuses;
  }

  /** Asks all nodes for their state digest at a future log index. Rejects if the digests differ. */
  async convergeUnderLoad(): Promise<void> {
    // A node that has passed the index before the request arrives refuses it, so a later index is tried.
    const output = await until('all nodes report their digest at one index', async () => {
      const now = await Promise.all(this.nodes.map((node) => node.status('?digest=none')));
      const index = Math.max(...now.map(({ committed }) => committed)) + 300;
      return Promise.all(this.nodes.map((node) => node.status(`?digest=${index}&timeout=20000`, 21_000)));
    });
    const digests = new Set(output.map(({ digest }) => `${digest?.index} ${digest?.sha256}`));
    if (digests.size !== 1) throw new Error(`replicas differ: ${[...digests].join(', ')}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    if (!this.keepDirectory) rmSync(this.directory, { recursive: true, force: true });
  }
}
