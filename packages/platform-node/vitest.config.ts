import { testsWith } from '@smalti/vitest-config';

export default testsWith([
  'test/failed-sync.test.ts',
  'test/synced-writer.test.ts',
  'test/other-systems.test.ts',
]);
