import {
  type Hasher,
  type PeerId,
  SmaltiError,
  type StoreIdentity,
  toHex,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import {
  close,
  type DirectoryOwner,
  decodeText,
  encodeText,
  IDENTITY_FILE,
  list,
  notEmpty,
  open,
  readFile,
  rename,
  type Steps,
  syncDirectory,
  UNFINISHED_IDENTITY_FILE,
  unlink,
  writeAndSync,
} from '@smalti/core/steps';
import { corrupt } from '../errors.ts';
import { segmentNumber } from '../format/segment-name.ts';
import type { StorePorts } from './environment.ts';
import { HARD_STATE_FILE } from './hard-state-file.ts';
import { RECORD_FILE, UNFINISHED_RECORD_FILE } from './record-file.ts';

/** The format version, which covers every file in the directory. */
const FORMAT_VERSION = 1;

const IDENTITY_PREFIX = 'smalti wal ';
const IDENTITY_PATTERN = new RegExp(`^${IDENTITY_PREFIX}(\\d{1,9})(?:\\n([\\s\\S]*))?$`);
const BODY_PATTERN = /^node (\S+)\nincarnation ([0-9a-f]{32})$/;

const OTHER_FILES = [IDENTITY_FILE, UNFINISHED_IDENTITY_FILE, RECORD_FILE, UNFINISHED_RECORD_FILE];

/**
 * Recognizes the files of this store, for tools that measure or empty its directory. It does not recognize
 * the directory's lock files, which the `Disk` manages.
 */
export const walFiles = {
  /** The identity file starts with this text in every format version. */
  identityPrefix: IDENTITY_PREFIX as string,
  /** Returns true if the store may write a file of this name. */
  includes: (name: string): boolean => isLogFile(name) || OTHER_FILES.includes(name),
  /** Returns true for a file with log entries or votes. */
  holdsData: (name: string): boolean => isLogFile(name),
} as const;

/** Returns the checks that recognize a directory as the log directory of `node`. */
export function directoryChecks(
  node: PeerId,
  { disk: { location }, hasher }: Pick<StorePorts, 'disk' | 'hasher'>,
): DirectoryOwner<StoreIdentity> {
  return {
    users: 'nodes',
    identify: (bytes) => decodeIdentity(bytes, node, location, hasher),
    checkUnmade: (names) => {
      if (names.length === 0 || names.includes(UNFINISHED_IDENTITY_FILE)) return;
      const ours = names.find(isLogFile);
      if (ours === undefined) throw notEmpty(location, 'is not a Smalti data directory', names, node);
      throw noIdentityError(location, ours);
    },
  };
}

/**
 * Returns the owner of the log in a directory, or null if there is no log or its creation was not finished.
 * Reads one small file.
 *
 * @throws SmaltiError `STORAGE_CORRUPT`; `STORAGE_VERSION`; DiskError.
 */
export function* readOwner({
  disk,
  hasher,
}: Pick<StorePorts, 'disk' | 'hasher'>): Steps<StoreIdentity | null> {
  const names = yield* list(disk);
  if (names.includes(IDENTITY_FILE))
    return readIdentity(yield* readFile(disk, IDENTITY_FILE), disk.location, hasher);
  const ours = names.find(isLogFile);
  if (ours === undefined || names.includes(UNFINISHED_IDENTITY_FILE)) return null;
  throw noIdentityError(disk.location, ours);
}

/** @param found the name of a log file that exists although the identity file does not. */
function noIdentityError(location: string, found: string): SmaltiError {
  return corrupt(location, IDENTITY_FILE, 0, `the file is missing, but a log exists (${found})`);
}

/**
 * Writes the identity file of a new directory under its temporary name. First removes the files of an
 * earlier, unfinished attempt, which is safe because that attempt never acknowledged anything.
 */
export function* beginDirectory(
  ports: StorePorts,
  node: PeerId,
  names: readonly string[],
): Steps<StoreIdentity> {
  const { disk, hasher, random } = ports;
  for (const name of names) if (isLogFile(name)) yield* unlink(disk, name);
  yield* syncDirectory(disk);
  if (names.includes(UNFINISHED_IDENTITY_FILE)) yield* unlink(disk, UNFINISHED_IDENTITY_FILE);
  const identity = { node, incarnation: toIncarnation(toHex(random.bytes(16))) };
  const file = yield* open(disk, UNFINISHED_IDENTITY_FILE, 'create');
  yield* writeAndSync(file, 0, encodeIdentity(identity, hasher));
  yield* close(file);
  yield* syncDirectory(disk);
  return identity;
}

/**
 * Marks the directory as complete by durably renaming the identity file. All other files must already be
 * durable.
 */
export function* finishDirectory(ports: StorePorts): Steps<void> {
  yield* syncDirectory(ports.disk);
  yield* rename(ports.disk, UNFINISHED_IDENTITY_FILE, IDENTITY_FILE);
  yield* syncDirectory(ports.disk);
}

function isLogFile(name: string): boolean {
  return segmentNumber(name) !== null || name === HARD_STATE_FILE;
}

function encodeIdentity({ node, incarnation }: StoreIdentity, hasher: Hasher): Uint8Array {
  const lines = [IDENTITY_PREFIX + FORMAT_VERSION, `node ${node}`, `incarnation ${incarnation}`];
  return encodeText(lines, hasher);
}

/** @throws SmaltiError `STORAGE_CORRUPT`; `STORAGE_VERSION`; `STORAGE_FOREIGN` naming both nodes. */
function decodeIdentity(bytes: Uint8Array, node: PeerId, location: string, hasher: Hasher): StoreIdentity {
  const identity = readIdentity(bytes, location, hasher);
  const { node: owner } = identity;
  if (owner !== node) {
    const message = `${location} belongs to node ${owner}, but this is node ${node}: start this node with its own directory, or with the id ${owner}`;
    throw new SmaltiError('STORAGE_FOREIGN', message, { details: { location, owner, node } });
  }
  return identity;
}

/**
 * Decodes the identity file without checking its owner.
 * @throws SmaltiError `STORAGE_CORRUPT`; `STORAGE_VERSION`.
 */
function readIdentity(bytes: Uint8Array, location: string, hasher: Hasher): StoreIdentity {
  const [, version, body = ''] = IDENTITY_PATTERN.exec(decodeText(bytes, hasher)?.join('\n') ?? '') ?? [];
  if (version === undefined) {
    throw corrupt(location, IDENTITY_FILE, 0, 'the identity file is damaged');
  }
  if (Number(version) !== FORMAT_VERSION) {
    const message =
      `${location} has format version ${version}, but this program reads version ${FORMAT_VERSION}: use the ` +
      'release that wrote it, or give this node another directory';
    throw new SmaltiError('STORAGE_VERSION', message, { details: { location, version: Number(version) } });
  }
  const [, owner, incarnation] = BODY_PATTERN.exec(body) ?? [];
  if (owner === undefined || incarnation === undefined) {
    const what = 'the identity file is invalid';
    throw corrupt(location, IDENTITY_FILE, 0, what);
  }
  return { node: toPeerId(owner), incarnation: toIncarnation(incarnation) };
}
