import { DatabaseSync } from 'node:sqlite';
import { expect, it } from 'vitest';
import { addFence, writeFenced } from '../src/database/fenced-write.ts';

it('a database refuses writes of an old holder, and keeps nothing of a failed write', () => {
  const database = new DatabaseSync(':memory:');
  database.exec('CREATE TABLE reports (text TEXT)');
  addFence(database);
  const write = (token: number, text: string): void => {
    writeFenced(database, token, () => {
      database.prepare('INSERT INTO reports VALUES (?)').run(text);
      if (text === 'bad') throw new Error('a bad report');
    });
  };
  // Realistic tokens: microseconds since 1970, or the previous token plus one.
  const [old, now] = [1_924_992_000_000_000, 1_924_992_000_000_001];
  write(old, 'one');
  write(old, 'two');
  expect(() => write(now, 'bad')).toThrow('a bad report');
  write(old, 'three');
  addFence(database);
  write(now, 'four');
  expect(() => write(old, 'late')).toThrow('a newer holder has the lock');
  const texts = database.prepare('SELECT text FROM reports').all();
  expect(texts.map(({ text }) => text)).toEqual(['one', 'two', 'three', 'four']);
  database.close();
});
