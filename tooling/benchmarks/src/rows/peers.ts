import { RAFT_SOURCES } from '../systems/hashicorp-raft.ts';
import type { Contender } from './row.ts';

type ComparedSystem = Pick<Contender, 'name' | 'about' | 'needs'>;

/** The systems compared with Smalti, and the caveat shown beside each ratio. */
export const ETCD: ComparedSystem = {
  name: 'etcd',
  about: 'does more for each key: versions, leases, gRPC',
  needs: [{ what: 'etcd', install: 'apt-get install etcd-server' }],
};

export const REDIS: ComparedSystem = {
  name: 'redis',
  about: 'one node, nothing replicated; appendfsync always',
  needs: [{ what: 'redis-server', install: 'apt-get install redis-server' }],
};

export const HASHICORP_RAFT: ComparedSystem = {
  name: 'hashicorp/raft',
  about: 'in Go, with BoltDB',
  needs: [
    { what: 'go', install: 'apt-get install golang-go' },
    { what: RAFT_SOURCES, install: 'apt-get install golang-github-hashicorp-raft-boltdb-dev' },
  ],
};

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
