/** Writes the figures of docs/reference/benchmarks.md, which all come from one run. */
import { listCaveats, type Result } from './result.ts';
import { markdownTable } from './table.ts';

const BEGIN_MARKER = '<!-- measured by pnpm bench --write -->';
const END_MARKER = '<!-- end of the measured figures -->';

/** How a benchmark appears in the table of ratios. */
interface Comparison {
  readonly workload: string;
  /** The name of the system that Smalti is compared with. */
  readonly peer: string;
  /** The variant of Smalti that does the same work as the peer, if that is not the first system. */
  readonly variant?: string;
}

/** The benchmarks that the page shows. Those with null have no ratio that a user would choose by. */
const PUBLISHED_COMPARISONS: Readonly<Record<string, Comparison | null>> = {
  set: { workload: 'writes', peer: 'etcd' },
  pipeline: { workload: 'pipelined writes', peer: 'redis' },
  bullmq: { workload: 'BullMQ', peer: 'redis' },
  get: { workload: 'linearizable reads', peer: 'etcd' },
  steady: null,
  embedded: { workload: 'a custom state machine', peer: 'hashicorp/raft' },
  jobs: { workload: "Smalti's own job queue", peer: 'BullMQ on redis', variant: 'connectSmalti' },
  locks: { workload: 'locks', peer: 'etcd' },
  keys: null,
  'join-small': { workload: 'catch-up of a new member', peer: 'etcd' },
  'join-link': { workload: 'catch-up with 90 MB of JSON', peer: 'etcd' },
  checkpoint: null,
};

/** The names of the benchmarks that the page shows. They also run by default. */
export const PUBLISHED_ROWS: readonly string[] = Object.keys(PUBLISHED_COMPARISONS);

/** A ratio has two digits here, because runs differ by about a tenth. */
function ratioRows({ name, lines }: Result): string[] {
  const comparison = PUBLISHED_COMPARISONS[name];
  if (comparison == null) return [];
  const { workload, peer, variant } = comparison;
  const ratios = lines.flatMap(({ line, systems }) => {
    const ours = variant === undefined ? systems[0] : systems.find(({ name }) => name === variant);
    const theirs = systems.find(({ name }) => name === peer);
    if (ours === undefined || theirs === undefined) return [];
    return [`${line} | ${(theirs.firstIs / ours.firstIs).toPrecision(2)} ×`];
  });
  return ratios.map((ratio, i) => (i === 0 ? `| ${workload} | ${peer} | ${ratio} |` : `|  |  | ${ratio} |`));
}

function formatDetails(result: Result): string[] {
  const doubts = listCaveats(result);
  const warning = doubts.length === 0 ? [] : [`Careful: ${doubts.join('; ')}.`];
  return [`### ${result.title}`, ...warning, markdownTable(result)];
}

/** The results of one run. */
export interface Run {
  /** When, where and with what software the results were measured. */
  readonly machine: string;
  readonly rounds: number;
  readonly results: readonly Result[];
}

function formatFigures({ machine, rounds, results }: Run): string {
  const ratios = [
    "| workload | compared with | case | Smalti's speed |",
    '| --- | --- | --- | ---: |',
    ...results.flatMap(ratioRows),
  ];
  return [
    ratios.join('\n'),
    `${machine}. ${rounds === 1 ? 'One round' : `Medians of ${rounds} rounds`}.`,
    '## Results',
    '![Speed of each system, relative to the fastest](benchmarks.svg)',
    ...results.flatMap(formatDetails),
  ].join('\n\n');
}

/** Returns the page with its figures replaced by those of `run`. @throws Error if the page has no markers for the figures. */
export function withFigures(page: string, run: Run): string {
  const [begin, end] = [page.indexOf(BEGIN_MARKER), page.indexOf(END_MARKER)];
  if (begin < 0 || end < begin)
    throw new Error(`the page has no place for figures, between ${BEGIN_MARKER} and ${END_MARKER}`);
  return `${page.slice(0, begin + BEGIN_MARKER.length)}\n\n${formatFigures(run)}\n\n${page.slice(end)}`;
}
