/**
 * Checks the complete model in every search, and then the model without each rule or assumption.
 *
 * Usage: pnpm sim:model [names of searches or removals]. With names, counterexamples are printed in full.
 */
import { CHECKS, type Check } from './searches.ts';
import { missingPrograms, type Outcome, search } from './spin.ts';

function formatOutcome(outcome: Outcome): string {
  if (outcome.kind === 'incomplete') return `the search was not exhaustive:\n${outcome.output}`;
  const result = outcome.kind === 'safe' ? 'no counterexample' : outcome.steps.at(-1);
  return `${outcome.states.toLocaleString('en-US').padStart(10)} states  ${result}`;
}

/** Runs one check, prints its result, and returns true if that is the expected one. */
function runCheck({ name, macros, expected }: Check, printsSteps: boolean): boolean {
  const started = performance.now();
  const outcome = search(macros);
  const seconds = `${Math.round((performance.now() - started) / 1000)} s`;
  const passed = outcome.kind === expected;
  console.log(
    `${passed ? 'ok  ' : 'FAIL'} ${name.padEnd(20)}${seconds.padStart(6)}  ${formatOutcome(outcome)}`,
  );
  if (outcome.kind === 'safe' && !passed) console.log('       expected a counterexample');
  if (outcome.kind === 'counterexample' && (printsSteps || !passed)) {
    for (const step of outcome.steps) console.log(`       ${step}`);
  }
  return passed;
}

function main(names: readonly string[]): number {
  const known = CHECKS.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    console.error(`unknown check "${unknown}"; use one of: ${known.join(', ')}`);
    return 2;
  }
  const missing = missingPrograms();
  if (missing.length > 0) {
    console.error(
      `${missing.join(' and ')} not found; on Debian or Ubuntu, type: sudo apt-get install spin gcc libc6-dev`,
    );
    return 2;
  }
  const checks = CHECKS.filter(({ name }) => names.length === 0 || names.includes(name));
  const failed = checks.filter((check) => !runCheck(check, names.length > 0)).length;
  console.log(`${checks.length - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

process.exitCode = main(process.argv.slice(2));
