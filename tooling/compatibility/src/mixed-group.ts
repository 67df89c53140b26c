import assert from 'node:assert/strict';
import {
  Cluster,
  type ClusterNode,
  FAST_ELECTIONS,
  Operator,
  SteadyWrites,
  tokenFlags,
} from '@smalti/integration-tests/processes';
import { readContent } from './content.ts';
import { expectContent } from './expect-content.ts';
import { readFacts, WAIT_TIMEOUT_MS } from './recorded-group.ts';
import { type Release, recordedFile, unpack } from './released.ts';
import { run } from './surface/run.ts';

/**
 * A group that runs on a release's archived data directories, with its clients. The first three nodes are
 * members.
 */
export class MixedGroup implements AsyncDisposable {
  readonly cluster: Cluster;
  readonly #release: Release;
  readonly #operator: Operator;
  readonly #tokenFlags: readonly string[];
  readonly #clientCount: number;
  #load: SteadyWrites | null = null;

  private constructor(cluster: Cluster, release: Release, released: string, clients: number) {
    this.cluster = cluster;
    this.#release = release;
    this.#operator = new Operator(cluster, released);
    this.#tokenFlags = tokenFlags(cluster.directory);
    this.#clientCount = clients;
  }

  /**
   * @param release the release whose data the group starts with.
   * @param released the program that is used as the admin CLI.
   */
  static async plan(
    release: Release,
    released: string,
    nodes: number,
    clients: number,
    timing: Readonly<Record<string, number>> = FAST_ELECTIONS,
  ): Promise<MixedGroup> {
    const cluster = await Cluster.plan({ nodes, timing, flags: ['--policy', 'none'] });
    unpack(recordedFile(release, 'data.tar.gz'), cluster.directory);
    return new MixedGroup(cluster, release, released, clients);
  }

  get nodes(): readonly ClusterNode[] {
    return this.cluster.nodes;
  }

  /** Starts or restarts a node with this program. */
  async start(node: ClusterNode, program: string, ...more: readonly string[]): Promise<void> {
    if (node.alive) assert.deepEqual(await node.stop(), { code: 0, signal: null });
    node.program = program;
    node.launch([...this.#tokenFlags, ...more]);
    await node.ready(WAIT_TIMEOUT_MS);
  }

  /**
   * Starts `program` on the data directory of `node`, which is still running. It uses the addresses of the
   * stopped node `free`. Returns the program's output.
   */
  async startOnUsedDirectory(node: ClusterNode, free: ClusterNode, program: string): Promise<string> {
    const places = ['--listen', free.listen, '--resp', free.resp, '--http', free.http];
    const who = ['--id', node.id, '--data', node.location.data, '--key-file', this.cluster.keyFile];
    return (await run(program, ['node', '--bootstrap', ...who, ...places])).error;
  }

  /** Joins a new node, which must install a checkpoint because the log was compacted. */
  async join(node: ClusterNode, program: string): Promise<void> {
    const members = this.nodes.slice(0, 3).map(({ listen }) => listen);
    await this.start(node, program, '--join', members.join());
  }

  /** Transfers leadership, and waits until the group makes progress again. */
  async makeLeader(node: ClusterNode): Promise<void> {
    await this.#operator.mustRun('transfer', node.id);
    await this.write();
  }

  /**
   * Starts a continuous write load if needed, and resolves after some more writes. Returns the longest time
   * that a client needed for one write since the previous call, in milliseconds.
   */
  async write(): Promise<number> {
    this.#load ??= new SteadyWrites(this.cluster, this.#clientCount);
    await this.#load.untilMore(20);
    return this.#load.takeLongestDelays().waitMs;
  }

  /**
   * Checks that all nodes have the original contents and all later writes. Returns the number of later
   * writes.
   */
  async verify(): Promise<number> {
    const load = this.#load;
    assert.ok(load !== null, 'nothing was written');
    await load.stop();
    assert.deepEqual(load.failed, []);
    const living = this.nodes.filter((node) => node.alive);
    const facts = readFacts(this.#release);
    const written = new Set(load.writes.keys.map(({ name }) => name));
    for (const node of living) {
      assert.deepEqual(await load.audit(node), []);
      const others = Object.entries(await readContent(node)).filter(([key]) => !written.has(key));
      expectContent(Object.fromEntries(others), facts.stored, facts.at);
    }
    await this.cluster.converge(living);
    return load.writes.acknowledged;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#load?.stop();
    await this.cluster[Symbol.asyncDispose]();
  }
}
