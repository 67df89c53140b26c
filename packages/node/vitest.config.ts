import { testsWith } from '@smalti/vitest-config';

export default testsWith(['test/node/data-directory.test.ts']);
