import { testsWith } from '@smalti/config/vitest';

export default testsWith({
  built: [
    'test/processes/**/*.test.ts',
    'test/exports.test.ts',
    'test/old-programs.test.ts',
    'test/plugins-of-the-release.test.ts',
  ],
});
