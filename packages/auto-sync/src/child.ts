import type { AnyStateMachine, Codec, Logger, Settled, StateSync } from '@smalti/core';
import { forwardingTo, isThenable, prependHeader, synchronous } from '@smalti/core/internal';
import { checkedCodec } from '@smalti/core-internal';

/** A child strategy, with any message and machine types. */
// biome-ignore lint/suspicious/noExplicitAny: contexts and messages go through to the strategy's own types
export type AnyStrategy = StateSync<any, any>;

/** A message of one of the wrapped strategies. */
export interface ChildMessage {
  /** The position of the strategy among the wrapped strategies, when they are sorted by name. */
  readonly child: number;
  readonly message: unknown;
}

/**
 * Returns the result of a child's method.
 * @throws PluginMismatch if it is a promise.
 */
export function requireSync<T>(strategy: AnyStrategy | undefined, method: string, result: T): T {
  return isThenable(result) ? synchronous(result, `${method} of ${strategy?.name}`) : result;
}

/**
 * Logs the failed task of a child that has no method `completed`. The runtime cannot, because it sees only
 * the combined strategy.
 */
export function warnOfFailure(
  strategy: AnyStrategy | undefined,
  tag: string,
  outcome: Settled,
  logger: Logger,
): void {
  if (!outcome.ok) logger.warn(`${strategy?.name}: the task ${tag} failed: ${errorMessage(outcome.error)}`);
}

export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/**
 * Returns one codec for the messages of all child strategies. The codec prefixes each message with a byte
 * that holds the child's index.
 */
export function childCodec(strategies: readonly AnyStrategy[], version: number): Codec<ChildMessage> {
  const codecs = strategies.map((strategy) => {
    const { min, max } = strategy.wireVersions;
    const own = Math.min(max, Math.max(min, version));
    const codec = requireSync<Codec<unknown>>(strategy, 'messages', strategy.messages(own));
    return checkedCodec(codec, `messages(${own})`, strategy.name);
  });
  const codecOf = (child: number | undefined): Codec<unknown> => {
    const codec = codecs[child ?? -1];
    if (codec === undefined)
      throw new RangeError(`a message for strategy ${child}, but there are only ${codecs.length}`);
    return codec;
  };
  return {
    encode: forwardingTo(
      codecs.map(({ encode }) => encode),
      ({ child, message }: ChildMessage) =>
        prependHeader(Uint8Array.of(child), codecOf(child).encode(message)),
    ),
    decode: (bytes) => {
      const child = bytes[0];
      return { child: child as number, message: codecOf(child).decode(bytes.subarray(1)) };
    },
  };
}

/** Auto-sync works with any state machine. */
export type Machine = AnyStateMachine;
