import {
  ETCD_RELEASES,
  HASHICORP_RAFT_RELEASES,
  type PeerRelease,
  unpackedPath,
} from '../systems/peer-releases.ts';
import type { Contender } from './row.ts';

/** A system that is compared with Smalti, and the caveat shown beside each ratio. */
type ComparedSystem = Pick<Contender, 'name' | 'about' | 'needs'>;

function describeRelease({ name, year }: PeerRelease, caveat: string, program: string): ComparedSystem {
  return {
    name,
    about: `of ${year}; ${caveat}`,
    needs: [{ what: program, install: 'tooling/benchmarks/fetch-peers.sh' }],
  };
}

/** Returns each release of etcd, with the path of its program. */
export function listEtcds(
  caveat = 'does more for each key: versions, leases, gRPC',
): (ComparedSystem & { readonly program: string })[] {
  return ETCD_RELEASES.map((release) => {
    const program = unpackedPath(release, 'usr/bin/etcd');
    return { ...describeRelease(release, caveat, program), program };
  });
}

export const REDIS: ComparedSystem = {
  name: 'redis',
  about: 'one node, nothing replicated; appendfsync always',
  needs: [{ what: 'redis-server', install: 'apt-get install redis-server' }],
};

export const HASHICORP_RAFTS = HASHICORP_RAFT_RELEASES.map((release) => ({
  ...describeRelease(release, 'in Go, with BoltDB', unpackedPath(release, 'usr/bin/go')),
  release,
}));

export const BARE_SERVER: ComparedSystem = {
  name: 'bare server',
  about: 'upper bound: one Node.js process that only replies',
  needs: [],
};

export const BARE_TRANSFER: ComparedSystem = {
  name: 'bare transfer',
  about: 'upper bound: receives, hashes, writes and syncs the same bytes, and builds no state',
  needs: [],
};

export const BARE_PIPELINE: ComparedSystem = {
  name: 'bare pipeline',
  about: 'upper bound: writes, sends and waits for two disks, without consensus',
  needs: [],
};
