import { readdirSync, rmSync } from 'node:fs';
import { type ClientHttp2Session, connect } from 'node:http2';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@smalti/config/free-port';
import { putOverGrpc } from '../load/etcd-client.ts';
import { runLoad } from '../load/run-load.ts';
import type { Pair } from '../load/shop-data.ts';
import { makeScratch, removeScratch } from '../scratch.ts';
import { Child, until, untilServed } from './child.ts';
import type { Members } from './members.ts';
import { StartLog } from './start-log.ts';

/** The fields used from etcd's responses. */
interface Status {
  readonly raftAppliedIndex?: string;
  readonly leader?: string;
  readonly header?: { readonly member_id?: string };
  readonly responses?: readonly { readonly response_range: { readonly kvs?: { value: string }[] } }[];
}

interface MemberAddress {
  readonly name: string;
  readonly client: number;
  readonly peer: number;
}

interface Member extends MemberAddress {
  readonly args: readonly string[];
  child: Child;
}

/**
 * The entries that etcd retains after a snapshot. If the log has fewer entries, a new member receives the log
 * instead of a snapshot.
 */
const KEPT_ENTRIES = 5_000;
/** A leader skips compactions for this long after it has sent a snapshot. */
const COMPACTION_PAUSE_MS = 30_000;
/** This margin covers the repeated proposal. */
const PUBLISH_MARGIN_MS = 300;
/** A member that times out more often is busy with a long transfer, and does not idle. */
const MAX_IDLE_TIMEOUTS = 2;

/**
 * Returns true if a catch-up ended right after a publish timeout. A starting member serves clients only once
 * it has published its addresses through the log. If it misses that entry, it idles for 7 s, and then
 * proposes the entry again.
 */
export function endsAtPublishTimeout(endMs: number, timeoutsMs: readonly number[]): boolean {
  return timeoutsMs.slice(0, MAX_IDLE_TIMEOUTS).some((ms) => endMs >= ms && endMs - ms < PUBLISH_MARGIN_MS);
}

/** An etcd cluster with one process per member, on loopback and disk. */
export class EtcdMembers implements Members {
  readonly #program: string;
  readonly #directory: string;
  /** The entries between snapshots and log compactions; null for etcd's default. */
  readonly #snapshotEvery: number | null;
  readonly #members: Member[] = [];
  #leaderIndex = 0;
  #watchedIndex = 2;
  startLog: StartLog | null = null;
  #snapshotSentAt = Number.NEGATIVE_INFINITY;
  #grpcSession: ClientHttp2Session | null = null;
  #joinerPorts: MemberAddress = { name: '', client: 0, peer: 0 };

  private constructor(program: string, snapshotEvery: number | null, directory: string) {
    this.#directory = directory;
    this.#program = program;
    this.#snapshotEvery = snapshotEvery;
  }

  static async start(
    program: string,
    snapshotEvery: number | null = null,
    count = 3,
    directory = makeScratch(),
  ): Promise<EtcdMembers> {
    const members = new EtcdMembers(program, snapshotEvery, directory);
    try {
      await members.#bootstrap(count);
      return members;
    } catch (error) {
      await members.close();
      throw error;
    }
  }

