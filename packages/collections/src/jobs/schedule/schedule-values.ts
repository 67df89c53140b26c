/*
 * Decides the payload and the origin of a stored schedule's value. A program edits a schedule by reading it
 * and setting it again, which must not transform its value a second time.
 */
import type { ValueOrigin } from '@smalti/keyspace/internal/wire';
import { orElse, whenResolved } from '../../calls/when-resolved.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { changesField, isStable, type Transformation } from '../../keys/transformation.ts';
import type { Values } from '../../keys/values.ts';
import { tryDecodeValue } from '../model/job-info.ts';
import { mayRunAgain, storedInputOf } from '../model/payloads.ts';

export interface ScheduleValue {
  readonly payload: string;
  readonly origin: ValueOrigin;
}

/** The value of a schedule as a node has returned it. `key` and `id` are in their stored form. */
export interface ReadValue {
  readonly key: string;
  readonly id: string;
  readonly payload: string;
  readonly origin: ValueOrigin | undefined;
}

const TWICE_ADVICE =
  "to keep the value, pass the object that get has returned, or open the queue without a schema; to replace it, pass the schema's input, after a delete if that input equals the stored value";

/** The objects that `get` and `list` have returned. */
const readValues = new WeakMap<object, ReadValue>();

/** Returns undefined if the codec rejects the payload. */
export function decodeScheduleValue<V>(values: Values<V>, read: ReadValue): V | undefined {
  const value = tryDecodeValue(values, read.payload);
  if (typeof value === 'object' && value !== null && read.origin !== 'raw') readValues.set(value, read);
  return value;
}

/**
 * @param readStored returns the value that the schedule has now. It is called only if the schema would reject
 * or change its own output.
 * @throws SmaltiError `BAD_OPTION` or `ENCODING`
 */
export function toScheduleValue<V>(
  at: StoredKey,
  values: Values<V>,
  { id, value }: { readonly id: string; readonly value: V },
  readStored: () => Promise<ReadValue | undefined>,
): ScheduleValue | Promise<ScheduleValue> {
  if (!values.hasSchema)
    return whenResolved(values.toStored(value), (payload): ScheduleValue => ({ payload, origin: 'raw' }));
  const read = readValues.get(value as object);
  if (read?.key === at.key && read.id === id && !values.isModified(value, read.payload)) {
    // The group keeps the origin of an unchanged payload, unless the new one is `checked`.
    const kept = { payload: read.payload, origin: read.origin === 'checked' ? 'checked' : 'raw' } as const;
    return whenResolved(
      orElse(() => values.transform(value), null),
      (result) =>
        result === null || changesField(result) || !isStable(result) ? kept : choose(at, values, result),
    );
  }
  return whenResolved(values.transform(value), (result) => {
    if (isStable(result)) return choose(at, values, result);
    return whenResolved(read ?? readStored(), (stored) => {
      if (stored?.origin === 'checked' || stored?.origin === 'claimed') {
        const basis = { value: tryDecodeValue(values, stored.payload), isDerived: read !== undefined };
        values.refuseSecondTransformation(result, basis, TWICE_ADVICE);
      }
      return choose(at, values, result);
    });
  });
}

/**
 * A schedule cannot record that a ticket holder's input awaits its transformation. So it holds that input
 * only if the schema rejects its own output, and a worker could therefore not check the output.
 */
function choose<V>(
  at: StoredKey,
  values: Values<V>,
  result: Transformation,
): ScheduleValue | Promise<ScheduleValue> {
  if (result.again === null && at.client.hasTicket)
    return whenResolved(
      storedInputOf(at, values, result),
      (payload): ScheduleValue => ({ payload, origin: 'raw' }),
    );
  return whenResolved(
    mayRunAgain(at, values, result),
    (isInput): ScheduleValue => ({ payload: result.output.stored, origin: isInput ? 'raw' : 'checked' }),
  );
}
