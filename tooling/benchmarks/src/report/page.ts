import type { KeptResult } from './figures.ts';
import { doubtsOf } from './result.ts';
import { markdownTable } from './table.ts';

const BEGIN = '<!-- What follows is written by pnpm bench --write. -->';
const END = '<!-- What was written by pnpm bench --write ends here. -->';

function figures(results: readonly KeptResult[]): string {
  const parts = ['![Speed of each system, relative to the fastest](benchmarks.svg)'];
  let last = '';
  for (const result of results) {
    const { machine, rounds, title } = result;
    const doubts = doubtsOf(result);
    const medians = rounds === 1 ? 'One round' : `Medians of ${rounds} rounds`;
    const run = `${machine}. ${medians}.`;
    // Print the description of a run only once, instead of above every benchmark from that run.
    const about = [
      ...(run === last ? [] : [run]),
      ...(doubts.length === 0 ? [] : [`Careful: ${doubts.join('; ')}.`]),
    ];
    parts.push(`### ${title}`, ...(about.length === 0 ? [] : [about.join(' ')]), markdownTable(result));
    last = run;
  }
  return parts.join('\n\n');
}

/** Returns the page with its figures replaced by `results`. @throws Error if the page has no markers for the figures. */
export function withFigures(page: string, results: readonly KeptResult[]): string {
  const [begin, end] = [page.indexOf(BEGIN), page.indexOf(END)];
  if (begin < 0 || end < begin)
    throw new Error(`the page has no place for figures, between ${BEGIN} and ${END}`);
  return `${page.slice(0, begin + BEGIN.length)}\n\n${figures(results)}\n\n${page.slice(end)}`;
}
