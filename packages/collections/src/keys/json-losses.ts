import { type WarningSubject, warnOnce } from '../calls/warnings.ts';

const JSON_SAFE_TYPES: ReadonlySet<string> = new Set(['Object', 'Array', 'String', 'Number', 'Boolean']);

const ADVICE = {
  'a value': 'convert it, or open the collection with { codec: cborCodec() }',
  'a result': 'convert it: results are JSON, whatever the codec of the queue',
  'a progress report': 'convert it: progress is JSON, whatever the codec of the queue',
};

/**
 * Warns, once for each collection, about a value that JSON cannot represent. Programs written for earlier
 * releases store such values, so the write is not refused.
 *
 * @param expectsDates true if the program has reason to expect a `Date` back, rather than its text.
 */
export function warnOfJsonLoss(
  at: WarningSubject,
  what: keyof typeof ADVICE,
  value: unknown,
  expectsDates = false,
): void {
  warnOnce(at, what, () => {
    const lost = describeFirstLoss(value, expectsDates);
    return lost === null ? null : `${what} contains ${lost}, which JSON does not keep; ${ADVICE[what]}`;
  });
}

/**
 * Describes the first part of the value that JSON cannot represent, or returns null. The value has no cycle,
 * because `JSON.stringify` has already accepted it.
 */
function describeFirstLoss(value: unknown, expectsDates: boolean): string | null {
  if (typeof value === 'number') return Number.isFinite(value) ? null : String(value);
  if (typeof value !== 'object' || value === null) return null;
  // Unlike `instanceof`, the `toString` tag also identifies objects from other realms.
  const tag = Object.prototype.toString.call(value).slice('[object '.length, -1);
  // A `Buffer` has `toJSON`, but is read back as an object that holds an array of numbers.
  const isLostAnyway = tag === 'Uint8Array' || (tag === 'Date' && expectsDates);
  if (!isLostAnyway && typeof (value as { readonly toJSON?: unknown }).toJSON === 'function') return null;
  if (!JSON_SAFE_TYPES.has(tag)) return `an object of type ${tag}`;
  for (const each of Array.isArray(value) ? value : Object.values(value)) {
    const lost = describeFirstLoss(each, expectsDates);
    if (lost !== null) return lost;
  }
  return null;
}
