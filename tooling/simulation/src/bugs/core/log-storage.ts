import { type Bug, bugsFor } from '../bug.ts';
import { simulate } from './simulate.ts';

/** Bugs in the write-ahead log. */
export const LOG_STORAGE_BUGS: readonly Bug[] = [
  ...bugsFor(simulate, /^a node stops for a reason:/, {
    'done-before-sync': {
      what: 'H23: A write completes before it was synced',
      seed: 4,
      file: 'packages/core/src/building-blocks/steps/disk-steps.ts',
      find: '  return call((done) => file.writeAndSync(offset, bytes, done));',
      replace: '  return call((done) => file.writeAt(offset, bytes, done));',
    },
    'room-is-taken-for-granted': {
      what: 'H23: A full disk that refuses preallocated space is treated as a failed disk',
      seed: 4,
      file: 'packages/storage-wal/src/errors.ts',
      find: "  return error instanceof DiskError && error.code === 'full';",
      replace: "  return error instanceof DiskError && error.code === 'full' && error.path === '';",
    },
  }),
  ...bugsFor(simulate, /^a standalone component keeps its contract:/, {
    'name-not-synced': {
      what: 'H23: A new segment is written before its name is on the disk',
      seed: 23,
      file: 'packages/storage-wal/src/files/segment-files.ts',
      find: '    yield* syncDirectory(env.disk);\n  } catch (error) {',
      replace: '  } catch (error) {',
    },
  }),
];
