import { testsWith } from '@smalti/config/vitest';

export default testsWith([
  'test/engine/doubt.test.ts',
  'test/engine/planted.test.ts',
  'test/engine/planted-checkpoints.test.ts',
  'test/engine/short-tables.test.ts',
]);
