import type { GroupId, Hasher, NetworkId } from '@smalti/core';
import { ByteWriter, toHex } from '@smalti/core';

/** The inputs of a group id. Storage, timeouts and batch sizes do not affect it. */
export interface GroupIdInputs {
  readonly network: NetworkId;
  /** The group key at bootstrap. The key cannot be recovered from the id. */
  readonly key: Uint8Array;
  /** `StateMachine.signature`. */
  readonly machine: string;
  /** The `StateSync.signature` of each strategy, in any order. */
  readonly strategies?: readonly string[];
  /** The signatures of the validators that decide who may join, in any order. */
  readonly validators?: readonly string[];
}

/** Derives the id of a group. Equal inputs give equal ids, and changing any input changes the id. */
export function deriveGroupId(hasher: Hasher, ingredients: GroupIdInputs): GroupId {
  const writer = new ByteWriter(256);
  writer.text('smalti group 1').text(ingredients.network).text(ingredients.machine);
  for (const list of [ingredients.strategies ?? [], ingredients.validators ?? []]) {
    writer.varint(list.length);
    for (const signature of [...list].sort()) writer.text(signature);
  }
  return toHex(hasher.hmacSha256(ingredients.key, writer.finish())) as GroupId;
}
