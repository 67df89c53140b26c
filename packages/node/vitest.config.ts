import { testsWith } from '@smalti/config/vitest';

export default testsWith(['test/data-directory/create.test.ts']);
