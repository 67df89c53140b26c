import { testsWith } from '@smalti/config/vitest';

export default testsWith(['test/engine/short-tables.test.ts']);
