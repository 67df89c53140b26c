import { describe, expect, it } from 'vitest';
import { bringsConfiguration, LogIndex } from '../src/building-blocks/storage/log-index.ts';
import { type Entry, EntryKind } from '../src/formats/entry.ts';
import type { Index } from '../src/vocabulary/cursor.ts';

/** Indexes five entries of term 1, with configurations at 1, 3 and 5. */
function indexed(): LogIndex<Entry> {
  const { genesis, command, configuration } = EntryKind;
  const kinds = [genesis, command, configuration, command, configuration];
  const log = new LogIndex((entry) => (bringsConfiguration(entry) ? entry : null));
  log.append(kinds.map((kind, at) => ({ index: at + 1, term: 1, kind }) as Entry));
  return log;
}

describe('a log index', () => {
  it.each([
    [6, [1, 3, 5]],
    [5, [1, 3]],
    [4, [1, 3]],
    [3, [1]],
  ])('keeps only the earlier configurations when it is truncated from entry %i', (from, kept) => {
    const log = indexed();
    log.truncate(from as Index);
    expect(log.last.index).toBe(from - 1);
    expect(log.configurations.map(({ index }) => index)).toEqual(kept);
  });
});
