import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import { until } from '../systems/child.ts';
import { Peer } from './peer.ts';
import type { PeerOptions } from './peer-options.ts';

const MIB = 1024 * 1024;
/** Unthrottled checkpoint creation, for benchmarks that do not measure the creation itself. */
export const FAST_CUTTING = {
  everyMs: 86_400_000,
  everyBytes: 2 ** 40,
  everyEntries: 2 ** 40,
  keepBytes: 0,
  cutBytesPerSecond: 2 ** 40,
  // Never abandon a checkpoint, however busy the machine is.
  abandonMs: 86_400_000,
};
export const WAIT_TIMEOUT_MS = 600_000;

export type PeerSettings = Partial<
  Pick<PeerOptions, 'checkpoints' | 'sync' | 'limits' | 'timing' | 'autopilot'>
>;

/** A local cluster with one process per node, write-ahead logs and checkpoints on disk, and WebSocket connections. */
export class Peers {
  readonly directory = mkdtempSync(join(process.env.SMALTI_BENCH_DIR ?? tmpdir(), 'smalti-bench-'));
  readonly members: Peer[] = [];
  readonly #settings: Required<PeerSettings>;

  private constructor(settings: PeerSettings) {
    const timing = { heartbeatMs: 100 };
    this.#settings = {
      checkpoints: FAST_CUTTING,
      sync: {},
      limits: {},
      timing,
      autopilot: false,
      ...settings,
    };
  }

  /** Starts a new group with `count` voters. */
  static async start(count: number, settings: PeerSettings = {}): Promise<Peers> {
    const peers = new Peers(settings);
    const ports = await freePorts(count);
    const named = Object.fromEntries(ports.map((port, i) => [`n${i + 1}`, `127.0.0.1:${port}`]));
    for (const [i, port] of ports.entries()) peers.#launch(`n${i + 1}`, port, named, i === 0, []);
    await peers.leader();
    return peers;
  }

  /** Starts an empty node that joins the group. */
  async join(id: string): Promise<Peer> {
    const [port = 0] = await freePorts(1);
    return this.#launch(
      id,
      port,
      {},
      false,
      this.members.map(({ address }) => address),
    );
  }

  /** Stops waiting for a killed node in later calls, until that node is restarted. */
  leave(peer: Peer): void {
    this.members.splice(this.members.indexOf(peer), 1);
  }

  /** Restarts a node that was passed to `leave`, in a new process. */
  again(peer: Peer): Peer {
    const next = new Peer({ ...peer.options, bootstrap: false });
    this.members.push(next);
    return next;
  }

  /** Waits until there is a leader that all members know, and returns it. */
  async leader(): Promise<Peer> {
    let found: Peer | undefined;
    await until(
      'a leader',
      async () => {
        const all = await Promise.all(this.members.map((peer) => peer.ask('status')));
        const [{ leader } = { leader: null }] = all;
        found = this.members.find(({ options }) => options.id === leader);
        return found !== undefined && all.every((each) => each.leader === leader);
      },
      20,
      WAIT_TIMEOUT_MS,
    );
    return found as Peer;
  }

  /**
   * Takes two checkpoints, and waits until every member's log starts after the first checkpoint. Two are needed because the log is kept
   * back to the second-newest checkpoint. Returns the size of one checkpoint in bytes.
   */
  async checkpoint(): Promise<number> {
    const leader = await this.leader();
    const index = await leader.ask('take');
    // A second checkpoint requires a new committed entry.
    await leader.ask('touch');
    await leader.ask('take');
    for (const peer of this.members) {
      await until(
        `${peer.options.id} has compacted its log`,
        async () => (await peer.ask('status')).first > index,
        20,
        WAIT_TIMEOUT_MS,
      );
    }
    return (await leader.ask('status')).kept.at(-1)?.bytes ?? Number.NaN;
  }

  /** Returns the milliseconds until the node has applied everything that the leader has committed by now. */
  async caughtUp(peer: Peer, everyMs = 5): Promise<number> {
    const began = performance.now();
    const target = await (await this.others(peer)).ask('applied');
    await until(
      `${peer.options.id} catches up`,
      async () => (await peer.ask('applied')) >= target,
      everyMs,
      WAIT_TIMEOUT_MS,
    );
    return performance.now() - began;
  }

  async close(): Promise<void> {
    for (const peer of this.members) await peer.kill();
    rmSync(this.directory, { recursive: true });
  }

  /** Returns the leader as known to the members other than `peer`. */
  async others(peer: Peer): Promise<Peer> {
    const other = this.members.find((each) => each !== peer);
    const leader = (await other?.ask('status'))?.leader;
    return this.members.find(({ options }) => options.id === leader) ?? (other as Peer);
  }

  #launch(
    id: string,
    port: number,
    peers: Readonly<Record<string, string>>,
    bootstrap: boolean,
    join_: readonly string[],
  ): Peer {
    const directory = join(this.directory, id);
    const peer = new Peer({ ...this.#settings, id, port, directory, peers, bootstrap, join: join_ });
    this.members.push(peer);
    return peer;
  }
}

export function mib(bytes: number): string {
  return `${(bytes / MIB).toFixed(1)} MiB`;
}

export function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
