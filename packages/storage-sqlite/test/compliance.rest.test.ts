import { logStoreSuite, registerCases } from '@smalti/compliance';
import { describe, it } from 'vitest';
import { inlineStore } from './inline-store.ts';

registerCases({ describe, it }, 'the log store suite', logStoreSuite(inlineStore, { seeds: 5 }));
