import { expect, it } from 'vitest';
import { whyUnreachable } from '../../src/network/reachability.ts';

const OWN = ['127.0.0.1', '10.0.0.1'];

it('a loopback address is refused for a node that is certainly on another machine', () => {
  for (const address of ['127.0.0.1:9001', 'localhost:9001', '[::1]:9001']) {
    expect(whyUnreachable(address, ['10.0.0.1:9002', '10.0.0.2:9001'], OWN)).toContain('10.0.0.2:9001');
  }
});

it('a loopback address is accepted if all nodes may be local, and any other address always', () => {
  expect(
    whyUnreachable('localhost:9001', ['', '127.0.0.1:9002', '10.0.0.1:9003', 'n2:9001'], OWN),
  ).toBeNull();
  expect(whyUnreachable('10.0.0.9:9001', ['10.0.0.2:9001'], OWN)).toBeNull();
});
