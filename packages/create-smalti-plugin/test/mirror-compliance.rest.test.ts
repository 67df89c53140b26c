import { registerCases, stateSyncSuite } from '@smalti/compliance';
import { oneIn } from '@smalti/config/thorough';
import { describe, it } from 'vitest';
import { type MirrorMessage, mirror } from '../templates/state-sync/src/index.ts';

const cases = stateSyncSuite<MirrorMessage>({
  abilities: ['tolerant', 'spares-leader', 'reports'],
  create: () => mirror(),
  heldBytes: 128 * 1024,
});

registerCases({ describe, it }, 'mirror', oneIn(12, cases));
