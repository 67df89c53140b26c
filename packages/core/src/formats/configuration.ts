import { ByteReader, DecodeError } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import type { Incarnation } from '../vocabulary/ids.ts';
import { type MemberKey, memberKey, type PeerId, toIncarnation, toPeerId } from '../vocabulary/ids.ts';

/**
 * A member's preferred role.
 *
 * - `normal` may vote and lead.
 * - `reluctant` may also vote and lead, but waits three times as long before it campaigns, and is the last
 *   choice for a leadership transfer.
 * - `observer` always stays a learner.
 */
export type Preference = 'normal' | 'reluctant' | 'observer';

/** The log stores a preference as its index in this array. */
const PREFERENCES: readonly Preference[] = ['normal', 'reluctant', 'observer'];

/** A node listed in a configuration. */
export interface Member {
  readonly id: PeerId;
  readonly incarnation: Incarnation;
  /**
   * The address that the member advertised, e.g. `127.0.0.1:9001`. It is only a hint: the handshake
   * establishes who answers there.
   */
  readonly address: string;
  readonly preference: Preference;
}

/**
 * The membership of a group, as set by a log entry. In a joint configuration (Raft §6) `outgoing` is not
 * empty, and every decision needs a majority of `voters` and a majority of `outgoing`.
 */
export interface Configuration {
  /** The members whose votes count towards a quorum. */
  readonly voters: readonly Member[];
  /** The voters of the old configuration during joint consensus, and empty otherwise. */
  readonly outgoing: readonly Member[];
  /** Members that receive the log but count towards no quorum. */
  readonly learners: readonly Member[];
  /**
   * The configuration's newer fields. The extension is absent until the group first uses one of those fields,
   * and present from then on. The genesis entry never has an extension.
   */
  readonly extension?: ConfigurationExtension;
}

/** The optional part of a configuration. It is stored after the members. */
export interface ConfigurationExtension {
  /** The number of voters that the group aims for, or null if none is set. */
  readonly targetVoters: number | null;
  /** The sorted keys of the members whose data directory does not outlive their process. */
  readonly ephemeral: readonly MemberKey[];
}

/** The maximum number of members that a configuration may list, all roles together. */
export const MAX_MEMBERS = 256;
/** The longest address of a member, in bytes of UTF-8. */
export const MAX_ADDRESS_BYTES = 256;

/**
 * Returns true if the text is short enough for a member's address. An empty address means that the node
 * cannot be dialled.
 */
export function isAddress(text: string): boolean {
  return new TextEncoder().encode(text).length <= MAX_ADDRESS_BYTES;
}

/** Returns the key under which a member is counted in quorums. */
export function keyOf(member: Member): MemberKey {
  return memberKey(member.id, member.incarnation);
}

/** Every member of any role, once each. */
export function membersOf(configuration: Configuration): Member[] {
  const all = new Map<MemberKey, Member>();
  for (const list of [configuration.outgoing, configuration.learners, configuration.voters]) {
    for (const member of list) all.set(keyOf(member), member);
  }
  return [...all.values()];
}

/** Writes the members of a configuration, without its extension. Equal configurations give equal bytes. */
export function writeConfiguration(writer: ByteWriter, configuration: Configuration): void {
  for (const list of [configuration.voters, configuration.outgoing, configuration.learners]) {
    writer.varint(list.length);
    for (const member of list) {
      writer.text(member.id).text(member.incarnation).text(member.address);
      writer.varint(PREFERENCES.indexOf(member.preference));
    }
  }
}

/**
 * @throws DecodeError if the bytes are not a configuration, or if the configuration has no voter or lists a
 * member twice in one role.
 */
export function readConfiguration(reader: ByteReader): Configuration {
  const voters = readMembers(reader);
  const outgoing = readMembers(reader);
  const learners = readMembers(reader);
  if (voters.length === 0) throw new DecodeError('a configuration without a voter', reader.offset);
  return { voters, outgoing, learners };
}

/** The payload of a configuration entry. */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  const writer = new ByteWriter(256);
  writeConfiguration(writer, configuration);
  const { extension } = configuration;
  if (extension !== undefined) {
    writer.varint(extension.targetVoters ?? 0).varint(extension.ephemeral.length);
    for (const key of extension.ephemeral) writer.text(key);
  }
  return writer.finish();
}

/** @throws DecodeError if the bytes are not a configuration. */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  const reader = new ByteReader(bytes);
  const configuration = readConfiguration(reader);
  if (reader.offset === bytes.length) return configuration;
  const extension = readExtension(reader, new Set(membersOf(configuration).map(keyOf)));
  reader.end();
  return { ...configuration, extension };
}

/**
 * @param unlisted the keys of all members. Each ephemeral member's key is removed from this set as it is
 * read.
 */
function readExtension(reader: ByteReader, unlisted: Set<MemberKey>): ConfigurationExtension {
  const target = reader.varint();
  if (target > MAX_MEMBERS)
    throw new DecodeError(`a target of ${target} voters, at most ${MAX_MEMBERS} are allowed`, reader.offset);
  const ephemeral: MemberKey[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const key = reader.text(128) as MemberKey;
    if (!unlisted.delete(key))
      throw new DecodeError(`ephemeral member ${key} is not a member, or is listed twice`, reader.offset);
    ephemeral.push(key);
  }
  return { targetVoters: target === 0 ? null : target, ephemeral };
}

function readPreference(reader: ByteReader): Preference {
  const at = reader.offset;
  const preference = PREFERENCES[reader.varint()];
  if (preference === undefined) throw new DecodeError('invalid member preference', at);
  return preference;
}

function readMembers(reader: ByteReader): Member[] {
  const count = reader.varint();
  if (count > MAX_MEMBERS)
    throw new DecodeError(`${count} members, at most ${MAX_MEMBERS} are allowed`, reader.offset);
  const members: Member[] = [];
  const seen = new Set<PeerId>();
  for (let i = 0; i < count; i++) {
    const at = reader.offset;
    let member: Member;
    try {
      member = {
        id: toPeerId(reader.text(64)),
        incarnation: toIncarnation(reader.text(32)),
        address: reader.text(MAX_ADDRESS_BYTES),
        preference: readPreference(reader),
      };
    } catch (error) {
      if (error instanceof DecodeError) throw error;
      throw new DecodeError(`invalid member: ${(error as Error).message}`, at);
    }
    if (seen.has(member.id)) throw new DecodeError(`duplicate member ${member.id}`, at);
    seen.add(member.id);
    members.push(member);
  }
  return members;
}
