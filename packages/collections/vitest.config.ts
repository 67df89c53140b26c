import { testsWith } from '@smalti/config/vitest';

export default testsWith([], ['test/typed/leaks.test.ts']);
