import { testsWith } from '@smalti/config/vitest';

export default testsWith({ built: ['test/docs.test.ts', 'test/repository.test.ts'] });
