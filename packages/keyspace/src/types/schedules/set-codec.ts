import { DecodeError } from '@smalti/core';
import { type Field, list, optional, text, type ValueOf } from '../../operation/fields.ts';
import type { OperationCodec } from '../../operation/operation.ts';
import { jobExtras, jobTerms, milliseconds, record } from '../jobs/fields.ts';
import { originFromNumber, originToNumber, type ValueOrigin } from '../jobs/value-origin.ts';

const scheduleField = record({
  id: text,
  spec: text,
  skipAfterMs: optional(milliseconds),
  terms: jobTerms,
  extras: jobExtras,
  payload: text,
});

/** One schedule of a `setschedules` command. */
export type ScheduleSetting = ValueOf<typeof scheduleField>;

const originField: Field<ValueOrigin> = {
  bytes(origin) {
    if (originToNumber(origin) > 0) return 1;
    throw new RangeError(`${String(origin).slice(0, 40)} is not the origin of a value`);
  },
  write: (writer, origin) => writer.u8(originToNumber(origin)),
  read(reader) {
    const number = reader.u8();
    const origin = originFromNumber(number);
    if (origin === null) throw new DecodeError(`${number} is not the origin of a value`, 0);
    return origin;
  },
};

const requiredFields = { name: text, schedules: list(scheduleField) };
const required = record(requiredFields);

/** The fields of `setschedules`. Entries from before activation 6 have no `origin`. */
export const setFields: typeof requiredFields & { origin?: Field<ValueOrigin> } = {
  ...requiredFields,
  origin: originField,
};

/** Encodes `setschedules`. The origin is one trailing byte, which is left out if there is no origin. */
export const setCodec: OperationCodec<
  ValueOf<typeof required> & { readonly origin?: ValueOrigin },
  'setschedules'
> = {
  bytes: (command) =>
    required.bytes(command) + (command.origin === undefined ? 0 : originField.bytes(command.origin)),
  write(writer, command) {
    required.write(writer, command);
    if (command.origin !== undefined) originField.write(writer, command.origin);
  },
  decode(reader) {
    const command = { op: 'setschedules', ...required.read(reader) } as const;
    return reader.remaining === 0 ? command : { ...command, origin: originField.read(reader) };
  },
};
