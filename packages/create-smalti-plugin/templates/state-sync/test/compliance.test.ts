import { describe, it } from 'node:test';
import { registerCases, stateSyncSuite } from '@smalti/compliance';
import { type MirrorMessage, mirror } from '../src/index.ts';

// Runs whole nodes on virtual time. Their messages are dropped, delayed, duplicated, corrupted and reordered.
const cases = stateSyncSuite<MirrorMessage>({
  abilities: ['tolerant', 'spares-leader', 'reports'],
  create: () => mirror(),
  heldBytes: 128 * 1024,
});

registerCases({ describe, it }, 'the sync strategy', cases);
