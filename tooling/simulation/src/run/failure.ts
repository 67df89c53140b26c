import type { Outcome } from './run-plan.ts';

/** How many lines of a timeline are printed before the violation. */
const TIMELINE_LINES = 60;

/** Formats the timeline for display. */
export function formatTimeline({ timeline }: Outcome, max = TIMELINE_LINES): readonly string[] {
  const lines = timeline.slice(-max).map(({ at, what }) => `${at.toFixed(1).padStart(10)} ms  ${what}`);
  return timeline.length > max ? [`           ... ${timeline.length - max} lines before`, ...lines] : lines;
}

/** Formats a failure with instructions for reproducing it. */
export function failureLines(outcome: Outcome, commit: string): readonly string[] {
  const { plan, violation } = outcome;
  if (violation === null) return [];
  return [
    '',
    `seed ${plan.settings.seed} of commit ${commit} violates: ${violation.invariant}`,
    `at ${violation.at.toFixed(1)} ms: ${violation.what}`,
    `again: npx pnpm@12 sim --seed ${plan.settings.seed} --trace`,
    '',
    ...formatTimeline(outcome),
  ];
}
