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
  ...bugsFor('tooling/integration-tests/test/sim/faults.test.ts', /is full: it steps down/, {
    'full-and-silent': {
      what: 'H23: A node whose disk is full does not report it',
      file: 'packages/raft/src/group/status.ts',
      find: "  if (view.isDiskFull) return 'the disk is full';\n",
      replace: '',
    },
  }),
  ...bugsFor(
    'packages/storage-wal/test/failed-sync.test.ts',
    /data that a failed sync left in the page cache is made durable before a new process relies on it/,
    {
      'last-batch-not-settled': {
        what: 'H23: A start relies on data that a failed sync left in the page cache',
        file: 'packages/storage-wal/src/recovery/recover.ts',
        find: '  yield* writeAndSync(segment.file, offset, bytes);\n}',
        replace:
          '  yield (resume) => segment.file.sync((error) => resume(error, undefined));\n  if (bytes.length < 0) yield* writeAndSync(segment.file, offset, bytes);\n}',
      },
    },
  ),
  ...bugsFor(
    'packages/storage-wal/test/damage.rest.test.ts',
    /stays in doubt across restarts until the engine clears the flag/,
    {
      'doubt-not-noted': {
        what: 'H42: A damaged last batch is truncated without putting the node in doubt',
        file: 'packages/storage-wal/src/recovery/recover.ts',
        find: "  return new Set(tail.kind === 'doubtful' ? (tail.groups ?? all) : []);",
        replace: "  return new Set(tail.kind === 'doubtful' && all.length < 0 ? (tail.groups ?? all) : []);",
      },
    },
  ),
  ...bugsFor(
    'packages/storage-wal/test/damage.rest.test.ts',
    /is refused if a later batch of the same segment shows that the damaged one was synced/,
    {
      'damage-cut-as-torn': {
        what: 'H42: Any damage is truncated, although later batches show that it was synced',
        file: 'packages/storage-wal/src/recovery/tail.ts',
        find: "  if (later !== null) return { kind: 'corrupt', sector: later };",
        replace: "  if (later !== null) return { kind: 'unsynced' };",
      },
      'torn-sectors-believed': {
        what: 'H42: Sectors are trusted without their checksums',
        file: 'packages/storage-wal/src/format/sector.ts',
        find: '    return this.checksum(sector) === this.#hasher.crc32(this.#bytes.subarray(at, at + CRC_AT), this.#salt);',
        replace:
          '    return this.checksum(sector) !== this.#hasher.crc32(this.#bytes.subarray(at, at), this.#salt);',
      },
    },
  ),
  ...bugsFor(
    'packages/storage-wal/test/directory.test.ts',
    /can interrupt a write, and the log still opens after a power loss during the switch to a new segment/,
    {
      'refused-end-not-noted': {
        what: 'H23: A log continues in another segment after a refused write without recording that first',
        file: 'packages/storage-wal/src/writing/journal.ts',
        find: '{ segment: current.number, sectors: current.sectors });\n    }\n    const next',
        replace: 'null);\n    }\n    const next',
      },
    },
  ),
];
