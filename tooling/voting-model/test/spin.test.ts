import { describe, expect, it } from 'vitest';
import { parseOutcome } from '../src/spin.ts';

/** Returns the lines of the verifier's report that matter, after `warnings`. */
function report(errors: number, ...warnings: string[]): string {
  const summary = `State-vector 164 byte, depth reached 69, errors: ${errors}`;
  return [...warnings, 'Full statespace search for:', summary, '  1132527 states, stored', ''].join('\n');
}

const STOPPED = 'Warning: Search not completed';

describe('the outcome of a search', () => {
  it('is safe if the search ended without an error', () => {
    expect(parseOutcome(report(0), () => '')).toEqual({ kind: 'safe', states: 1_132_527 });
  });

  it.each([
    ['ran out of memory', report(0, 'pan: reached -DMEMLIM bound', STOPPED)],
    ['reached the depth limit', report(0, 'error: max search depth too small')],
    ['was killed', ''],
    ['failed in the model itself', report(1, 'pan:1: assertion violated - invalid array index', STOPPED)],
  ])('is incomplete if the search %s', (_, output) => {
    expect(parseOutcome(output, () => '0 leads term 2\n')).toEqual({ kind: 'incomplete', output });
  });

  it('is a counterexample that ends with the first violated property', () => {
    const replay = () => '0 leads term 2\nviolated: commitsAgree\nspin: trail ends after 9 steps\n';
    expect(
      parseOutcome(report(1, 'pan:1: assertion violated 0 (at depth 9)', STOPPED), replay),
    ).toMatchObject({
      kind: 'counterexample',
      steps: ['0 leads term 2', 'violated: commitsAgree'],
    });
  });
});
