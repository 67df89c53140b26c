// These functions let the command line handle the indexes of a service that is not running, as in a dump or a
// backup. They take the keys and values of the store, which are binary strings.
import { isOptionsObject } from '@smalti/core-internal';
import { MEMBER_NAME_PATTERN } from '../declaration/handler-table.ts';
import { isField } from '../declaration/map-declarations.ts';
import { INDEX_ROWS_PREFIX, STAMP_KEY, stampOf } from '../formats/index-stamp.ts';
import { encodeWrites } from '../formats/service-codecs.ts';
import { decodeStored, valueCodec } from '../values/value-codec.ts';
import { CATALOG_KEY, layoutOf, PHASES, type StoredCatalog, type StoredIndex } from './catalog.ts';
import { INDEX_CALL } from './index-calls.ts';

const ENTRY_KEY_PATTERN = /^@i\d+\0/;
/** The entries of all indexes lie in this range, and no other rows do. Its end is excluded. */
export const ENTRY_KEY_RANGE = ['@i0', '@i:'] as const;

/**
 * Returns true for an entry, a progress and the stamp. A dump needs none of them, because the first leader
 * rebuilds the indexes of a state without a stamp.
 */
export function isRebuiltKey(key: string): boolean {
  return key.startsWith(INDEX_ROWS_PREFIX) ? key !== CATALOG_KEY : ENTRY_KEY_PATTERN.test(key);
}

/** Returns the logged writes that stamp a state. They must be logged in that cluster and term. */
export function stampCommand(cluster: string, term: number): Uint8Array {
  const keys = [[STAMP_KEY, stampOf(cluster, term)]] as const;
  return encodeWrites(INDEX_CALL, 0, valueCodec.encode('done'), { ranges: [], keys });
}

/** @throws TypeError if the row is the catalog, and is malformed. */
export function checkCatalogRow(key: string, stored: string): void {
  if (key !== CATALOG_KEY || isCatalog(decodeStored(stored))) return;
  throw new TypeError(
    'the catalog of the map @index must have { lastId, indexes, garbage }, with distinct ids up to lastId and distinct indexes. Delete the row to let the leader build the declared indexes',
  );
}

function isCatalog(value: unknown): boolean {
  if (!isOptionsObject(value)) return false;
  const { lastId, indexes, garbage } = value as Partial<StoredCatalog>;
  if (!Number.isSafeInteger(lastId) || !Array.isArray(garbage)) return false;
  if (!Array.isArray(indexes) || !indexes.every(isIndex)) return false;
  const ids = [...garbage, ...indexes.map(({ id }) => id)];
  const isId = (id: number): boolean => Number.isInteger(id) && id >= 0 && id <= (lastId as number);
  const areDistinct = (items: readonly unknown[]): boolean => new Set(items).size === items.length;
  const identities = indexes.map((each) => layoutOf(each).identity);
  return isId(lastId as number) && ids.every(isId) && areDistinct(ids) && areDistinct(identities);
}

function isIndex(value: unknown): value is StoredIndex {
  if (!isOptionsObject(value)) return false;
  const { map, fields, isUnique, phase } = value;
  const isMap = typeof map === 'string' && MEMBER_NAME_PATTERN.test(map);
  const areFields = Array.isArray(fields) && fields.length > 0 && fields.every(isField);
  return isMap && areFields && typeof isUnique === 'boolean' && PHASES.some((each) => each === phase);
}
