import {
  type ClusterId,
  compareBytes,
  type GroupId,
  type Hasher,
  type NetworkId,
  type PeerId,
  SmaltiError,
  toClusterId,
  toGroupId,
  toPeerId,
} from '@smalti/core';
import { isAddress, MAX_ADDRESS_BYTES, missingMethod } from '@smalti/core/internal';
import { checkDescriptor } from '@smalti/core-internal';
import { deriveGroupId } from '../formats/group-id.ts';
import type { GroupBackup, GroupNames, JoinOptions } from './group.ts';

const MIN_KEY_BYTES = 16;
const MAX_KEYS = 8;
const LF = 0x0a;
const CR = 0x0d;
const FIRST_PRINTABLE_ASCII = 0x20;
const LAST_PRINTABLE_ASCII = 0x7e;

/**
 * Returns the keys to accept. A key read from a file as bytes may end in a newline that other nodes have
 * trimmed, so the trimmed form is accepted too. The trimmed form comes last, because existing groups derived
 * their id from the untrimmed bytes.
 */
export function acceptedKeys(keys: readonly Uint8Array[]): readonly Uint8Array[] {
  const texts = keys.flatMap((key) => withoutLineEnd(key) ?? []);
  const more = texts.filter((text) => !keys.some((key) => compareBytes(key, text) === 0));
  return [...keys, ...more].slice(0, MAX_KEYS);
}

/**
 * Returns the key without its trailing newline. Returns null if the key is not printable text, has no such
 * newline, or would be too short.
 */
function withoutLineEnd(key: Uint8Array): Uint8Array | null {
  const length = key.findLastIndex((byte) => byte !== LF && byte !== CR) + 1;
  if (length === key.length || length < MIN_KEY_BYTES) return null;
  const text = key.subarray(0, length);
  return text.every((byte) => byte >= FIRST_PRINTABLE_ASCII && byte <= LAST_PRINTABLE_ASCII) ? text : null;
}

/**
 * Returns the signatures of the strategies that the group id is derived from.
 * @throws SmaltiError `BAD_OPTION`.
 */
export function groupIdSignatures({ sync, namedBy }: GroupNames): string[] {
  if (
    namedBy !== undefined &&
    !(Array.isArray(namedBy) && namedBy.every((each) => typeof each?.signature === 'string'))
  ) {
    const text =
      "option namedBy must be a list of strategies, or of objects such as { signature: 'smalti/log-replay/1' }";
    throw new SmaltiError('BAD_OPTION', text, { details: { option: 'namedBy' } });
  }
  return (namedBy ?? sync).map(({ signature }) => signature);
}

/**
 * Returns the ids that the group may have: the `group` option first, then those derived from the keys, in
 * order.
 */
export function deriveCandidateGroupIds(join: GroupNames, network: NetworkId, hasher: Hasher): GroupId[] {
  const { keys, machine, validators = [] } = join;
  const strategies = groupIdSignatures(join);
  if (keys.length === 0 || keys.length > MAX_KEYS) {
    throw new SmaltiError('BAD_OPTION', `keys has ${keys.length} keys, but must have 1 to ${MAX_KEYS}`);
  }
  const derived = acceptedKeys(keys).map((key) => {
    if (key.length < MIN_KEY_BYTES) {
      const text = `a group key has ${key.length} bytes, but needs at least ${MIN_KEY_BYTES}: use random bytes`;
      throw new SmaltiError('BAD_OPTION', text, { details: { option: 'keys' } });
    }
    return deriveGroupId(hasher, { network, key, machine: machine.signature, strategies, validators });
  });
  return join.group === undefined ? derived : [...new Set([parseGroupId(join.group), ...derived])];
}

function parseGroupId(group: GroupId): GroupId {
  try {
    return toGroupId(group);
  } catch (error) {
    throw new SmaltiError('BAD_OPTION', `option group: ${(error as Error).message}`, { cause: error });
  }
}

