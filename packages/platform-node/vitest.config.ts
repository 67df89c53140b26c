import { testsWith } from '@smalti/config/vitest';

export default testsWith({
  mocking: [
    'test/descriptor-pool.test.ts',
    'test/disk-thread.rest.test.ts',
    'test/failed-sync.test.ts',
    'test/synced-writer.test.ts',
    'test/other-systems.test.ts',
    'test/timeouts.test.ts',
    'test/turn-budget.test.ts',
  ],
});
