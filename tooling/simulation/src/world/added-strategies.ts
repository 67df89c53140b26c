import { prependHeader } from '@smalti/core/internal';
import { type LogReplayOptions, logReplay } from '@smalti/log-replay';
import type { AnyStateSync } from '@smalti/raft';

/**
 * The signatures of the optional sync strategies that a node may add. Unlike the other strategies, they do
 * not affect the group id. Two of them share a name.
 */
export const ADDED_STRATEGIES = ['relay/1', 'relay/2', 'archive/1'] as const;
export type AddedStrategy = (typeof ADDED_STRATEGIES)[number];

/**
 * Returns log replay under another name and signature. Each message starts with a byte that identifies the
 * signature.
 * @param onForeign is called with the signature of a message that belongs to another strategy.
 */
export function addedStrategy(
  signature: AddedStrategy,
  options: LogReplayOptions,
  onForeign: (other: string) => void,
): AnyStateSync {
  const replay: AnyStateSync = logReplay(options);
  const tag = ADDED_STRATEGIES.indexOf(signature);
  return {
    ...replay,
    name: signature.slice(0, signature.indexOf('/')),
    signature,
    messages(version) {
      const codec = replay.messages(version);
      return {
        encode: (message) => prependHeader(Uint8Array.of(tag), codec.encode(message)),
        decode(bytes) {
          const sender = ADDED_STRATEGIES[bytes[0] ?? tag];
          if (sender !== undefined && sender !== signature) onForeign(sender);
          return codec.decode(bytes.subarray(1));
        },
      };
    },
  };
}
