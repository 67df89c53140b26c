import { readFileSync } from 'node:fs';
import { logStoreSuite, registerCases, simulatedLogStore } from '@smalti/compliance';
import { childProcessLogStore } from '@smalti/compliance/child-process';
import { quickCases, THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { openTinyStore } from '../src/tiny-store.ts';

const open = simulatedLogStore({ open: (ports, node) => openTinyStore(ports.disk, { ...ports, node }) });
registerCases({ describe, it }, 'the tiny store', quickCases(logStoreSuite(open, { seeds: 10 })));

const killed = childProcessLogStore({ program: new URL('./tiny-process.ts', import.meta.url) });
const crashes = logStoreSuite(killed, { seeds: 1 }).filter(({ id }) => id.includes('crash-completed'));
if (THOROUGH) registerCases({ describe, it }, 'the tiny store on a real disk, killed', crashes);

it('has 100 lines apart from its imports', () => {
  const text = readFileSync(new URL('../src/tiny-store.ts', import.meta.url), 'utf8');
  const [, own = ''] = text.split("} from '@smalti/core/storage';");
  expect(own.split('\n').filter((line) => line !== '').length).toBeLessThanOrEqual(100);
});
