/**
 * An observed external interface, such as a set of responses, represented as a tree of names. Null matches
 * anything.
 */
export type Observation = string | number | null | { readonly [name: string]: Observation };

/** Matches node ids, which vary between responses. */
const NODE_ID_PATTERN = /^n\d+$/;

/** Reduces a JSON document to its field names and value types. An error's `code` is kept as a value. */
export function reduceDocument(value: unknown): Observation {
  const form = reduceToShape(value);
  const isFailure = typeof form === 'object' && form !== null && 'code' in form;
  return isFailure ? { ...form, code: String((value as { readonly code: unknown }).code) } : form;
}

function reduceToShape(value: unknown): Observation {
  if (value === null || value === undefined) return null;
  if (typeof value !== 'object') return typeof value;
  if (Array.isArray(value)) {
    const forms = value.map(reduceToShape);
    return forms.length === 0 ? null : { each: forms.reduce(mergeObservations) };
  }
  const fields = Object.entries(value).map(([key, each]): [string, Observation] => [
    NODE_ID_PATTERN.test(key) ? 'a node' : key,
    reduceToShape(each),
  ]);
  return Object.fromEntries(fields);
}

/** Merges two observations, because one element of a list may have null where another has a value. */
function mergeObservations(a: Observation, b: Observation): Observation {
  if (a === null || typeof a !== 'object') return a ?? b;
  if (b === null || typeof b !== 'object') return a;
  const names = new Set([...Object.keys(a), ...Object.keys(b)]);
  return Object.fromEntries(
    [...names].map((name) => [name, mergeObservations(a[name] ?? null, b[name] ?? null)]),
  );
}

/** Lists what was removed or changed. Additions are allowed. */
export function findRemoved(then: Observation, now: Observation | undefined, where = ''): string[] {
  if (now === undefined) return [`${where}: is gone`];
  if (then === null || now === null) return [];
  if (typeof then !== 'object' || typeof now !== 'object') {
    return then === now ? [] : [`${where}: is ${JSON.stringify(now)}, and was ${JSON.stringify(then)}`];
  }
  const below = where === '' ? '' : `${where} > `;
  return Object.entries(then).flatMap(([name, each]) => findRemoved(each, now[name], below + name));
}
