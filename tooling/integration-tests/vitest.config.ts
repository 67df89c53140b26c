import { testsWith } from '@smalti/config/vitest';

export default testsWith({
  measuring: ['test/typed-api/on-clients.test.ts'],
  built: ['test/{processes,deploy}/**/*.test.ts'],
});