/** @throws SmaltiError `BAD_OPTION` if the text is not a cluster id. */
export function parseClusterId(text: string | undefined): ClusterId | null {
  if (text === undefined) return null;
  try {
    return toClusterId(text);
  } catch (error) {
    throw new SmaltiError('BAD_OPTION', `option cluster: ${(error as Error).message}`, { cause: error });
  }
}

/** @throws SmaltiError `BAD_OPTION` if an id or an address is invalid. */
export function parsePeers(peers: Readonly<Record<string, string>>): Map<PeerId, string> {
  const named = new Map<PeerId, string>();
  for (const [id, address] of Object.entries(peers)) {
    if (address === '' || !isAddress(address)) {
      throw new SmaltiError(
        'BAD_OPTION',
        `the address of peer ${id} has ${address.length} characters, but must have 1 to ${MAX_ADDRESS_BYTES} bytes`,
      );
    }
    try {
      named.set(toPeerId(id), address);
    } catch (error) {
      throw new SmaltiError('BAD_OPTION', `peers: ${(error as Error).message}`, { cause: error });
    }
  }
  return named;
}

/**
 * Returns the validated addresses of the `join` option.
 * @throws SmaltiError `BAD_OPTION`.
 */
export function parseJoinAddresses<C, Q, R>(
  join: Pick<JoinOptions<C, Q, R>, 'join' | 'bootstrap' | 'preference'>,
): readonly string[] {
  const { join: contacts = [], bootstrap = false, preference = 'normal' } = join;
  const bad = (text: string): never => {
    throw new SmaltiError('BAD_OPTION', text);
  };
  if (!['normal', 'reluctant', 'observer'].includes(preference)) {
    bad(`option preference is ${preference}, but must be normal, reluctant or observer`);
  }
  if (bootstrap && contacts.length > 0) bad('a node either bootstraps a cluster or joins one, not both');
  if (bootstrap && preference === 'observer') bad('an observer cannot bootstrap: it never votes');
  for (const address of contacts) {
    if (address === '' || !isAddress(address)) {
      bad(`a join address has ${address.length} characters, but must have 1 to ${MAX_ADDRESS_BYTES} bytes`);
    }
  }
  return contacts;
}

/**
 * @throws SmaltiError `BAD_OPTION` if the options conflict with discovery or its absence; `PLUGIN_MISMATCH`.
 */
export function checkDiscovery<C, Q, R>(
  join: Pick<JoinOptions<C, Q, R>, 'discovery' | 'autoInit' | 'peers' | 'bootstrap'>,
): void {
  const { discovery, autoInit = false, peers = {}, bootstrap = false } = join;
  if (discovery === undefined) {
    if (autoInit) throw new SmaltiError('BAD_OPTION', 'option autoInit needs the option discovery');
    return;
  }
  checkDescriptor(discovery.descriptor, 'discovery');
  if (typeof discovery.lookup !== 'function') throw missingMethod(`lookup of ${discovery.descriptor.name}`);
  if (!bootstrap && Object.keys(peers).length === 0) return;
  const text =
    'option discovery cannot be combined with peers or bootstrap: call members.init() once instead';
  throw new SmaltiError('BAD_OPTION', text, { details: { option: 'discovery' } });
}

/** @throws SmaltiError `BAD_OPTION`. */
export function checkBackup(backup: GroupBackup, hasCheckpoints: boolean): void {
  const refuse = (rule: string): SmaltiError =>
    new SmaltiError('BAD_OPTION', `option backup: ${rule}`, { details: { option: 'backup' } });
  if (typeof backup?.open !== 'function')
    throw refuse("must be the result of archiveBackup, as in archiveBackup({ archive: '/mnt/backups' })");
  if (!hasCheckpoints)
    throw refuse(
      'needs checkpoints, which the archive holds; give the group a checkpoint store, and a state machine with snapshots',
    );
}
