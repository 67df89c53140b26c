// This file lets operators see the indexes of one replica, and read rows through them.

import { RejectCommand, SmaltiError } from '@smalti/core';
import { type IndexHooks, type IndexStatus, resolveShortCursor, toShortCursor } from '@smalti/core-internal';
import { toError } from '../calls/failures.ts';
import { encodePlainCursor } from '../legacy/plain-cursors.ts';
import { type HandlerScope, PREFIX_END } from '../maps/machine-map.ts';
import type { AnyStore } from '../store/writes.ts';
import { decodeText } from '../values/binary-string.ts';
import { countKeys, type Index, type Layout, readProgress } from './catalog.ts';
import { PLAIN_CURSORS, positionOfPlainCursor } from './cursors.ts';
import { type IndexAccess, readEntries } from './entry-reads.ts';
import { IndexReader } from './index-reader.ts';
import { firstRow, rowsOf } from './index-work.ts';
import type { ReplicaIndexes } from './replica-indexes.ts';

const MAX_SHOWN_KEY_LENGTH = 200;

/** Returns the access of a query, which may catch a rejection. */
export function readOnlyAccess(replica: ReplicaIndexes, scope: HandlerScope): IndexAccess {
  return {
    scope,
    computed: new Map(),
    findUsable: (layout) => replica.findUsable(scope, layout),
    rejectWith(rejection) {
      throw rejection;
    },
  };
}

/** Lists the indexes of the catalog, and then those that only this node's code declares. */
export function listIndexes(replica: ReplicaIndexes, store: AnyStore): IndexStatus[] {
  if (!replica.isInUse(store)) return [];
  const catalog = replica.readCatalog(store);
  const isTrusted = replica.isTrusted(store);
  return layoutsOf(replica, store).map((layout) => {
    const declared = replica.declared.filter(({ identity }) => identity === layout.identity);
    const index = catalog.find(layout);
    const common = {
      map: layout.map,
      fields: layout.fields,
      names: declared.map(({ name }) => name),
      isUnique: index?.isUnique ?? false,
      isDeclaredUnique: declared.some(({ isUnique }) => isUnique),
      rows: countKeys(store, layout.mapPrefix),
    };
    if (index !== undefined && isTrusted) return { ...common, ...describeProgress(store, index) };
    const state = index === undefined ? 'pending' : 'stale';
    return { ...common, state, rowsDone: 0, obstacle: null, duplicates: 0, duplicateKeys: [] };
  });
}

function describeProgress(store: AnyStore, index: Index) {
  const { prefix, phase } = index;
  const { from, obstacle, duplicates, duplicateParts } = readProgress(store, index.id);
  const [first, second] = duplicates === 0 ? [] : rowsOf(store, prefix + duplicateParts, '');
  const shorten = (key: string): string => decodeText(key).slice(0, MAX_SHOWN_KEY_LENGTH);
  const row = obstacle === null ? undefined : firstRow(store, index, from);
  return {
    state: phase,
    rowsDone: phase === 'checking' ? store.count(prefix, prefix + from) : countKeys(store, prefix),
    obstacle: obstacle === null || row === undefined ? null : { kind: obstacle, key: shorten(row[0]) },
    duplicates,
    duplicateKeys: first && second ? [shorten(first[0]), shorten(second[0])] : [],
  };
}

/**
 * Implements `IndexHooks.indexRows`. An operator may see every row, so its cursors are plain. They travel in
 * URLs, so long positions are shortened.
 */
export function readIndexRows(
  replica: ReplicaIndexes,
  scope: HandlerScope,
  { map, index: name, values = [], ...page }: Parameters<IndexHooks['indexRows']>[0],
  maxBytes: number,
): ReturnType<IndexHooks['indexRows']> {
  const ofMap = layoutsOf(replica, scope.store).filter((each) => each.map === map);
  const declared = replica.declared.filter((each) => each.map === map);
  const layout =
    declared.find((each) => each.name === name) ?? ofMap.find(({ fields }) => fields.join() === name);
  if (layout === undefined) {
    const names = ofMap.map(
      ({ identity, fields }) => declared.find((each) => each.identity === identity)?.name ?? fields.join(),
    );
    const choice = names.length === 0 ? 'the map has no index' : `its indexes are ${names.join('; ')}`;
    throw new SmaltiError('BAD_OPTION', `the index ${name} of the map ${map} was not found: ${choice}`);
  }
  const [access, index] = [readOnlyAccess(replica, scope), { ...layout, name, isUnique: false }];
  const convert = (cursor: string | null | undefined, change: (position: string) => string): string | null =>
    cursor == null ? null : encodePlainCursor(index.identity, change(positionOfPlainCursor(index, cursor)));
  const positionsWith = (prefix: string): string[] =>
    readEntries(
      access,
      index,
      { low: prefix, high: prefix + PREFIX_END },
      false,
      Number.POSITIVE_INFINITY,
    ).map(({ position }) => position);
  try {
    const after = convert(page.after, (short) => resolveShortCursor(short, positionsWith, page.reverse));
    const range = new IndexReader(access, PLAIN_CURSORS, index).where(...values);
    const { rows, next } = range.page({ ...page, after }, maxBytes);
    return { rows, next: convert(next, toShortCursor) };
  } catch (error) {
    if (error instanceof TypeError) throw new SmaltiError('BAD_OPTION', error.message);
    throw error instanceof RejectCommand ? toError('query', error) : error;
  }
}

function layoutsOf(replica: ReplicaIndexes, store: AnyStore): Layout[] {
  const all = [...replica.readCatalog(store).indexes, ...replica.declared];
  return [...new Map<string, Layout>(all.map((each) => [each.identity, each])).values()];
}
