import { copyFileSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { LogStoreFactory, LogStoreHarness } from '@smalti/compliance';
import type { LogStore, PeerId, Scheduler } from '@smalti/core';
import { storeOver } from '@smalti/core/storage';
import { nodePlatform } from '@smalti/platform-node';
import { SqliteMedium } from '../src/sqlite-medium.ts';

/**
 * Creates stores that run their database in the test's thread, where it can be filled, broken, or copied to
 * imitate a crash.
 */
export const inlineStore: LogStoreFactory = {
  abilities: ['reopen', 'crash', 'full', 'failure', 'lock', 'foreign'],
  create: async () => new InlineHarness(),
};

/**
 * A crash is imitated by copying the files, whether or not they were synced. So a RAM disk is sufficient, and
 * it makes syncs free.
 */
const TEMP_ROOT = existsSync('/dev/shm') ? '/dev/shm' : tmpdir();

class InlineHarness implements LogStoreHarness {
  readonly #folder = mkdtempSync(join(TEMP_ROOT, 'smalti-sqlite-'));
  readonly #databases: DatabaseSync[] = [];
  #restarts = 0;

  async open(node: PeerId): Promise<LogStore> {
    const connect = (path: string): DatabaseSync => {
      const database = new DatabaseSync(path);
      this.#databases.push(database);
      return database;
    };
    const plugin = { name: 'inline', version: '0.0.0' };
    const { random, scheduler } = nodePlatform();
    const life = this.#restarts;
    const mortal: Pick<Scheduler, 'endOfTurn'> = {
      endOfTurn: (work) => scheduler.endOfTurn(() => life === this.#restarts && work()),
    };
    return await storeOver(new SqliteMedium(this.#file, node, connect), {
      random,
      scheduler: mortal,
      node,
      plugin,
    });
  }

  drive<T>(work: Promise<T>): Promise<T> {
    return work;
  }

  async pass(steps: number): Promise<void> {
    for (let i = 0; i < steps; i++) await nextTurn();
  }

  /** Copies the files to a new location for the next store to open. The old store calls no more callbacks. */
  async crash(): Promise<void> {
    const before = this.#file;
    this.#restarts += 1;
    for (const suffix of ['', '-wal']) {
      if (existsSync(before + suffix)) copyFileSync(before + suffix, this.#file + suffix);
    }
  }

  async fill(): Promise<void> {
    this.#newestDatabase.exec('PRAGMA max_page_count = 1');
  }

  async free(): Promise<void> {
    this.#newestDatabase.exec('PRAGMA max_page_count = 4294967294');
  }

  async breakDown(): Promise<void> {
    this.#newestDatabase.close();
  }

  async dispose(): Promise<void> {
    for (const database of this.#databases) if (database.isOpen) database.close();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  get #file(): string {
    return join(this.#folder, `${this.#restarts}.db`);
  }

  get #newestDatabase(): DatabaseSync {
    return this.#databases.at(-1) as DatabaseSync;
  }
}
