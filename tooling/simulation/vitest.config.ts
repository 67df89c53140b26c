import { join } from 'node:path';
import base from '@smalti/config/vitest';
import { mergeConfig } from 'vitest/config';

/** Packages have limits that a run can set: this comes before them. */
const limits = join(import.meta.dirname, 'src/limits/load.ts');

export default mergeConfig(base, { test: { setupFiles: [limits] } });
