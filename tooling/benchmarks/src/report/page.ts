/** Writes the figures of docs/reference/benchmarks.md, of results.md and of the README. */
import { ETCD_RELEASES, HASHICORP_RAFT_RELEASES } from '../systems/peer-releases.ts';
import { describeLeftOut, listCaveats, type Result } from './result.ts';
import { describeFaster, formatRatio, markdownTable } from './table.ts';

const BEGIN_MARKER = '<!-- measured by pnpm bench --write -->';
const END_MARKER = '<!-- end of the measured figures -->';

/** How a benchmark appears in the table of ratios. */
interface Comparison {
  readonly workload: string;
  /** The name of the system that Smalti is compared with, without a version. */
  readonly peer: string;
  /** The variant of Smalti that does the same work as the peer, if that is not the first system. */
  readonly variant?: string;
}

/** The benchmarks that run by default. Those with null have no ratio that a user would choose by. */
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
  return: { workload: 'catch-up with 900 MB of JSON', peer: 'etcd' },
  checkpoint: null,
  machines: null,
  'busy-write': null,
  'busy-failover': null,
  scale: null,
};

/** The names of the benchmarks that run by default. The chart shows only these. */
export const PUBLISHED_ROWS: readonly string[] = Object.keys(PUBLISHED_COMPARISONS);

interface Headline {
  readonly line: string;
  /** The name of the peer's fastest version in this test case. */
  readonly fastest: string;
  /** Smalti's speed divided by that version's. */
  readonly ratio: number;
}

function listHeadlines({ name, lines }: Result): Headline[] {
  const comparison = PUBLISHED_COMPARISONS[name];
  if (comparison == null) return [];
  const { peer, variant } = comparison;
  return lines.flatMap(({ line, systems }) => {
    const ours = variant === undefined ? systems[0] : systems.find(({ name }) => name === variant);
    const [theirs] = systems
      .filter(({ name }) => name.startsWith(peer))
      .sort((a, b) => a.firstIs - b.firstIs);
    if (ours === undefined || theirs === undefined) return [];
    return [{ line, fastest: theirs.name, ratio: theirs.firstIs / ours.firstIs }];
  });
}

function withYear(system: string): string {
  const release = [...ETCD_RELEASES, ...HASHICORP_RAFT_RELEASES].find(({ name }) => name === system);
  return release === undefined ? system : `${system} (${release.year})`;
}

function ratioRows(result: Result): string[] {
  const comparison = PUBLISHED_COMPARISONS[result.name];
  if (comparison == null) return [];
  const { workload, peer } = comparison;
  const headlines = listHeadlines(result);
  const rows = result.lines.flatMap(({ line, systems, leftOut = {} }) => {
    // A version without a usable round may be the faster one, so the other version must not stand in for it.
    const unmeasured = Object.keys(leftOut).find((system) => !systems.some(({ name }) => name === system));
    if (unmeasured !== undefined)
      return `${line} | ${withYear(unmeasured)} | unknown: every round was left out`;
    const headline = headlines.find((each) => each.line === line);
    if (headline === undefined) return [];
    return `${line} | ${withYear(headline.fastest)} | ${describeFaster('Smalti', peer, headline.ratio)}`;
  });
  return rows.map((cells, i) => `| ${i === 0 ? workload : ''} | ${cells} |`);
}

const WRITES_SENTENCE = /Write throughput [^:]+ with a single connection/;
/** The rows of the README's table of catch-ups: each label, with its benchmark and test case. */
const README_CATCH_UPS = [
  ['a new member, 90 MB', 'join-link', ''],
  ['a member that missed 20,000 updates of 900 MB', 'return', 'a return, '],
  ['the same, after the logs were compacted', 'return', 'a return after compaction, '],
] as const;

function replaceInReadme(readme: string, place: RegExp, text: string): string {
  if (place.test(readme)) return readme.replace(place, text);
  throw new Error(`the README has no place for figures; it needs text that matches ${place}`);
}

/**
 * Returns the README with the page's ratios for catch-up.
 * @throws Error if the README lacks a row of their table.
 */
export function withCatchUpRatios(readme: string, results: readonly Result[]): string {
  return README_CATCH_UPS.reduce((text, [label, row, prefix]) => {
    const headlines = results.filter(({ name }) => name === row).flatMap(listHeadlines);
    const cells = ['100 Mbit/s', '1 Gbit/s'].map((link) => {
      const headline = headlines.find(({ line }) => line === prefix + link);
      return headline === undefined ? 'unknown' : describeFaster('Smalti', 'etcd', headline.ratio);
    });
    return replaceInReadme(text, new RegExp(`${label} \\|.*`), `${label} | ${cells.join(' | ')} |`);
  }, readme);
}

