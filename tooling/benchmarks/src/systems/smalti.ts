import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import { NODE_OPTIONS } from '../node-options.ts';
import { makeScratch, removeScratch } from '../scratch.ts';
import { Child, until, untilServed } from './child.ts';
import type { Members } from './members.ts';
import { StartLog } from './start-log.ts';

/** This checkout. */
export const ROOT = join(import.meta.dirname, '../../../..');

/** Returns the path of the server program in a built checkout. */
export function programOf(root: string): string {
  return join(root, 'apps/node-cluster/dist/main.js');
}

export interface SmaltiSettings {
  /** The root of a built checkout. */
  readonly root?: string;
  /** The contents of the configuration file. */
  readonly config?: object;
  /**
   * The source of a configuration module with a service. It replaces `config`, and the nodes have no Redis
   * port.
   */
  readonly serviceModule?: string;
  /** The scratch directory, which may hold a saved cluster. Default: a new one. */
  readonly directory?: string;
  /** The initial number of nodes. Default 3. */
  readonly nodes?: number;
}

/** The fields used from `/status`. */
interface Status {
  readonly online: boolean;
  readonly leader: string | null;
  readonly applied: number;
  readonly log: { readonly first: number };
  readonly checkpoints: { readonly cutting: object | null; readonly waiting: number | null };
}

interface Ports {
  readonly resp: number;
  readonly http: number;
  readonly listen: number;
}

interface Node extends Ports {
  readonly id: string;
  readonly args: readonly string[];
  child: Child;
}

export const ADMIN_TOKEN = 'the-token-of-the-benchmark';
const WAIT_TIMEOUT_MS = 600_000;

/** A reference cluster with one process per node, on loopback and disk. */
export class SmaltiMembers implements Members {
  readonly #directory: string;
  readonly #program: string;
  readonly #flags: readonly string[];
  readonly #portFlags: readonly (keyof Ports)[];
  readonly #nodes: Node[] = [];
  #leaderIndex = 0;
  #watchedIndex = 2;
  /** The number of nodes that were ever started, so that no id is used twice. */
  #startedCount = 0;
  #joinerPorts: Ports = { resp: 0, http: 0, listen: 0 };
  startLog: StartLog | null = null;

