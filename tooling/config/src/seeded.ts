import * as fc from 'fast-check';
import { FIRST_SEED } from './thorough.ts';

// Property tests use the same values in every default run, unless a test sets its own seed.
fc.configureGlobal({ seed: FIRST_SEED });
