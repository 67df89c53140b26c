import { testsWith } from '@smalti/config/vitest';

export default testsWith([
  'test/failed-sync.test.ts',
  'test/synced-writer.test.ts',
  'test/other-systems.test.ts',
]);
