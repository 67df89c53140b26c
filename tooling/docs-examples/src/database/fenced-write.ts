import type { DatabaseSync } from 'node:sqlite';

/** The database remembers the greatest token that has come, in a table of one row. */
export function addFence(database: DatabaseSync): void {
  database.exec(`CREATE TABLE IF NOT EXISTS fence (id INTEGER PRIMARY KEY CHECK (id = 1), token INTEGER NOT NULL);
    INSERT OR IGNORE INTO fence VALUES (1, 0)`);
}

/** Writes in one transaction, unless somebody has written who got the lock later. */
export function writeFenced(database: DatabaseSync, token: number, write: () => void): void {
  database.exec('BEGIN IMMEDIATE');
  try {
    const { changes } = database.prepare('UPDATE fence SET token = ?1 WHERE token <= ?1').run(token);
    if (changes === 0) throw new Error('somebody else has the lock by now');
    write();
    database.exec('COMMIT');
  } catch (error) {
    database.exec('ROLLBACK');
    throw error;
  }
}
