import { testsWith } from '@smalti/config/vitest';

export default testsWith({
  measuring: ['test/bursts.rest.test.ts'],
  built: ['test/command.rest.test.ts', 'test/fast-start.rest.test.ts'],
});
