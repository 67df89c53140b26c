import { ages } from './ages.ts';
import { answers } from './answers.ts';
import { catchUp } from './catch-up.ts';
import { checkpoints } from './checkpoints.ts';
import { collections } from './collections.ts';
import { commits } from './commits.ts';
import { copies } from './copies.ts';
import { disks } from './disks.ts';
import { elections } from './elections.ts';
import { founding } from './founding.ts';
import { limits } from './limits.ts';
import { logs } from './logs.ts';
import { members } from './members.ts';
import type { Mutant } from './mutant.ts';
import { olderDirectories } from './older-directories.ts';
import { reads } from './reads.ts';
import { sessions } from './sessions.ts';
import { skips } from './skips.ts';
import { strategies } from './strategies.ts';
import { versions } from './versions.ts';

/** All planted bugs, taken from other systems and from the literature. To add one, extend one of these lists. */
export const MUTANTS: readonly Mutant[] = [
  ...elections,
  ...commits,
  ...logs,
  ...disks,
  ...copies,
  ...olderDirectories,
  ...reads,
  ...ages,
  ...answers,
  ...sessions,
  ...limits,
  ...catchUp,
  ...strategies,
  ...members,
  ...founding,
  ...checkpoints,
  ...versions,
  ...skips,
  ...collections,
];
