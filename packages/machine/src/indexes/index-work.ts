// This file implements the work that a leader does on its indexes in the background. Each step is one
// built-in call, whose writes are logged like those of a handler. So a later leader continues where an
// earlier one has stopped.
import { COPIES_IN_MEMORY } from '../calls/write-set.ts';
import { PREFIX_END } from '../maps/machine-map.ts';
import { memoryOf } from '../store/store.ts';
import type { AnyStore } from '../store/writes.ts';
import { encodeStored } from '../values/value-codec.ts';
import {
  type Catalog,
  countKeys,
  encodeProgress,
  entryPrefixOf,
  type Index,
  NO_PROGRESS,
  type Progress,
  progressKeyOf,
  readProgress,
} from './catalog.ts';
import { encodeParts, hasAllValues } from './entry-keys.ts';
import { type Entry, partsOf, toEntry } from './entry-reads.ts';
import type { IndexingWriteSet } from './indexing-write-set.ts';

const MAX_BACKFILL_ROWS = 500;
const MAX_BACKFILL_BYTES = 256 * 1024;
/** A step that writes no entries visits at most this many. */
const MAX_VISITED_ENTRIES = 2_000;
const MAX_STEP_MS = 10;
/** An upper bound on the bytes of a step besides its entries and the key in its progress. */
const STEP_FRAMING_BYTES = 160;
/** An upper bound on the value of an entry and the two lengths that precede its key and its value. */
const ENTRY_FRAMING_BYTES = 10;

/** The space that a backfill may use, in bytes. */
export interface WorkLimits {
  readonly freeBytes: number;
  readonly maxCommandBytes: number;
}

type Step =
  | { readonly kind: 'delete'; readonly id: number }
  | { readonly kind: 'backfill' | 'scan' | 'rescan'; readonly index: Index };

/**
 * Returns the next step, or null if there is none. `later` means that a change of the rows or of the memory
 * can make one possible.
 */
export function findStep(store: AnyStore, catalog: Catalog, limits: WorkLimits): Step | 'later' | null {
  // Old entries go first, because a rebuild may need their memory.
  const [id] = catalog.garbage;
  if (id !== undefined) return { kind: 'delete', id };
  let isWaiting = false;
  for (const index of catalog.indexes) {
    if (index.phase !== 'building') continue;
    const { from, obstacle } = readProgress(store, index.id);
    if (obstacle === null || obstacle !== findObstacle(store, catalog, index, from, limits))
      return { kind: 'backfill', index };
    isWaiting = true;
  }
  for (const index of catalog.indexes) {
    if (index.phase === 'checking') return { kind: 'scan', index };
    if (index.phase === 'building' || !index.isUnique) continue;
    const { duplicates, duplicateParts } = readProgress(store, index.id);
    if (duplicates === 0) continue;
    if (countKeys(store, index.prefix + duplicateParts) < 2) return { kind: 'rescan', index };
    isWaiting = true;
  }
  return isWaiting ? 'later' : null;
}

/**
 * Runs the next step, and returns false if there was none.
 * @param now reads a monotonic clock, in milliseconds.
 */
export function runStep(scope: IndexingWriteSet, limits: WorkLimits, now: () => number): boolean {
  const catalog = scope.openCatalog();
  // The stamp is a step of its own, so that no other step can delay it.
  if (scope.writes.keys.length > 0) return true;
  const step = findStep(scope.store, catalog, limits);
  if (step === null || step === 'later') return false;
  const deadline = now() + MAX_STEP_MS;
  const isLate = (): boolean => now() >= deadline;
  if (step.kind === 'delete') deleteEntries(scope, step.id, isLate);
  else if (step.kind === 'backfill') backfill(scope, step.index, limits, isLate);
  else if (step.kind === 'scan') scanForDuplicates(scope, step.index, isLate);
  else restartScan(scope, step.index);
  return true;
}

/** Returns the first row of an index's map from this key on. */
export function firstRow(store: AnyStore, { mapPrefix }: Index, from: string): [string, string] | undefined {
  const [row] = rowsOf(store, mapPrefix, from);
  return row;
}

function backfill(scope: IndexingWriteSet, index: Index, limits: WorkLimits, isLate: () => boolean): void {
  let { from } = readProgress(scope.store, index.id);
  let space = limits;
  let rows = 0;
  for (const [rowKey, value] of rowsOf(scope.store, index.mapPrefix, from)) {
    const entry = planEntry(scope.openCatalog(), index, [rowKey, value], space);
    const bytes = limits.maxCommandBytes - entry.spaceAfter.maxCommandBytes;
    const isFull = rows === MAX_BACKFILL_ROWS || bytes > MAX_BACKFILL_BYTES || isLate();
    if (entry.obstacle !== null || (rows > 0 && isFull)) {
      const obstacle = rows === 0 ? entry.obstacle : null;
      scope.write(progressKeyOf(index.id), encodeProgress({ ...NO_PROGRESS, from, obstacle }));
      return;
    }
    scope.write(entry.key, entry.value);
    [from, space] = [`${rowKey}\0`, entry.spaceAfter];
    rows += 1;
  }
  // The catalog may not fit beside the last entries.
  if (rows > 0) scope.write(progressKeyOf(index.id), encodeProgress({ ...NO_PROGRESS, from }));
  else enterPhase(scope, index, index.isUnique ? 'checking' : 'ready');
}

