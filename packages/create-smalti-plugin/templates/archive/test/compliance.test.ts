import { DatabaseSync } from 'node:sqlite';
import { describe, it } from 'node:test';
import { archiveSuite, registerCases } from '@smalti/compliance';
import { tableArchive } from '../src/index.ts';

const cases = archiveSuite(async () => {
  const database = new DatabaseSync(':memory:');
  return {
    archive: tableArchive(database),
    interrupt: async () => database.exec('DROP TABLE objects'),
    dispose: async () => database.close(),
  };
});

registerCases({ describe, it }, 'the archive plugin', cases);
