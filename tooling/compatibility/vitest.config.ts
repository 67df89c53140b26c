import { testsWith } from '@smalti/config/vitest';

export default testsWith({
  built: [
    'test/processes/**/*.test.ts',
    'test/exports.rest.test.ts',
    'test/old-examples.thorough.test.ts',
    'test/old-programs.rest.test.ts',
    'test/plugins-of-the-release.rest.test.ts',
  ],
});
