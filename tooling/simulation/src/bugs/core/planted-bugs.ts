import type { Bug } from '../bug.ts';
import { CATCH_UP_BUGS } from './catch-up.ts';
import { CHECKPOINT_BUGS } from './checkpoints.ts';
import { CLIENT_SESSION_BUGS } from './client-sessions.ts';
import { COLLECTION_BUGS } from './collections.ts';
import { ELECTION_BUGS } from './elections.ts';
import { LOADING_BUGS } from './loading.ts';
import { LOG_STORAGE_BUGS } from './log-storage.ts';
import { MEMBERSHIP_BUGS } from './members.ts';
import { PAGING_BUGS } from './paging.ts';
import { READ_BUGS } from './reads.ts';
import { REPLICATION_BUGS } from './replication.ts';

/** Some bugs show in only one of a hundred seeds. */
const MAX_SEEDS = 300;

/** Bugs in the core, taken from other systems and from the literature. */
export const BUGS: readonly Bug[] = [
  ...ELECTION_BUGS,
  ...REPLICATION_BUGS,
  ...LOG_STORAGE_BUGS,
  ...READ_BUGS,
  ...CLIENT_SESSION_BUGS,
  ...CATCH_UP_BUGS,
  ...MEMBERSHIP_BUGS,
  ...CHECKPOINT_BUGS,
  ...LOADING_BUGS,
  ...PAGING_BUGS,
  ...COLLECTION_BUGS,
].map((bug) => ({ maxSeeds: MAX_SEEDS, ...bug }));
