import { testsWith } from '@smalti/vitest-config';

export default testsWith([
  'test/node/comment-as-key.test.ts',
  'test/node/open-member.test.ts',
  'test/node/kv-node.test.ts',
]);