  get endpoint(): Members['endpoint'] {
    return { protocol: 'etcd', port: this.#members[this.#leaderIndex]?.client ?? 0 };
  }

  get pids(): number[] {
    return this.#members.map(({ child }) => child.pid);
  }

  leaderApplied(): Promise<number> {
    return this.#fetchApplied(this.#leaderIndex);
  }

  applied(): Promise<number> {
    return this.#fetchApplied(this.#watchedIndex);
  }

  get leading(): Child {
    return (this.#members[this.#leaderIndex] as Member).child;
  }

  get watched(): Child {
    const member = this.#members[this.#watchedIndex];
    if (member === undefined) throw new Error('there is no such member');
    return member.child;
  }

  /** How the watched member has caught up. */
  get strategy(): string {
    return this.startLog?.findAll(/"applying snapshot"/).length ? 'snapshot' : 'replication';
  }

  /** Watches a current follower, but not the first leader, to which the clients are connected. */
  async watchFollower(): Promise<void> {
    const all = await Promise.all(this.#members.map((_, i) => this.#fetchStatus(i)));
    this.#watchedIndex = all.findLastIndex(
      ({ leader, header }, i) => leader !== header?.member_id && i !== this.#leaderIndex,
    );
  }

  wasStartDelayed(): boolean {
    if (this.startLog === null) return false;
    const timeoutsMs = this.startLog.findAll(/failed to publish local member/).map(({ ms }) => ms);
    return endsAtPublishTimeout(this.startLog.lastMs, timeoutsMs);
  }

  pause(): void {
    this.#members[this.#watchedIndex]?.child.signal('SIGSTOP');
  }

  resume(): void {
    this.#members[this.#watchedIndex]?.child.signal('SIGCONT');
  }

  async crash(): Promise<void> {
    await this.#members[this.#watchedIndex]?.child.kill();
  }

  restart(): void {
    const member = this.#members[this.#watchedIndex];
    if (member !== undefined) member.child = this.#launch(member.args, true);
  }

  async compactLogs(): Promise<void> {
    await sleep(Math.max(0, this.#snapshotSentAt + COMPACTION_PAUSE_MS - performance.now()));
    const needed = (await this.leaderApplied()) + KEPT_ENTRIES;
    const running = this.#members.filter(({ child }) => !child.hasEnded);
    // etcd takes a snapshot only after a number of entries, so keep writing one key.
    while (running.some((member) => this.#readSnapshotIndex(member) < needed)) {
      await runLoad({
        ...{ endpoint: this.endpoint, operation: 'set', connections: 64, depth: 4, together: false },
        ...{ bytes: 48, keys: 1, time: { warmMs: 0, ms: 1_000 }, pids: [] },
      });
    }
  }

  /** etcd has no background work to wait for. */
  async untilIdle(): Promise<void> {}

  async announceJoiner(): Promise<void> {
    const [client = 0, peer = 0] = await freePorts(2);
    // etcd accepts no new member until all members have been connected for a few seconds.
    await until('etcd adds a member', async () => {
      await this.#callGateway(this.#leaderIndex, '/v3/cluster/member/add', {
        peerURLs: [`http://127.0.0.1:${peer}`],
      });
      return true;
    });
    // A new member asks any existing member for the member list, and exits if it does not find itself there.
    const added = await this.leaderApplied();
    await until('all members of etcd know the new one', async () => {
      const applied = await Promise.all(this.#members.map((_, i) => this.#fetchApplied(i)));
      return applied.every((index) => index >= added);
    });
    this.#joinerPorts = { name: `e${this.#members.length + 1}`, client, peer };
  }

  join(): void {
    this.#watchedIndex = this.#members.length;
    this.#startMember([...this.#members, this.#joinerPorts], this.#watchedIndex, 'existing');
  }

  async removeJoiner(): Promise<void> {
    const { header } = await this.#fetchStatus(this.#members.length - 1);
    const { name, child } = this.#members.pop() as Member;
    await child.kill();
    await until('etcd removes a member', async () => {
      await this.#callGateway(this.#leaderIndex, '/v3/cluster/member/remove', { ID: header?.member_id });
      return true;
    });
    rmSync(join(this.#directory, name), { recursive: true });
  }

  /** Writes the keys in one transaction. etcd allows 128 of them. */
  putAll(pairs: readonly Pair[]): Promise<void> {
    this.#grpcSession ??= connect(`http://127.0.0.1:${this.endpoint.port}`);
    return putOverGrpc(this.#grpcSession, pairs);
  }

  /** Reads up to 128 keys from the watched member's own state. */
  async readWatched(keys: readonly string[]): Promise<string[]> {
    const success = keys.map((key) => ({ requestRange: { key: btoa(key), serializable: true } }));
    const { responses = [] } = await this.#callGateway(this.#watchedIndex, '/v3/kv/txn', { success });
    return responses.map(({ response_range }) => atob(response_range.kvs?.[0]?.value ?? ''));
  }

  async close(): Promise<void> {
    this.#grpcSession?.destroy();
    await Promise.all(this.#members.map(({ child }) => child.kill()));
    removeScratch(this.#directory);
  }

  async #bootstrap(count: number): Promise<void> {
    const ports = await freePorts(2 * count);
    const places = Array.from({ length: count }, (_, i) => ({
      name: `e${i + 1}`,
      client: ports[2 * i] ?? 0,
      peer: ports[2 * i + 1] ?? 0,
    }));
    for (const i of places.keys()) this.#startMember(places, i, 'new');
    let all: Status[] = [];
    const children = this.#members.map(({ child }) => child);
    await untilServed('a new etcd', children, async () => {
      all = await Promise.all(places.map((_, i) => this.#fetchStatus(i)));
      return all.every(({ leader }) => leader !== undefined && leader !== '0');
    });
    this.#leaderIndex = all.findIndex(({ leader, header }) => leader === header?.member_id);
    this.#watchedIndex = this.#leaderIndex === count - 1 ? count - 2 : count - 1;
  }

  #startMember(places: readonly MemberAddress[], i: number, state: 'new' | 'existing'): void {
    const { name, client, peer } = places[i] as MemberAddress;
    const url = (port: number): string => `http://127.0.0.1:${port}`;
    const args = [
      ...['--name', name, '--data-dir', join(this.#directory, name)],
      ...['--listen-client-urls', url(client), '--advertise-client-urls', url(client)],
      ...['--listen-peer-urls', url(peer), '--initial-advertise-peer-urls', url(peer)],
      ...['--initial-cluster', places.map((each) => `${each.name}=${url(each.peer)}`).join(',')],
      ...['--initial-cluster-state', state, '--logger', 'zap'],
      ...(this.#snapshotEvery === null ? [] : ['--snapshot-count', String(this.#snapshotEvery)]),
      ...['--quota-backend-bytes', String(8 * 1024 ** 3)],
    ];
    this.#members.push({ name, client, peer, args, child: this.#launch(args, state === 'existing') });
  }

  /** Only a member that joins or restarts logs more than errors. */
  #launch(args: readonly string[], isWatched: boolean): Child {
    const child = new Child(this.#program, [...args, '--log-level', isWatched ? 'info' : 'error']);
    if (isWatched) this.startLog = new StartLog(child, 'published local member to cluster through raft');
    child.onLogLine((line) => {
      if (line.includes('"applying snapshot"')) this.#snapshotSentAt = performance.now();
    });
    return child;
  }

  /** Returns the index of a member's newest snapshot, whose file is named TERM-INDEX.snap. */
  #readSnapshotIndex({ name }: Member): number {
    const files = readdirSync(join(this.#directory, name, 'member/snap'));
    return Math.max(...files.map((file) => Number.parseInt(/-(\w+)\.snap$/.exec(file)?.[1] ?? '0', 16)));
  }

  async #fetchApplied(i: number): Promise<number> {
    return Number((await this.#fetchStatus(i)).raftAppliedIndex);
  }

  #fetchStatus(i: number): Promise<Status> {
    return this.#callGateway(i, '/v3/maintenance/status', {});
  }

  /** Uses etcd's HTTP gateway, since these calls are not measured. */
  async #callGateway(i: number, path: string, body: object): Promise<Status> {
    const url = `http://127.0.0.1:${this.#members[i]?.client}${path}`;
    const answer = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
    if (!answer.ok) throw new Error(`${answer.status}: ${await answer.text()}`);
    return (await answer.json()) as Status;
  }
}
