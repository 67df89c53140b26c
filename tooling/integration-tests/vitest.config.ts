import { testsWith } from '@smalti/config/vitest';

export default testsWith({
  measuring: ['test/typed-api/on-clients.rest.test.ts'],
  built: ['test/{processes,deploy}/**/*.test.ts'],
});
