import { testsWith } from '@smalti/config/vitest';

export default testsWith({ mocking: ['test/engine/sync-session/short-tables.rest.test.ts'] });
