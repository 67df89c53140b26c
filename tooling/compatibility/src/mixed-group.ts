import assert from 'node:assert/strict';
import {
  Cluster,
  type ClusterNode,
  Operator,
  QUICK,
  SteadyWrites,
  tokenFlags,
} from '@smalti/integration-tests/processes';
import { readContent } from './content.ts';
import { expectContent } from './expect-content.ts';
import { factsIn, PATIENCE_MS } from './kept-group.ts';
import { keptFile, type Release, unpack } from './released.ts';
import { run } from './surface/run.ts';

/** A group with the directories that are kept, of whose nodes the first three are members, and its clients. */
export class MixedGroup implements AsyncDisposable {
  readonly cluster: Cluster;
  readonly #operator: Operator;
  readonly #token: readonly string[];
  readonly #clients: number;
  #load: SteadyWrites | null = null;

  private constructor(cluster: Cluster, released: string, clients: number) {
    this.cluster = cluster;
    this.#operator = new Operator(cluster, released);
    this.#token = tokenFlags(cluster.directory);
    this.#clients = clients;
  }

  /** @param released the program of the release, by which the group is operated. */
  static async plan(
    release: Release,
    released: string,
    nodes: number,
    clients: number,
    timing: Readonly<Record<string, number>> = QUICK,
  ): Promise<MixedGroup> {
    const cluster = await Cluster.plan({ nodes, timing, flags: ['--policy', 'none'] });
    unpack(keptFile(release, 'data.tar.gz'), cluster.directory);
    return new MixedGroup(cluster, released, clients);
  }

  get nodes(): readonly ClusterNode[] {
    return this.cluster.nodes;
  }

  /** Starts a node with that program, or starts it again. */
  async start(node: ClusterNode, program: string, ...more: readonly string[]): Promise<void> {
    if (node.alive) assert.deepEqual(await node.stop(), { code: 0, signal: null });
    node.program = program;
    node.launch([...this.#token, ...more]);
    await node.ready(PATIENCE_MS);
  }

  /** What a program says that is started in the directory of a node that runs, with the addresses of one that does not. */
  async intrude(node: ClusterNode, free: ClusterNode, program: string): Promise<string> {
    const places = ['--listen', free.listen, '--resp', free.resp, '--http', free.http];
    const who = ['--id', node.id, '--data', node.place.data, '--key-file', this.cluster.keyFile];
    return (await run(program, ['node', '--bootstrap', ...who, ...places])).error;
  }

  /** Has a new node join, which gets a checkpoint: the log was cut. */
  async join(node: ClusterNode, program: string): Promise<void> {
    const members = this.nodes.slice(0, 3).map(({ listen }) => listen);
    await this.start(node, program, '--join', members.join());
  }

  /** Hands leadership over, and waits until the group goes on. */
  async lead(node: ClusterNode): Promise<void> {
    await this.#operator.does('transfer', node.id);
    await this.write();
  }

  /**
   * Resolves when some writes more are done; from then on there are always some under way. Gives the longest that a client needed
   * since it was called last to get one through, in milliseconds.
   */
  async write(): Promise<number> {
    this.#load ??= new SteadyWrites(this.cluster, this.#clients);
    await this.#load.more(20);
    return this.#load.takeLongest().waitMs;
  }

  /** All have what was there before, and what was written since. Gives how many writes that were. */
  async verify(): Promise<number> {
    const load = this.#load;
    assert.ok(load !== null, 'nothing was written');
    await load.stop();
    assert.deepEqual(load.failed, []);
    const living = this.nodes.filter((node) => node.alive);
    const facts = factsIn(this.cluster.directory);
    const written = new Set(load.writes.keys.map(({ name }) => name));
    for (const node of living) {
      assert.deepEqual(await load.audit(node), []);
      const others = Object.entries(await readContent(node)).filter(([key]) => !written.has(key));
      expectContent(Object.fromEntries(others), facts.stored, facts.at);
    }
    await this.cluster.agree(living);
    return load.writes.acknowledged;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#load?.stop();
    await this.cluster[Symbol.asyncDispose]();
  }
}
