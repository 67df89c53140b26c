import { testsWith } from '@smalti/config/vitest';

export default testsWith([], ['test/facade/leaks.test.ts']);