function planEntry(catalog: Catalog, index: Index, [rowKey, row]: [string, string], space: WorkLimits) {
  const { prefix, parsedFields, mapPrefix } = index;
  const parts = encodeParts(row, parsedFields);
  const [key, value] = [prefix + parts + rowKey, encodeStored(parts.length)];
  const spaceAfter: WorkLimits = {
    freeBytes: space.freeBytes - COPIES_IN_MEMORY * memoryOf(key, value),
    maxCommandBytes: space.maxCommandBytes - key.length - ENTRY_FRAMING_BYTES,
  };
  let obstacle: Progress['obstacle'] = spaceAfter.freeBytes < 0 ? 'memory' : null;
  const maxBytes = space.maxCommandBytes - STEP_FRAMING_BYTES;
  const stepBytes = key.length + ENTRY_FRAMING_BYTES + rowKey.length;
  if (Math.max(stepBytes, catalog.deletionBytes(mapPrefix + rowKey, row, maxBytes)) > maxBytes)
    obstacle = 'size';
  return { key, value, spaceAfter, obstacle };
}

function findObstacle(
  store: AnyStore,
  catalog: Catalog,
  index: Index,
  from: string,
  limits: WorkLimits,
): Progress['obstacle'] {
  const row = firstRow(store, index, from);
  return row === undefined ? null : planEntry(catalog, index, row, limits).obstacle;
}

/** Finds the rows that had the same values before the index became unique. They are neighbours in it. */
function scanForDuplicates(scope: IndexingWriteSet, index: Index, isLate: () => boolean): void {
  const { store } = scope;
  let { from, duplicates, duplicateParts } = readProgress(store, index.id);
  const save = () =>
    scope.write(
      progressKeyOf(index.id),
      encodeProgress({ from, obstacle: null, duplicates, duplicateParts }),
    );
  let previous = lastEntryBefore(store, index, from);
  /** Many rows can lack a value, and reading one of them is enough. */
  let exemptParts: string | null = null;
  let count = 0;
  for (const [position, value] of rowsOf(store, index.prefix, from)) {
    if (count === MAX_VISITED_ENTRIES || (count > 0 && isLate())) return void save();
    const entry = toEntry(position, value);
    const parts = partsOf(entry);
    if (previous !== undefined && parts === partsOf(previous) && parts !== exemptParts) {
      if (hasAllValues(store.get(index.mapPrefix + entry.rowKey) ?? '', index.parsedFields)) {
        if (duplicates++ === 0) duplicateParts = parts;
      } else exemptParts = parts;
    }
    [previous, from] = [entry, `${position}\0`];
    count += 1;
  }
  enterPhase(scope, index, 'ready');
  from = '';
  if (duplicates > 0) save();
}

function lastEntryBefore(store: AnyStore, { prefix }: Index, position: string): Entry | undefined {
  for (const [key, value] of store.entries(prefix + position, true)) {
    if (key === prefix + position) continue;
    return key.startsWith(prefix) ? toEntry(key.slice(prefix.length), value) : undefined;
  }
  return undefined;
}

/** The first duplicate has been repaired, and no new one can have appeared before it. */
function restartScan(scope: IndexingWriteSet, index: Index): void {
  const { duplicateParts } = readProgress(scope.store, index.id);
  enterPhase(scope, index, 'checking');
  scope.write(progressKeyOf(index.id), encodeProgress({ ...NO_PROGRESS, from: duplicateParts }));
}

function deleteEntries(scope: IndexingWriteSet, id: number, isLate: () => boolean): void {
  const prefix = entryPrefixOf(id);
  let count = 0;
  for (const [position] of rowsOf(scope.store, prefix, '')) {
    // Each range starts at the prefix, so that a paged state merges it with the ranges before.
    if (count === MAX_VISITED_ENTRIES || (count > 0 && isLate())) {
      scope.clear(prefix, prefix + position);
      return;
    }
    count += 1;
  }
  scope.clear(prefix, prefix + PREFIX_END);
  scope.write(progressKeyOf(id), undefined);
  scope.setCatalog(scope.openCatalog().withoutGarbage(id));
}

function enterPhase(scope: IndexingWriteSet, index: Index, phase: Index['phase']): void {
  scope.write(progressKeyOf(index.id), undefined);
  scope.setCatalog(scope.openCatalog().withChanged(index, { phase }));
}

/** Iterates over the keys with a prefix, from this key on, and yields them without the prefix. */
export function* rowsOf(
  store: AnyStore,
  prefix: string,
  from: string,
): Generator<[string, string], undefined> {
  for (const [key, value] of store.entries(prefix + from, false)) {
    if (!key.startsWith(prefix)) return;
    yield [key.slice(prefix.length), value];
  }
}
