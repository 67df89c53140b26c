import type { MachineQuery } from '../types.ts';
import { writeBytes } from '../value-codec.ts';

/** The forms of a service follow two zero bytes, which `defineMachine` reads as an empty name and refuses. */
export const Form = { call: 1, writes: 2, rejection: 3 } as const;
/** The node that receives a call sets these flags. `schemaOutput` marks an input that the caller's schema has already transformed. */
export const CallFlag = { schemaOutput: 1, outside: 2, limited: 4, http: 8, resent: 16 } as const;

/** Encodes a call of a command or a query. A client sets neither flags nor a caller. Only a `resent` call has `sentAtIndex`. */
export function encodeCall(
  { name, input }: MachineQuery,
  flags = 0,
  caller = '',
  sentAtIndex = 0,
): Uint8Array {
  return writeBytes((writer) => {
    writer.u8(0).u8(0).u8(Form.call).text(name).u8(flags);
    if (flags & CallFlag.resent) writer.varint(sentAtIndex);
    writer.text(caller).raw(input);
  });
}
