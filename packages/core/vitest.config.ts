import { testsWith } from '@smalti/config/vitest';

export default testsWith(['test/errors.test.ts']);
