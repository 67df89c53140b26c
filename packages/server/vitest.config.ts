import { testsWith } from '@smalti/config/vitest';

export default testsWith({
  mocking: [
    'test/node/comment-as-key.rest.test.ts',
    'test/node/open-member.rest.test.ts',
    'test/node/node-runtime.rest.test.ts',
  ],
});
