import { testsWith } from '@smalti/config/vitest';

export default testsWith({ measuring: ['test/bursts.test.ts'], built: ['test/command.test.ts'] });
