import type { Codec } from '../codec/codec.ts';
import type { StateMachine } from '../contracts/machine/state-machine.ts';

const voidCodec: Codec<void> = {
  encode: () => new Uint8Array(0),
  decode: (bytes) => {
    if (bytes.length > 0) throw new RangeError('a command of the no-op machine must be empty');
  },
};

/** Returns a state machine without state, for groups that only elect a leader. */
export function noopMachine(): StateMachine<void, void, void> {
  return {
    descriptor: { name: '@smalti/core', version: '0.1.8', contract: 'state-machine', contractVersion: 1 },
    signature: 'smalti/noop/1',
    commands: voidCodec,
    results: voidCodec,
    queries: voidCodec,
    apply: () => {},
    query: () => {},
  };
}
