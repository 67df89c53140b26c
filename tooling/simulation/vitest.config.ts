import { join } from 'node:path';
import { testsWith } from '@smalti/config/vitest';

/** This setup file makes the packages' limits adjustable, so it must load before those packages. */
const limits = join(import.meta.dirname, 'src/limits/load.ts');

export default testsWith({ setup: [limits] });
