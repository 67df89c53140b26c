import { expect, it } from 'vitest';
import { checkOldReleases } from '../src/old-releases.ts';

it.each([
  ['packages/raft/src/node.ts', '// A node of release 0.8.0 ignores it.', 1],
  ['apps/seats/src/main.ts', 'throw new Error(`needs 0.10.0`);', 1],
  ['packages/raft/src/node.ts', "const version = '0.10.0'; // 10.0.1.0 or 0.0.0.0", 0],
  ['packages/backup/src/legacy/claims.ts', '// Release 0.3.0 writes no records.', 0],
  ['packages/machine/src/tasks/tasks.ts', '// Release 0.6.0 has stored two fields.', 0],
  ['packages/raft/test/node.test.ts', '// Release 0.8.0 has stored this sample.', 0],
])('in %s, `%s` gives %i violations', (path, text, count) => {
  expect(checkOldReleases({ files: [{ path, text }] })).toHaveLength(count);
});
