/** The measured releases of etcd and hashicorp/raft, which `fetch-peers.sh` unpacks. */
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';

const PEERS_DIRECTORY = process.env.SMALTI_BENCH_PEERS ?? join(homedir(), '.cache/smalti/bench-peers');

export interface PeerRelease {
  /** The product and its version. */
  readonly name: string;
  readonly year: number;
  /** The Debian suite that has this version. */
  readonly suite: string;
}

export const ETCD_RELEASES: readonly PeerRelease[] = [
  { name: 'etcd 3.4.23', year: 2022, suite: 'bookworm' },
  { name: 'etcd 3.5.16', year: 2024, suite: 'trixie' },
];

export const HASHICORP_RAFT_RELEASES: readonly PeerRelease[] = [
  { name: 'hashicorp/raft 1.1.2', year: 2020, suite: 'bookworm' },
  { name: 'hashicorp/raft 1.5.0', year: 2023, suite: 'trixie' },
];

/** Returns the absolute path of a file from the packages of the release's suite. */
export function unpackedPath({ suite }: PeerRelease, path: string): string {
  return resolve(PEERS_DIRECTORY, suite, path);
}
