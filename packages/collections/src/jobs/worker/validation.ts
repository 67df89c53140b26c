import { badOption } from '../../calls/option-checks.ts';
import { warnOnce } from '../../calls/warnings.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { type Schema, Values } from '../../keys/values.ts';
import type { Work } from './worker.ts';

const STORED_FORM_HINT =
  "A job holds the output of its producer's schema, as the codec returns it: if that differs from the input, pass a schema of the stored value as validate";

/**
 * Returns a handler that first checks each job against a schema, as the option `validate` of `work`
 * describes. By default a mismatch only causes a warning: the stored value is the schema's output, which a
 * schema that transforms its input may reject.
 *
 * @throws SmaltiError `BAD_OPTION`
 */
export function withValidation<V>(
  at: StoredKey,
  values: Values<V>,
  validate: boolean | Schema<unknown> | undefined,
  handler: Work<V>,
): Work<V> {
  if (validate !== undefined && typeof validate !== 'boolean') {
    if (validate['~standard'] === undefined)
      throw badOption(at.where, 'validate', validate, 'true, false or a Standard Schema');
    const stored = new Values(at, { schema: validate as Schema<V> });
    return (job) =>
      whenResolved(stored.validated(job.value), (value) =>
        handler(Object.defineProperty(job, 'value', { value })),
      );
  }
  if (validate === true && !values.hasSchema)
    throw badOption(at.where, 'schema', undefined, 'an option of the queue if validate is true');
  if (validate === false || !values.hasSchema) return handler;
  // The output is dropped, because `put` has already applied the schema's transformations.
  if (validate === true)
    return (job) => whenResolved(values.validated(job.value, STORED_FORM_HINT), () => handler(job));
  let hasWarned = false;
  const check = async (read: () => V, id: string): Promise<void> => {
    try {
      await values.validated(read());
    } catch (error) {
      hasWarned = true;
      const advice = 'pass validate: true to work() to fail such jobs, or validate: false to skip the check';
      warnOnce(
        at,
        'schema',
        () => `job ${id} runs although ${(error as Error)?.message}; ${advice}. ${STORED_FORM_HINT}`,
      );
    }
  };
  return (job) => {
    if (!hasWarned) void check(() => job.value, job.id);
    return handler(job);
  };
}

/**
 * Calls `next` at once unless the schema is asynchronous, so that handlers start in the order of their jobs.
 */
function whenResolved<T>(value: T | Promise<T>, next: (value: T) => unknown): unknown {
  return value instanceof Promise ? value.then(next) : next(value);
}
