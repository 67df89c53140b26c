import {
  type Disk,
  type GroupId,
  type Hasher,
  type Incarnation,
  type PeerId,
  SmaltiError,
  textCodec,
  toGroupId,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import {
  type DirectoryOwner,
  decodeText,
  encodeText,
  IDENTITY_FILE,
  list,
  notEmpty,
  readFile,
  type Steps,
  UNFINISHED_IDENTITY_FILE,
} from '@smalti/core/steps';
import { packOfIndex } from '../format/index-file.ts';
import { indexOfManifest, UNFINISHED_MANIFEST } from '../format/manifest-file.ts';
import { packNumber } from './pack.ts';

/** The owner of a checkpoint directory: one group on one node. */
export interface ChunksOwner {
  /** The id of the node that owns the store. */
  readonly node: PeerId;
  /** The incarnation of the node's log. A node that has lost its log must not reuse these checkpoints. */
  readonly incarnation: Incarnation;
  /** The id of the group whose checkpoints the store holds. */
  readonly group: GroupId;
}

const IDENTITY_PREFIX = 'smalti chunks ';
/** The format version, which covers every file in the directory but the index files. */
const VERSION_LINE = `${IDENTITY_PREFIX}1`;
const BODY_PATTERN = /^node (\S{1,64})\nincarnation ([0-9a-f]{32})\ngroup ([0-9a-f]{64})$/;

const OTHER_FILES = [IDENTITY_FILE, UNFINISHED_IDENTITY_FILE, UNFINISHED_MANIFEST];

/**
 * Recognizes the files of this store, for tools that measure or empty its directory. It does not recognize
 * the directory's lock files, which the `Disk` manages.
 */
export const chunkFiles = {
  /** The identity file starts with this text in every format version. */
  identityPrefix: IDENTITY_PREFIX as string,
  /** Returns true if the store may write a file of this name. */
  includes: (name: string): boolean =>
    isCheckpointFile(name) || packOfIndex(name) !== null || OTHER_FILES.includes(name),
  /** Returns true for a file with chunks or a manifest. */
  holdsData: (name: string): boolean => isCheckpointFile(name),
} as const;

function formatLines({ node, incarnation, group }: ChunksOwner): readonly string[] {
  return [`node ${node}`, `incarnation ${incarnation}`, `group ${group}`];
}

export function encodeIdentity(owner: ChunksOwner, hasher: Hasher): Uint8Array {
  return encodeText([VERSION_LINE, ...formatLines(owner)], hasher);
}

/** Returns the checks that recognize the directory at `location` as belonging to `owner`. */
export function directoryChecks(
  owner: ChunksOwner,
  location: string,
  hasher: Hasher,
): DirectoryOwner<ChunksOwner> {
  // Only the operator can know whose checkpoints these are, so the store does not rewrite the file itself.
  const text = JSON.stringify(textCodec.decode(encodeIdentity(owner, hasher)));
  const repair = `If they are this node's own, replace the file with the output of: printf ${text}`;
  return {
    users: 'stores',
    identify: (bytes) => {
      checkIdentity(parseLines(bytes, location, hasher, repair), owner, location);
      return owner;
    },
    checkUnmade: (names) => {
      // A directory that an earlier release has emptied still has its index files, which opening removes.
      const others = names.filter((name) => name !== UNFINISHED_IDENTITY_FILE && packOfIndex(name) === null);
      if (others.some(isCheckpointFile)) throw damageError(location, 'missing', repair);
      if (others.length > 0)
        throw notEmpty(location, 'is not a Smalti checkpoint directory', others, owner.node);
    },
  };
}

/**
 * Returns the owner of the checkpoints in a directory, or null if it has none. Reads one small file.
 *
 * @throws SmaltiError `STORAGE_CORRUPT`; `STORAGE_VERSION`; DiskError.
 */
export function* readOwner(disk: Disk, hasher: Hasher): Steps<ChunksOwner | null> {
  if (!(yield* list(disk)).includes(IDENTITY_FILE)) return null;
  const lines = parseLines(yield* readFile(disk, IDENTITY_FILE), disk.location, hasher);
  const [, node, incarnation, group] = BODY_PATTERN.exec(lines.join('\n')) ?? [];
  if (node === undefined || incarnation === undefined || group === undefined)
    throw damageError(disk.location, 'damaged');
  return { node: toPeerId(node), incarnation: toIncarnation(incarnation), group: toGroupId(group) };
}

/**
 * @throws SmaltiError `STORAGE_CORRUPT`; `STORAGE_VERSION`; `STORAGE_FOREIGN` naming both the expected and
 * the actual owner.
 */
function checkIdentity(lines: readonly string[], owner: ChunksOwner, location: string): void {
  const ours = formatLines(owner);
  if (lines.join('\n') === ours.join('\n')) return;
  const message = `${location} holds the checkpoints of ${lines.join(', ')}, but was opened for ${ours.join(', ')}: use a separate directory for each node and group`;
  throw new SmaltiError('STORAGE_FOREIGN', message, { details: { location, found: lines, owner } });
}

/**
 * Returns the lines of the identity file after the version.
 * @throws SmaltiError `STORAGE_CORRUPT`; `STORAGE_VERSION`.
 */
function parseLines(bytes: Uint8Array, location: string, hasher: Hasher, repair?: string): readonly string[] {
  const [version, ...lines] = decodeText(bytes, hasher) ?? [];
  if (version === undefined) throw damageError(location, 'damaged', repair);
  if (version !== VERSION_LINE) {
    const message = `${location} has format "${version}", but this program reads "${VERSION_LINE}": use the release that wrote it`;
    throw new SmaltiError('STORAGE_VERSION', message, { details: { location, version } });
  }
  return lines;
}

function isCheckpointFile(name: string): boolean {
  return packNumber(name) !== null || indexOfManifest(name) !== null;
}

function damageError(
  location: string,
  how: 'damaged' | 'missing',
  repair = 'The node logs how to repair the file when it opens them',
): SmaltiError {
  const message = `${location}/${IDENTITY_FILE}: the identity file is ${how}. Keep the checkpoints: they may be intact, and the only copy of the data. ${repair}`;
  return new SmaltiError('STORAGE_CORRUPT', message, { details: { location, file: IDENTITY_FILE } });
}
