import { testsWith } from '@smalti/config/vitest';

export default testsWith({
  mocking: [
    'test/data-directory/create.test.ts',
    'test/data-directory/removed-marker.rest.test.ts',
    'test/runtime/permissions.test.ts',
  ],
});
