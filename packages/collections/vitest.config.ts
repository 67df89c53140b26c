import { testsWith } from '@smalti/config/vitest';

export default testsWith({ measuring: ['test/facade/leaks.rest.test.ts'] });
