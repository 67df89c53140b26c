/**
 * The names in a node's data directory, apart from those that the built-in stores export themselves. The log
 * store's files are in the directory itself, and the checkpoint store's are in the folder `checkpoints`.
 */
import { IDENTITY_FILE } from '@smalti/core/steps';
import { LOCK_FILE_PREFIX } from '@smalti/platform-node';
import { GIT_IGNORE_FILE } from '@smalti/platform-node/internal';
import { STORE_PATHS } from '@smalti/raft/internal';
import { chunkFiles } from '@smalti/storage-chunks';
import { walFiles } from '@smalti/storage-wal';

/**
 * The files that a node keeps beside its log. While one is being replaced, its new content is in `NAME.new`.
 */
export const NODE_FILES = {
  /**
   * Records which store plugin wrote the directory. The built-in stores have their `identity` file instead.
   */
  storeRecord: STORE_PATHS.record,
  /**
   * Holds the signature of a custom state machine, which the log does not record. A node that runs the
   * keyspace has none.
   */
  machineRecord: 'machine',
  /**
   * Holds the id of a node without a peer port, which a later start with a port would otherwise derive from
   * the address.
   */
  nodeId: 'node-id',
  lastStart: 'last-open',
  /** The audit log has one JSON entry per line, oldest first. */
  audit: 'audit.jsonl',
  /** Operators' calls of a service have an audit file of their own, so that they evict no other entry. */
  callAudit: 'audit-calls.jsonl',
  archiveMemory: 'archive.json',
  /** `smalti restore` and `smalti recover` leave this file: `{"cluster":"ID","joined":["n2"]}`. */
  restored: STORE_PATHS.restored,
  /** Marks the directory of a removed member, and holds the cluster id. */
  removed: 'removed',
  /** Keeps git from staging the directory. A disk does not list this file. */
  gitIgnore: GIT_IGNORE_FILE,
  /** No node starts in a directory that has this file. */
  abandoned: STORE_PATHS.abandoned,
} as const;

export const NODE_FOLDERS = {
  checkpoints: STORE_PATHS.checkpoints,
  /** Only the state machine knows the names in this folder. */
  machineState: 'machine-state',
  /** Holds the states that diverged from the majority's. */
  diverged: 'diverged',
  /** Holds the contents from before the last removal, including the marker file. */
  beforeRemoval: 'before-removal',
  /** A restore is unfinished while this folder exists. The log is built inside it. */
  unfinishedRestore: STORE_PATHS.unfinishedRestore,
  /** File systems such as ext4 have this folder in their root. It does not belong to the node. */
  lostAndFound: 'lost+found',
} as const;

/** The names of `StoreContext.file`. A store plugin may add suffixes to them. */
export const PLUGIN_FILES = {
  logStore: STORE_PATHS.logStore,
  checkpointStore: STORE_PATHS.checkpointStore,
} as const;
/**
 * The name of the lock on a store's directory, and of the file that identifies its holder. The built-in
 * stores take this lock too.
 */
export const NODE_LOCK = STORE_PATHS.lock;
/** The empty file on which the operating system holds that lock. */
export const HELD_LOCK_FILE = LOCK_FILE_PREFIX + NODE_LOCK;
/** Matches the files of diverged states. A name consists of the checkpoint's log index and its root hash. */
export const DIVERGED_FILE_PATTERN = /^(\d+)-([0-9a-f]{64})\.(backup|partial)$/;

/** Returns true if `name` is one of `files`, or the new content of one. */
export function isNodeFile(name: string, files: readonly string[] = Object.values(NODE_FILES)): boolean {
  return files.includes(name.replace(/\.new$/, ''));
}

/** Returns true for a file that belongs to the log, whichever store wrote it. */
export function isLogFile(name: string): boolean {
  const isMachineRecord = isNodeFile(name, [NODE_FILES.machineRecord]);
  return (
    walFiles.includes(name) ||
    name.startsWith(PLUGIN_FILES.logStore) ||
    isMachineRecord ||
    isCommonStoreFile(name)
  );
}

/**
 * Describes what belongs to the node in one folder: everything, or the files and folders with certain names.
 */
export type OwnContents =
  'all' | { isOwnFile(name: string): boolean; ownFolder?(name: string): OwnContents | undefined };

/** Describes all that a node and its stores may write in the data directory. */
export const NODE_CONTENTS: OwnContents = {
  isOwnFile: (name) => isLogFile(name) || isNodeFile(name),
  ownFolder: (name) => Object.entries(FOLDER_CONTENTS).find(([folder]) => folder === name)?.[1],
};

/** Returns true for a name in the data directory that belongs to the node or its stores. */
export function isOwnName(name: string): boolean {
  return isLogFile(name) || isNodeFile(name) || Object.hasOwn(FOLDER_CONTENTS, name);
}

/** The type demands a row for each of `NODE_FOLDERS`. */
const FOLDER_CONTENTS: Record<(typeof NODE_FOLDERS)[keyof typeof NODE_FOLDERS], OwnContents | undefined> = {
  [NODE_FOLDERS.checkpoints]: {
    isOwnFile: (name) =>
      chunkFiles.includes(name) || name.startsWith(PLUGIN_FILES.checkpointStore) || isCommonStoreFile(name),
  },
  [NODE_FOLDERS.machineState]: 'all',
  [NODE_FOLDERS.diverged]: { isOwnFile: (name) => DIVERGED_FILE_PATTERN.test(name) },
  [NODE_FOLDERS.beforeRemoval]: NODE_CONTENTS,
  [NODE_FOLDERS.unfinishedRestore]: 'all',
  [NODE_FOLDERS.lostAndFound]: undefined,
};

/**
 * Returns true for a name that shows that a directory is a node's, even if the directory is damaged or
 * unfinished.
 */
export function showsNodeDirectory(name: string): boolean {
  const markers = [
    IDENTITY_FILE,
    NODE_FILES.storeRecord,
    NODE_FILES.abandoned,
    NODE_FOLDERS.unfinishedRestore,
  ];
  return walFiles.holdsData(name) || markers.includes(name);
}

function isCommonStoreFile(name: string): boolean {
  return name === NODE_LOCK || name.startsWith(HELD_LOCK_FILE) || isNodeFile(name, [NODE_FILES.storeRecord]);
}
