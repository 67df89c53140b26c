/*
 * A producer stores an input wherever a worker's schema can safely run on the value, so that the worker
 * checks it too. It stores an output only if a second run would reject or change that output.
 */
import { SmaltiError } from '@smalti/core';
import type { JobOrigin } from '@smalti/keyspace/internal/wire';
import { subjectGuard } from '../../calls/results.ts';
import { allResolved, orElse, whenResolved } from '../../calls/when-resolved.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { hasAddedTime, isStable, type Transformation, withEarlierTimes } from '../../keys/transformation.ts';
import type { Values } from '../../keys/values.ts';

/** The stored values of one put. They share one origin, because the put has one trace context. */
export interface Payloads {
  readonly payloads: readonly string[];
  readonly origin: JobOrigin;
}

/** @throws SmaltiError `BAD_OPTION` or `ENCODING` */
export function toPayloads<V>(
  at: StoredKey,
  values: Values<V>,
  given: readonly V[],
): Payloads | Promise<Payloads> {
  if (!values.hasSchema)
    return whenResolved(values.allToStored(given), (payloads): Payloads => ({ payloads, origin: 'raw' }));
  return whenResolved(
    allResolved(given, (value) => values.transform(value)),
    (results) =>
      whenResolved(
        allResolved(results, (each) => mayRunAgain(at, values, each)),
        (verdicts) => {
          const payloads = results.map(({ output }) => output.stored);
          if (!verdicts.includes(false)) return { payloads, origin: 'raw' };
          if (!at.client.hasTicket) return { payloads, origin: 'checked' };
          const inputs = allResolved(results, (each) => storedInputOf(at, values, each));
          return whenResolved(inputs, (stored): Payloads => ({ payloads: stored, origin: 'deferred' }));
        },
      ),
  );
}

/** Returns true if the output can serve as the input of a worker. A ticket holder's clock is not trusted. */
export function mayRunAgain<V>(
  { client }: StoredKey,
  values: Values<V>,
  result: Transformation,
): boolean | Promise<boolean> {
  if (!isStable(result)) return false;
  if (client.hasTicket === true || !hasAddedTime(result)) return true;
  // A default keeps an earlier time, whereas a stamp would give the job the time of its start.
  return orElse(() => {
    const earlier = values.encoded(withEarlierTimes(result.output.value) as V);
    return whenResolved(values.tryTransform(earlier), (output) => output === earlier);
  }, false);
}

/**
 * Returns the stored form of a ticket holder's input.
 * @throws SmaltiError `ENCODING` if a worker with the same schema would reject that form.
 */
export function storedInputOf<V>(
  { client, where }: StoredKey,
  values: Values<V>,
  { input: { stored } }: Transformation,
): string | Promise<string> {
  const checkSubject = subjectGuard(client);
  return whenResolved(stored === null ? null : values.tryTransform(stored), (output) => {
    checkSubject();
    if (stored !== null && output !== null) return stored;
    const text = `${where}: a ticket holder sends the input of a schema that transforms it, but the codec does not keep this input as the schema accepts it; let the schema accept plain data, such as a date as text`;
    throw new SmaltiError('ENCODING', text, { outcome: 'not-applied' });
  });
}
