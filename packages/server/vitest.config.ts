import { testsWith } from '@smalti/config/vitest';

export default testsWith({
  mocking: ['test/node/comment-as-key.test.ts', 'test/node/open-member.test.ts', 'test/node/kv-node.test.ts'],
});