  private constructor({
    root = ROOT,
    config = {},
    serviceModule,
    directory = makeScratch(),
  }: SmaltiSettings) {
    this.#directory = directory;
    this.#program = programOf(root);
    this.#portFlags = serviceModule === undefined ? ['resp', 'http', 'listen'] : ['http', 'listen'];
    const configFile = serviceModule === undefined ? 'config.json' : 'config.mjs';
    const files = {
      'group.key': 'k'.repeat(32),
      token: ADMIN_TOKEN,
      [configFile]: serviceModule ?? JSON.stringify(config),
    };
    const [key, token, configuration] = Object.entries(files).map(([name, content]) => {
      const path = join(this.#directory, name);
      writeFileSync(path, content, { mode: 0o600 });
      return path;
    }) as [string, string, string];
    this.#flags = ['--key-file', key, '--admin-token-file', token, '--config', configuration];
  }

  static async start(settings: SmaltiSettings = {}): Promise<SmaltiMembers> {
    const members = new SmaltiMembers(settings);
    try {
      await members.#bootstrap(settings.nodes ?? 3);
      return members;
    } catch (error) {
      await members.close();
      throw error;
    }
  }

  get endpoint(): Members['endpoint'] {
    return { protocol: 'resp', port: this.#nodes[this.#leaderIndex]?.resp ?? 0 };
  }

  /** The leader's HTTP port. */
  get httpPort(): number {
    return this.#nodes[this.#leaderIndex]?.http ?? 0;
  }

  get pids(): number[] {
    return this.#nodes.map(({ child }) => child.pid);
  }

  async leaderApplied(): Promise<number> {
    return (await this.#fetchStatus(this.#leaderIndex)).applied;
  }

  async applied(): Promise<number> {
    const { online, applied } = await this.#fetchStatus(this.#watchedIndex);
    if (!online) throw new Error('it is not online');
    return applied;
  }

  get transferMs(): number | null {
    if (this.startLog === null) return null;
    const [first] = this.startLog.findAll(/starting a .* sync session/);
    return first === undefined ? null : this.startLog.lastMs - first.ms;
  }

  /** How the watched member has caught up. A short lag needs no sync session. */
  get strategy(): string {
    const chosen = this.startLog?.findAll(/"catching up with /).map(({ text }) => JSON.parse(text).way) ?? [];
    return chosen.join(', then ') || 'replication';
  }

  get watchedPorts(): Ports {
    return this.#nodes[this.#watchedIndex] as Node;
  }

  /** Watches a current follower, but not the first leader, to which the clients are connected. */
  async watchFollower(): Promise<void> {
    const { leader } = await this.#fetchStatus(this.#leaderIndex);
    this.#watchedIndex = this.#nodes.findLastIndex(({ id }, i) => id !== leader && i !== this.#leaderIndex);
  }

  get leading(): Child {
    return (this.#nodes[this.#leaderIndex] as Node).child;
  }

  get watched(): Child {
    const member = this.#nodes[this.#watchedIndex];
    if (member === undefined) throw new Error('there is no such member');
    return member.child;
  }

  pause(): void {
    this.#nodes[this.#watchedIndex]?.child.signal('SIGSTOP');
  }

  resume(): void {
    this.#nodes[this.#watchedIndex]?.child.signal('SIGCONT');
  }

  async crash(): Promise<void> {
    await this.#nodes[this.#watchedIndex]?.child.kill();
  }

  restart(): void {
    const node = this.#nodes[this.#watchedIndex];
    if (node !== undefined) node.child = this.#launch(node.args, true);
  }

  /** Writes one key. */
  async writeOneKey(): Promise<void> {
    const { http } = this.#nodes[this.#leaderIndex] as Node;
    const touched = await fetch(`http://127.0.0.1:${http}/kv/zz`, { method: 'PUT', body: 'z' });
    if (!touched.ok) throw new Error(`a write is refused: ${await touched.text()}`);
  }

  /**
   * Resolves when the leader has an agreed checkpoint of its current state. Without a `query`, the default
   * timeout applies.
   */
  async requestCheckpoint(query = ''): Promise<void> {
    const { http } = this.#nodes[this.#leaderIndex] as Node;
    const taken = await fetch(`http://127.0.0.1:${http}/admin/checkpoint${query}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${ADMIN_TOKEN}` },
    });
    const text = await taken.text();
    if (!taken.ok) throw new Error(`no checkpoint is taken: ${text}`);
  }

  /** Requests a checkpoint until one is agreed, however long that takes for a large state. */
  async takeCheckpoint(): Promise<void> {
    const take = () => this.requestCheckpoint(`?timeout=${WAIT_TIMEOUT_MS}`).then(() => true);
    await until('a checkpoint is taken', take, 500, WAIT_TIMEOUT_MS);
  }

  async checkpoint(): Promise<void> {
    const { http } = this.#nodes[this.#leaderIndex] as Node;
    await this.writeOneKey();
    // The response to a backup request starts once the checkpoint is taken.
    const taken = await fetch(`http://127.0.0.1:${http}/admin/backup?fresh=true&timeout=600000`, {
      headers: { authorization: `Bearer ${ADMIN_TOKEN}` },
    });
    if (!taken.ok) throw new Error(`no checkpoint is taken: ${await taken.text()}`);
    await taken.body?.cancel();
  }

  /**
   * Compacts at least the fraction `share` of the log entries written so far. That takes two checkpoints,
   * because logs are kept back to the second-newest.
   */
  async compactLogs(share = 1): Promise<void> {
    const before = share * (await this.leaderApplied());
    for (let i = 0; i < 2; i++) await this.checkpoint();
    await this.untilCompacted(before);
  }

  /** Waits until no running member has the entry at `index`. */
  async untilCompacted(index: number): Promise<void> {
    const isCompacted = async () =>
      (await this.#fetchRunningStatuses()).every(({ log }) => log.first > index);
    await until('the logs are compacted', isCompacted, 50, WAIT_TIMEOUT_MS);
  }

  /** Waits until no checkpoint is being created. */
  async untilIdle(lookMs = 50): Promise<void> {
    await until(
      'checkpoints are cut',
      async () => {
        const all = await this.#fetchRunningStatuses();
        return all.every(({ checkpoints }) => checkpoints.cutting === null && checkpoints.waiting === null);
      },
      lookMs,
      WAIT_TIMEOUT_MS,
    );
  }

  async announceJoiner(): Promise<void> {
    const [resp = 0, http = 0, listen = 0] = await freePorts(3);
    this.#joinerPorts = { resp, http, listen };
  }

  join(): void {
    const others = this.#nodes.map((node) => `127.0.0.1:${node.listen}`).join(',');
    this.#watchedIndex = this.#nodes.length;
    this.#startNode(`n${++this.#startedCount}`, this.#joinerPorts, ['--join', others]);
  }

  async removeJoiner(): Promise<void> {
    const { id, child } = this.#nodes.pop() as Node;
    await child.kill();
    await until('the new member is removed', async () => {
      const removed = await fetch(`http://127.0.0.1:${this.httpPort}/admin/members/${id}`, {
        method: 'DELETE',
        headers: { authorization: `Bearer ${ADMIN_TOKEN}` },
      });
      await removed.text();
      return removed.ok;
    });
    rmSync(join(this.#directory, id), { recursive: true });
  }

  async close(): Promise<void> {
    await Promise.all(this.#nodes.map(({ child }) => child.kill()));
    removeScratch(this.#directory);
  }

  async #bootstrap(nodes: number): Promise<void> {
    const ports = await freePorts(3 * nodes);
    const places = Array.from({ length: nodes }, (_, i) => {
      const [resp = 0, http = 0, listen = 0] = ports.slice(3 * i, 3 * i + 3);
      return { resp, http, listen };
    });
    const peers = places.map(({ listen }, i) => `n${i + 1}=127.0.0.1:${listen}`).join(',');
    for (const [i, place] of places.entries()) {
      this.#startNode(`n${++this.#startedCount}`, place, [
        '--peers',
        peers,
        ...(i === 0 ? ['--bootstrap'] : []),
      ]);
    }
    let leader: string | null = null;
    const children = this.#nodes.map(({ child }) => child);
    await untilServed('a new group', children, async () => {
      const all = await Promise.all(places.map((_, i) => this.#fetchStatus(i)));
      leader = all[0]?.leader ?? null;
      return leader !== null && all.every((each) => each.online && each.leader === leader);
    });
    this.#leaderIndex = this.#nodes.findIndex(({ id }) => id === leader);
    this.#watchedIndex = this.#leaderIndex === nodes - 1 ? nodes - 2 : nodes - 1;
  }

  #startNode(id: string, place: Ports, flags: readonly string[]): void {
    const places = this.#portFlags.flatMap((flag) => [`--${flag}`, `127.0.0.1:${place[flag]}`]);
    const args = ['--id', id, ...places, ...flags, ...this.#flags, '--data', join(this.#directory, id)];
    this.#nodes.push({ id, args, ...place, child: this.#launch(args, flags.includes('--join')) });
  }

  /** Only a member that joins or restarts logs more than errors. */
  #launch(args: readonly string[], isWatched: boolean): Child {
    const level = ['--log-level', isWatched ? 'info' : 'error'];
    const child = new Child(process.execPath, [this.#program, 'node', ...args, ...level], { NODE_OPTIONS });
    if (isWatched) this.startLog = new StartLog(child, 'online');
    return child;
  }

  #fetchRunningStatuses(): Promise<Status[]> {
    return Promise.all(this.#nodes.flatMap(({ child }, i) => (child.hasEnded ? [] : this.#fetchStatus(i))));
  }

  async #fetchStatus(i: number): Promise<Status> {
    const ask = (query: string): Promise<Response> =>
      fetch(`http://127.0.0.1:${this.#nodes[i]?.http}/status${query}`);
    // Skip the state digest. Otherwise the measurement would include hashing the whole state. Older builds
    // reject this parameter.
    let answer = await ask('?digest=none');
    if (answer.status === 400) answer = await ask('');
    if (!answer.ok) throw new Error(await answer.text());
    return (await answer.json()) as Status;
  }
}
