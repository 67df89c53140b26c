import type { KeptResult } from './figures.ts';
import { doubtsOf } from './result.ts';
import { markdownTable } from './table.ts';

const BEGIN = '<!-- What follows is written by pnpm bench --write. -->';
const END = '<!-- What was written by pnpm bench --write ends here. -->';

function figures(results: readonly KeptResult[]): string {
  const parts = ['![How fast each system is, beside the fastest](benchmarks.svg)'];
  let last = '';
  for (const result of results) {
    const { machine, rounds, title } = result;
    const doubts = doubtsOf(result);
    const medians = rounds === 1 ? 'One round' : `Medians of ${rounds} rounds`;
    const run = `${machine}. ${medians}.`;
    // Once for all rows of a run.
    const about = [
      ...(run === last ? [] : [run]),
      ...(doubts.length === 0 ? [] : [`Careful: ${doubts.join('; ')}.`]),
    ];
    parts.push(`### ${title}`, ...(about.length === 0 ? [] : [about.join(' ')]), markdownTable(result));
    last = run;
  }
  return parts.join('\n\n');
}

/** The page with these figures in the place of those that it has. @throws Error if it has no such place. */
export function withFigures(page: string, results: readonly KeptResult[]): string {
  const [begin, end] = [page.indexOf(BEGIN), page.indexOf(END)];
  if (begin < 0 || end < begin)
    throw new Error(`the page has no place for figures, between ${BEGIN} and ${END}`);
  return `${page.slice(0, begin + BEGIN.length)}\n\n${figures(results)}\n\n${page.slice(end)}`;
}
