import {
  type Codec,
  DecodeError,
  jsonCodec,
  RejectCommand,
  type StateMachine,
  textCodec,
} from '@smalti/core';

/** Adds to the count of a word. */
export interface CountWord {
  readonly word: string;
  readonly times: number;
}

const json = jsonCodec<Partial<CountWord> | null>();

/**
 * Commands are untrusted input. Decoding throws on anything malformed, so that `apply` receives only
 * well-formed commands.
 */
const countWordCodec: Codec<CountWord> = {
  encode: ({ word, times }) => json.encode({ word, times }),
  decode(bytes) {
    const { word, times } = json.decode(bytes) ?? {};
    if (typeof word !== 'string' || typeof times !== 'number')
      throw new DecodeError('not a command of this machine', 0);
    return { word, times };
  },
};

/**
 * Counts words. Every node applies the same commands in the same order and must reach the same state, so the
 * state machine must be deterministic: it may not use clocks, randomness or any other outside input.
 */
export function wordCounter(): StateMachine<CountWord, string, number> {
  const counts = new Map<string, number>();
  return {
    descriptor: { name: 'word-counter', version: '0.1.0', contract: 'state-machine', contractVersion: 1 },
    // The signature identifies the meaning of commands. Nodes with different signatures form different
    // groups.
    signature: 'example.com/word-counter/1',
    commands: countWordCodec,
    queries: textCodec,
    results: jsonCodec<number>(),
    apply({ word, times }) {
      // A rejection is reported to the caller. Throw it before changing any state.
      if (!Number.isSafeInteger(times) || times < 1)
        throw new RejectCommand('BAD_COUNT', 'times must be at least 1');
      const count = (counts.get(word) ?? 0) + times;
      counts.set(word, count);
      return count;
    },
    query: (word) => counts.get(word) ?? 0,
  };
}
