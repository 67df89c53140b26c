import { testsWith } from '@smalti/vitest-config';

export default testsWith(['test/node/open-member.test.ts', 'test/node/kv-node.test.ts']);
