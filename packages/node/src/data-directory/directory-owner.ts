import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The files in which the built-in log store and the node of a store plugin record the owner of a data directory. */
const OWNER_RECORDS = [
  ['identity', /^smalti wal \d+\nnode ([\w.-]+)$/m],
  ['store.json', /"node":\s*"([\w.-]+)"/],
] as const;

/**
 * Returns the id of the node whose log is in a data directory; undefined if there is none, or it cannot be read. This only provides the
 * default id: the log store verifies the record when it opens the directory, and reports any damage.
 */
export function directoryOwner(data: string): string | undefined {
  for (const [name, pattern] of OWNER_RECORDS) {
    try {
      const [, id] = pattern.exec(readFileSync(join(data, name), 'utf8')) ?? [];
      if (id !== undefined) return id;
    } catch {}
  }
  return undefined;
}
