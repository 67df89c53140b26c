import { testsWith } from '@smalti/config/vitest';

export default testsWith(['test/engine/sync-session/short-tables.test.ts']);
