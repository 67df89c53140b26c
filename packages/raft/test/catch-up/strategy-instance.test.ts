import { Simulation } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { ReentrancyGuard } from '../../src/catch-up/reentrancy-guard.ts';
import { StrategyInstance } from '../../src/catch-up/strategy-instance.ts';

it('a strategy that ends during a callback is not polled afterwards', () => {
  const { ports } = new Simulation().node('a');
  const host = { port: { platform: ports }, guard: new ReentrancyGuard((work) => work()), wake: () => {} };
  let polls = 0;
  const instance = new StrategyInstance('a', 'session', host as never, {
    poll: () => {
      polls += 1;
      return false;
    },
    completed: () => {},
    threw: () => {},
  });
  instance.run();
  instance.post(() => instance.end());
  instance.run();
  expect(polls).toBe(1);
});
