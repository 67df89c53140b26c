import { describe, it } from 'node:test';
import { registerCases, stateMachineSuite } from '@smalti/compliance';
import { wordCounter } from '../src/index.ts';

const words = ['glass', 'gold', 'stone'];

// Use few words so that commands conflict, and include some commands that are rejected.
const cases = stateMachineSuite({
  abilities: ['rejects'],
  create: wordCounter,
  command: (random) => ({ word: random.pick(words), times: random.below(4) }),
  query: (random) => random.pick(words),
});

registerCases({ describe, it }, 'the state machine', cases);
