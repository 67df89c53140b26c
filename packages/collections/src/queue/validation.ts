import { badOption, toBoolean } from '../typed/options.ts';
import type { StoredKey } from '../typed/stored-key.ts';
import type { Values } from '../typed/values.ts';
import { warnOnce } from '../typed/warnings.ts';
import type { Work } from './worker.ts';

/**
 * Returns a handler that first checks each job against the queue's schema, as the option `validate` of `work` describes. By default a
 * mismatch only causes a warning: the stored value is the schema's output, which a schema that transforms its input may reject.
 *
 * @throws SmaltiError `BAD_OPTION`
 */
export function withValidation<V>(
  at: StoredKey,
  values: Values<V>,
  validate: boolean | undefined,
  handler: Work<V>,
): Work<V> {
  const isStrict = validate !== undefined && toBoolean(at.where, 'validate', validate);
  if (isStrict && !values.hasSchema)
    throw badOption(at.where, 'schema', undefined, 'an option of the queue if validate is true');
  if (validate === false || !values.hasSchema) return handler;
  if (isStrict)
    return (job) => {
      const run = (value: V): unknown => handler(Object.defineProperty(job, 'value', { value }));
      const value = values.validated(job.value);
      return value instanceof Promise ? value.then(run) : run(value);
    };
  let hasWarned = false;
  const check = async (read: () => V, id: string): Promise<void> => {
    try {
      await values.validated(read());
    } catch (error) {
      hasWarned = true;
      const advice = 'pass validate: true to work() to fail such jobs, or validate: false to skip the check';
      warnOnce(at, 'schema', () => `job ${id} runs although ${(error as Error)?.message}; ${advice}`);
    }
  };
  return (job) => {
    if (!hasWarned) void check(() => job.value, job.id);
    return handler(job);
  };
}
