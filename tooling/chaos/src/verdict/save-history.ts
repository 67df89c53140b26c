import { closeSync, openSync, writeSync } from 'node:fs';
import type { KvOperation } from '../load/client-record.ts';

const OPERATIONS_PER_WRITE = 10_000;

/**
 * Streams a history to a file as a JSON array with one operation per line, without building the whole text in
 * memory.
 */
export function saveHistory(file: string, history: readonly KvOperation[]): void {
  const handle = openSync(file, 'w', 0o600);
  try {
    writeSync(handle, '[\n');
    for (let at = 0; at < history.length; at += OPERATIONS_PER_WRITE) {
      const lines = history.slice(at, at + OPERATIONS_PER_WRITE).map((each) => JSON.stringify(each));
      writeSync(handle, `${at === 0 ? '' : ',\n'}${lines.join(',\n')}`);
    }
    writeSync(handle, '\n]\n');
  } finally {
    closeSync(handle);
  }
}
