/*
 * A schema must transform a value once. It is opaque, so the only way to learn whether a second run would
 * harm the value is to make that run, and to compare the results field by field.
 */
import { dequal } from 'dequal';

/** A value as the codec returns it, and the stored text from which it comes. */
export interface StoredForm {
  readonly stored: string;
  readonly value: unknown;
}

/** The outputs of a schema for one value. */
export interface Transformation {
  /** The caller's value. `stored` is null if the codec refuses it. */
  readonly input: { readonly stored: string | null; readonly value: unknown };
  readonly output: StoredForm;
  /** The schema's output for its own first output; null if the schema rejects that. */
  readonly again: StoredForm | null;
}

/** The stored value from which a write starts. */
export interface Basis {
  readonly value: unknown;
  /** False if the write may also bring a fresh input. Only fields that equal the stored ones then count. */
  readonly isDerived: boolean;
}

interface Difference {
  readonly path: readonly string[];
  readonly before: unknown;
  readonly after: unknown;
}

/** Two runs of a schema that reads the clock differ by less than this. */
const MAX_CLOCK_STEP_MS = 60_000;
/** Times from 2001 to 2065, in seconds. */
const [MIN_TIMESTAMP, MAX_TIMESTAMP] = [1e9, 3e9];

/** Returns true if a second run leaves the output as it is, apart from times that it reads from the clock. */
export function isStable({ output, again }: Transformation): boolean {
  if (again === null || again.stored === output.stored) return again !== null;
  return differences(output.value, again.value).every(({ before, after }) => isClockStep(before, after));
}

/** Returns true if the schema has put a time into the value, which a later run might replace. */
export function hasAddedTime({ input, output }: Transformation): boolean {
  return (
    input !== output && differences(input.value, output.value).some(({ after }) => timeOf(after) !== null)
  );
}

/** Returns a copy of the value in which all times are earlier. */
export function withEarlierTimes(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withEarlierTimes);
  if (hasFields(value))
    return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, withEarlierTimes(each)]));
  const time = timeOf(value);
  if (time === null) return value;
  if (typeof value === 'number') return value - 1_000;
  const earlier = new Date(time - 1_000);
  return value instanceof Date ? earlier : earlier.toJSON();
}

/** Returns the path of a field that the schema has transformed for the second time, or null. */
export function findSecondTransformation(
  { input, output, again }: Transformation,
  basis: Basis,
): readonly string[] | null {
  const found = differences(input.value, output.value).find(({ path, before, after }) => {
    if (before === undefined || after === undefined) return false;
    const isCarriedOver = dequal(before, fieldAt(basis.value, path));
    if (again === null) return isCarriedOver && timeOf(after) === null;
    const next = fieldAt(again.value, path);
    return (basis.isDerived || isCarriedOver) && !dequal(after, next) && !isClockStep(after, next);
  });
  return found?.path ?? null;
}

/** Returns true if the schema has changed a field that the value had. */
export function changesField({ input, output }: Transformation): boolean {
  return differences(input.value, output.value).some(
    ({ before, after }) => before !== undefined && after !== undefined,
  );
}

/** Lists the innermost fields in which two values differ. Arrays of two lengths count as one field. */
function differences(before: unknown, after: unknown, path: readonly string[] = []): Difference[] {
  if (dequal(before, after)) return [];
  const isResized = Array.isArray(before) && before.length !== (after as unknown[] | undefined)?.length;
  if (!hasFields(after) || !(before === undefined || hasFields(before)) || isResized)
    return [{ path, before, after }];
  const keys = new Set([...Object.keys(before ?? {}), ...Object.keys(after)]);
  if (keys.size === 0) return [{ path, before, after }];
  return [...keys].flatMap((key) => differences(before?.[key], after[key], [...path, key]));
}

function hasFields(value: unknown): value is Readonly<Record<string, unknown>> {
  return Array.isArray(value) || Object.prototype.toString.call(value) === '[object Object]';
}

function fieldAt(value: unknown, path: readonly string[]): unknown {
  return path.reduce((parent, key) => (hasFields(parent) ? parent[key] : undefined), value);
}

function isClockStep(before: unknown, after: unknown): boolean {
  const [first, second] = [timeOf(before), timeOf(after)];
  return first !== null && second !== null && Math.abs(second - first) < MAX_CLOCK_STEP_MS;
}

/** Returns the milliseconds of a `Date`, of a date with a time as text, or of a timestamp; otherwise null. */
function timeOf(value: unknown): number | null {
  if (value instanceof Date) return value.getTime();
  if (typeof value === 'string') return /^\d{4}-\d\d-\d\dT/.test(value) ? Date.parse(value) : null;
  if (typeof value !== 'number') return null;
  return (
    [value * 1_000, value].find((ms) => ms >= MIN_TIMESTAMP * 1_000 && ms < MAX_TIMESTAMP * 1_000) ?? null
  );
}
