import { testsWith } from '@smalti/config/vitest';

export default testsWith([], ['test/typed-api/on-clients.test.ts']);
