import { testsWith } from '@smalti/config/vitest';

export default testsWith(['test/node/data-directory.test.ts']);
