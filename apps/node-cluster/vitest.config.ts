import { testsWith } from '@smalti/config/vitest';

export default testsWith({ built: ['test/signals.rest.test.ts'] });
