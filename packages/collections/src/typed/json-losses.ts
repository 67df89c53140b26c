import type { Logger } from '@smalti/core';

/** The maximum number of collections, per logger, for which a warning is logged and remembered. */
const MAX_WARNINGS = 1_000;
const PLAIN: ReadonlySet<string> = new Set(['Object', 'Array', 'String', 'Number', 'Boolean']);

const warned = new WeakMap<Logger, Set<string>>();

/**
 * Warns, once for each collection, about a value that JSON cannot represent. Programs written for earlier releases store such values, so
 * the write is not refused.
 */
export function warnOfJsonLoss(logger: Logger, where: string, value: unknown): void {
  const collections = warned.get(logger) ?? new Set();
  if (collections.has(where) || collections.size >= MAX_WARNINGS) return;
  const lost = firstLoss(value);
  if (lost === null) return;
  warned.set(logger, collections.add(where));
  const advice = 'convert it, or open the collection with { codec: cborCodec() }';
  logger.warn(
    `${where}: a value contains ${lost}, which JSON does not keep; ${advice}. This is logged once for each collection`,
  );
}

/**
 * Describes the first part of the value that JSON cannot represent, or returns null. The value has no cycle, because `JSON.stringify`
 * has already accepted it.
 */
function firstLoss(value: unknown): string | null {
  if (typeof value === 'number') return Number.isFinite(value) ? null : String(value);
  if (typeof value !== 'object' || value === null) return null;
  if (typeof (value as { readonly toJSON?: unknown }).toJSON === 'function') return null;
  // Unlike `instanceof`, the `toString` tag also identifies objects from other realms.
  const tag = Object.prototype.toString.call(value).slice('[object '.length, -1);
  if (!PLAIN.has(tag)) return `an object of type ${tag}`;
  for (const each of Array.isArray(value) ? value : Object.values(value)) {
    const lost = firstLoss(each);
    if (lost !== null) return lost;
  }
  return null;
}
