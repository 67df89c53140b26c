import type { AnyStateMachine, Codec, StateSync } from '@smalti/core';
import { snapshotSync } from '@smalti/snapshot-sync';

/** Falsifies the chunks of a response. */
export type FalsifyChunks = (chunks: readonly Uint8Array[]) => readonly Uint8Array[];

type Strategy = ReturnType<typeof snapshotSync>;
type Message = Strategy extends StateSync<AnyStateMachine, infer M> ? M : never;

/** Returns a snapshot sync strategy that serves false chunks and otherwise behaves normally. */
export function faultySnapshotSync(lie: FalsifyChunks): Strategy {
  const honest = snapshotSync();
  return { ...honest, messages: (version) => falsifyingCodec(honest.messages(version), lie) };
}

function falsifyingCodec(codec: Codec<Message>, lie: FalsifyChunks): Codec<Message> {
  return {
    encode: (message) =>
      codec.encode(message.type === 'parts' ? { ...message, parts: lie(message.parts) } : message),
    decode: (bytes) => codec.decode(bytes),
  };
}
