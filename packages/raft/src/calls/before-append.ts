import { type MemberKey, SmaltiError, type StateMachine } from '@smalti/core';
import { decodeEnvelope } from '../formats/command-envelope.ts';

/**
 * A hook that a leader calls for each command just before it is appended, in log order.
 *
 * @param from the follower that forwarded the command, or null if the command is this node's own.
 * @returns the envelope to append: the same one, or an equivalent.
 * @throws SmaltiError to reject the command.
 */
export type BeforeAppend = (envelope: Uint8Array, from: MemberKey | null) => Uint8Array;

/**
 * Rejects forwarded commands that cannot be decoded, since they would fail every replica. Local commands were
 * checked when they were sent.
 */
export function rejectUndecodable({
  commands,
}: Pick<StateMachine<unknown, unknown, unknown>, 'commands'>): BeforeAppend {
  return (envelope, from) => {
    if (from === null) return envelope;
    try {
      const opened = decodeEnvelope(envelope);
      if ('isSplit' in opened) throw new RangeError('only a leader may split a command');
      if ('command' in opened) commands.decode(opened.command);
      return envelope;
    } catch (error) {
      const text = `the machine cannot read the command: ${String(error)}`;
      throw new SmaltiError('ENCODING', text, { outcome: 'not-applied', cause: error });
    }
  };
}