/**
 * Returns the README with the page's ratios for writes, and the processor that they were measured on.
 * @throws Error if the README lacks the sentence that quotes them.
 */
export function withWriteRatios(readme: string, results: readonly PublishedResult[]): string {
  const writes = results.filter(({ name }) => name === 'set');
  const headlines = writes.flatMap(listHeadlines);
  const processor = writes[0]?.machine.match(/\d+ cores \(.*?\)(?=,|$)/)?.[0];
  const range = (lines: RegExp): string => {
    const ratios = headlines.filter(({ line }) => lines.test(line)).map(({ ratio }) => ratio);
    return [...new Set([Math.min(...ratios), Math.max(...ratios)].map(formatRatio))].join(' to ');
  };
  return replaceInReadme(
    readme,
    WRITES_SENTENCE,
    `Write throughput on ${processor} is ${range(/ connections/)} times etcd's with many connections, and ${range(/^1 connection/)} times with a single connection`,
  );
}

/** A result that results.jsonl records. */
export interface PublishedResult extends Result {
  /** When, where and with what software the result was measured. */
  readonly machine: string;
}

/** Returns one result for each of `names` that has any, and prefers a measured result to a published one. */
export function mergeResults(
  names: readonly string[],
  published: readonly PublishedResult[],
  measured: readonly PublishedResult[],
): PublishedResult[] {
  const byName = new Map([...published, ...measured].map((result) => [result.name, result]));
  return names.flatMap((name) => byName.get(name) ?? []);
}

function describeRun({ machine, rounds }: PublishedResult): string {
  return `${machine}. ${rounds === 1 ? 'One round' : `Medians of ${rounds} rounds`}.`;
}

function describeCaveats(result: Result): string[] {
  const caveats = listCaveats(result);
  return caveats.length === 0 ? [] : [`Careful: ${caveats.join('; ')}.`];
}

/** Lists the runs behind the table of ratios. Workloads with the same run and caveats share a line. */
function listRuns(results: readonly PublishedResult[]): string[] {
  const compared = results.filter((result) => ratioRows(result).length > 0);
  const byRun = Map.groupBy(compared, (result) =>
    [describeRun(result), ...describeCaveats(result)].join(' '),
  );
  return [...byRun].map(([run, ofRun]) => {
    const workloads = ofRun.map(({ name }) => PUBLISHED_COMPARISONS[name]?.workload);
    return `| ${workloads.join(', ')} | ${run} |`;
  });
}

function formatSummary(results: readonly PublishedResult[]): string {
  return [
    '| workload | case | compared with | result |',
    '| --- | --- | --- | --- |',
    ...results.flatMap(ratioRows),
    '',
    '| workloads | measured on |',
    '| --- | --- |',
    ...listRuns(results),
  ].join('\n');
}

function formatSection(result: PublishedResult): string[] {
  return [
    `## ${result.title}`,
    `\`pnpm bench --only ${result.name}\`, ${describeRun(result)}`,
    ...describeCaveats(result),
    markdownTable(result),
    ...describeLeftOut(result),
  ];
}

/** Returns the whole of results.md, which has a table for each result. */
export function formatResultTables(results: readonly PublishedResult[]): string {
  const blocks = [
    '# Benchmark results',
    '`pnpm bench --write` generates this page from `results.jsonl`. The [benchmark page](../../docs/reference/benchmarks.md) has ' +
      'the summary, and its [method](../../docs/reference/benchmarks.md#method) explains the cases and the columns.',
    ...results.flatMap(formatSection),
  ];
  return `${blocks.join('\n\n')}\n`;
}

/**
 * Returns the benchmark page with its summary replaced by that of `results`.
 * @throws Error if the page has no markers for the figures.
 */
export function withSummary(page: string, results: readonly PublishedResult[]): string {
  const [begin, end] = [page.indexOf(BEGIN_MARKER), page.indexOf(END_MARKER)];
  if (begin < 0 || end < begin)
    throw new Error(`the page has no place for figures, between ${BEGIN_MARKER} and ${END_MARKER}`);
  return `${page.slice(0, begin + BEGIN_MARKER.length)}\n\n${formatSummary(results)}\n\n${page.slice(end)}`;
}
