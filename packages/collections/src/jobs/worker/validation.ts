import { SmaltiError } from '@smalti/core';
import { decodeJobNotes, type JobOrigin, valueOriginOf } from '@smalti/keyspace/internal/wire';
import { dequal } from 'dequal';
import { badOption } from '../../calls/option-checks.ts';
import { warnOnce } from '../../calls/warnings.ts';
import { orElse, whenResolved } from '../../calls/when-resolved.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { type Schema, Values } from '../../keys/values.ts';
import { UnrecoverableError } from '../model/job-error.ts';
import type { Job } from './job.ts';
import type { JobLease } from './job-lease.ts';

const REJECTED = Symbol('rejected');
const STORED_FORM_HINT =
  "A job holds the output of its producer's schema, as the codec returns it: if that differs from the input, pass a schema of the stored value to work() as validate";

/**
 * Checks a job before its handler runs, and may replace `job.value`. It returns a promise only for an
 * asynchronous schema, so that handlers start in the order of their jobs.
 *
 * @throws UnrecoverableError if the schema rejects a value whose origin is known.
 */
export type JobCheck<V> = (job: Job<V>, lease: JobLease) => unknown;

/**
 * Returns the check that the option `validate` of `work` describes.
 * @throws SmaltiError `BAD_OPTION`
 */
export function createJobCheck<V>(
  at: StoredKey,
  values: Values<V>,
  validate: boolean | Schema<unknown> | undefined,
): JobCheck<V> {
  if (validate !== undefined && typeof validate !== 'boolean') {
    if (validate['~standard'] === undefined)
      throw badOption(at.where, 'validate', validate, 'true or a Standard Schema');
    const stored = new Values(at, { schema: validate as Schema<V> });
    return (job, lease) => {
      const origin = originOf(lease);
      const asInput = () =>
        whenResolved(transformInput(at, values, lease), (value) => stored.validated(value));
      const parse = () => {
        if (origin === 'deferred') return asInput();
        if (origin !== 'raw' || job.schedule === undefined || !values.hasSchema)
          return stored.validated(job.value);
        // A schedule cannot record that it holds a ticket holder's input.
        return whenResolved(
          orElse(() => stored.validated(job.value), REJECTED),
          (value) => (value === REJECTED ? asInput() : (value as V)),
        );
      };
      return replaceValue(job, values, origin, parse);
    };
  }
  if (validate === true && !values.hasSchema)
    throw badOption(at.where, 'schema', undefined, 'an option of the queue if validate is true');
  if (!values.hasSchema)
    return (_, lease) => {
      if (originOf(lease) === 'deferred') throw missingSchemaError(at);
    };
  if (validate === false) {
    const expected =
      "omitted, because the queue's schema checks the jobs that no schema has checked; or pass a schema of the stored value";
    throw badOption(at.where, 'validate', validate, expected);
  }
  return (job, lease) => {
    const origin = originOf(lease);
    if (origin === 'raw' || origin === 'deferred')
      return replaceValue(job, values, origin, () => values.validated(job.value));
    if (origin === 'claimed' || origin === 'untrusted')
      return replaceValue(job, values, origin, () =>
        checkUntrusted(at, values, job.value, origin === 'claimed'),
      );
    // The output is dropped, because `put` has already applied the schema's transformations.
    if (validate === true) return values.validated(job.value, STORED_FORM_HINT);
    if (origin === null) void warnOfMismatch(at, values, job);
    return undefined;
  };
}

function originOf({ job }: JobLease): JobOrigin | null {
  return valueOriginOf(decodeJobNotes(job.notes).trace);
}

/** Returns the value that the job would hold if its producer had transformed it. */
function transformInput<V>(at: StoredKey, values: Values<V>, { job, id }: JobLease): V | Promise<V> {
  if (!values.hasSchema) throw missingSchemaError(at);
  return whenResolved(values.toStored(values.fromStored(job.value, id)), (stored) =>
    values.fromStored(stored),
  );
}

function missingSchemaError({ where }: StoredKey): UnrecoverableError {
  return new UnrecoverableError(
    `${where}: the job holds a ticket holder's input, which the worker must transform: open the worker's queue with the producer's schema, and requeue the job`,
  );
}

function replaceValue<V>(
  job: Job<V>,
  values: Values<V>,
  origin: JobOrigin | null,
  parse: () => V | Promise<V>,
): unknown {
  const replace = (value: V) => void Object.defineProperty(job, 'value', { value: values.noteOutput(value) });
  const fail = (error: unknown): never => {
    // A schema that throws, as when its lookup fails, may succeed in the next attempt.
    const isMismatch = error instanceof SmaltiError && error.details.issues !== undefined;
    throw isMismatch && origin !== null ? new UnrecoverableError(error.message) : error;
  };
  try {
    const value = parse();
    return value instanceof Promise ? value.then(replace, fail) : replace(value);
  } catch (error) {
    return fail(error);
  }
}

/**
 * Checks a value that may be the schema's input or its output. The schema's output is used if a second
 * transformation would not change it, as with defaults, trimming and coercion. Otherwise the value counts as
 * transformed, provided that it has the types and the properties of an output.
 *
 * @param isClaimed true if the producer says that it has applied a schema. A value with the shape of an
 * output is then never transformed: dividing 5,000 ms into whole seconds twice also gives a stable result,
 * which is 0.
 */
function checkUntrusted<V>(at: StoredKey, values: Values<V>, value: V, isClaimed: boolean): V | Promise<V> {
  return whenResolved(values.validated(value, STORED_FORM_HINT), (output) => {
    if (dequal(output, value)) return value;
    return whenResolved(values.isFixedPoint(output), (isFixedPoint) => {
      const mayBeOutput = haveSameShape(output, value);
      if (isFixedPoint && !(isClaimed && mayBeOutput)) return output;
      if (!isFixedPoint && mayBeOutput) return value;
      throw new UnrecoverableError(
        `${at.where}: the value of a ticket holder's job cannot be confirmed as an output of the schema. ${STORED_FORM_HINT}`,
      );
    });
  });
}

function haveSameShape(a: unknown, b: unknown): boolean {
  if (Object.prototype.toString.call(a) !== Object.prototype.toString.call(b)) return false;
  if (typeof a !== 'object' || a === null) return true;
  const [entries, other] = [Object.entries(a), new Map(Object.entries(b as object))];
  return (
    entries.length === other.size &&
    entries.every(([key, each]) => other.has(key) && haveSameShape(each, other.get(key)))
  );
}

/** A job without a mark may hold the output of a schema, which that same schema may reject as its input. */
async function warnOfMismatch<V>(at: StoredKey, values: Values<V>, job: Job<V>): Promise<void> {
  try {
    await values.validated(job.value);
  } catch (error) {
    const advice = `pass validate: true to work() to fail such jobs. ${STORED_FORM_HINT}`;
    warnOnce(at, 'schema', () => `job ${job.id} runs although ${(error as Error)?.message}; ${advice}`);
  }
}
