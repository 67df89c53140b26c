import { testsWith } from '@smalti/config/vitest';

export default testsWith({ mocking: ['test/errors.test.ts'] });
