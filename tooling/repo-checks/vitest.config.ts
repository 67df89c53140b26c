import { testsWith } from '@smalti/config/vitest';

export default testsWith({ built: ['test/docs.rest.test.ts', 'test/repository.rest.test.ts'] });
