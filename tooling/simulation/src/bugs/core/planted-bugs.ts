import type { Bug } from '../bug.ts';
import { CATCH_UP } from './catch-up.ts';
import { CHECKPOINTS } from './checkpoints.ts';
import { CLIENT_SESSIONS } from './client-sessions.ts';
import { COLLECTIONS } from './collections.ts';
import { ELECTIONS } from './elections.ts';
import { LOG_STORAGE } from './log-storage.ts';
import { MACHINE } from './machine.ts';
import { MEMBERS } from './members.ts';
import { PAGING } from './paging.ts';
import { READS } from './reads.ts';
import { REPLICATION } from './replication.ts';

/** Some bugs show in only one of a hundred seeds. */
const MAX_SEEDS = 300;

/** Bugs in the core, taken from other systems and from the literature. A bug that the first seeds miss has a test as its finder. */
export const BUGS: readonly Bug[] = [
  ...ELECTIONS,
  ...REPLICATION,
  ...LOG_STORAGE,
  ...READS,
  ...CLIENT_SESSIONS,
  ...CATCH_UP,
  ...MEMBERS,
  ...CHECKPOINTS,
  ...PAGING,
  ...MACHINE,
  ...COLLECTIONS,
].map((bug) => ({ maxSeeds: MAX_SEEDS, ...bug }));
