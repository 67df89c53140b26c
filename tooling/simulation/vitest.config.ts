import { join } from 'node:path';
import base from '@smalti/config/vitest';
import { mergeConfig } from 'vitest/config';

/** This setup file makes the packages' limits adjustable, so it must load before those packages. */
const limits = join(import.meta.dirname, 'src/limits/load.ts');

export default mergeConfig(base, { test: { setupFiles: [limits] } });
