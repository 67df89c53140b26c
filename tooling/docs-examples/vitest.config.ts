import { testsWith } from '@smalti/config/vitest';

export default testsWith({ built: ['test/shop-nodes.thorough.test.ts', 'test/processes/*.test.ts'] });
