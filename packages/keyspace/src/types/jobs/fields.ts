import { type Field, natural, optional, position, type ValueOf } from '../../operation/fields.ts';
import { error } from '../../operation/result.ts';
import { type JobExtras, type JobTerms, MAX_JOBS_PER_ENTRY } from './job-options.ts';
import { MAX_QUEUE_NAME_BYTES } from './queue-keys.ts';

export const NAME_TOO_LONG = error(`ERR the name of a queue has at most ${MAX_QUEUE_NAME_BYTES} bytes`);
export const TOO_MANY_IDS = error(`ERR a request can name at most ${MAX_JOBS_PER_ENTRY} jobs`);

/** Times are safe integers, because they become scores. */
export const milliseconds = position;

/** An object whose properties are encoded in the order of `fields`. */
export function record<Fields extends Readonly<Record<string, Field<unknown>>>>(
  fields: Fields,
): Field<{ readonly [Name in keyof Fields]: ValueOf<Fields[Name]> }> {
  const named = Object.entries(fields);
  return {
    bytes: (value) => named.reduce((sum, [name, field]) => sum + field.bytes(value[name]), 0),
    write(writer, value) {
      for (const [name, field] of named) field.write(writer, value[name]);
    },
    read: (reader) => Object.fromEntries(named.map(([name, field]) => [name, field.read(reader)])) as never,
  };
}

export const jobTerms: Field<JobTerms> = record({
  attempts: natural,
  leaseMs: milliseconds,
  maxLostLeases: natural,
});

export const jobExtras: Field<JobExtras> = record({
  priority: natural,
  keepResultMs: milliseconds,
  timeLimitMs: milliseconds,
  backoff: optional(record({ delayMs: milliseconds, maxDelayMs: milliseconds, jitterPercent: natural })),
});
