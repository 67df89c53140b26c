import { RAFT_SOURCES } from '../systems/hashicorp-raft.ts';
import type { Contender } from './row.ts';

type Peer = Pick<Contender, 'name' | 'about' | 'needs'>;

/** The systems compared with Smalti, and the caveat shown beside each ratio. */
export const ETCD: Peer = {
  name: 'etcd',
  about: 'does more for each key: versions, leases, gRPC',
  needs: [{ what: 'etcd', install: 'apt-get install etcd-server' }],
};

export const REDIS: Peer = {
  name: 'redis',
  about: 'one node, nothing replicated; appendfsync always',
  needs: [{ what: 'redis-server', install: 'apt-get install redis-server' }],
};

export const HASHICORP_RAFT: Peer = {
  name: 'hashicorp/raft',
  about: 'in Go, with BoltDB',
  needs: [
    { what: 'go', install: 'apt-get install golang-go' },
    { what: RAFT_SOURCES, install: 'apt-get install golang-github-hashicorp-raft-boltdb-dev' },
  ],
};

export const BARE_SERVER: Peer = {
  name: 'bare server',
  about: 'upper bound: one Node.js process that only replies',
  needs: [],
};

export const BARE_TRANSFER: Peer = {
  name: 'bare transfer',
  about: 'upper bound: receives, hashes, writes and syncs the same bytes, and builds no state',
  needs: [],
};

export const BARE_PIPELINE: Peer = {
  name: 'bare pipeline',
  about: 'upper bound: writes, sends and waits for two disks, without consensus',
  needs: [],
};
