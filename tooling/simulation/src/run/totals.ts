import { FAULTS, STAGED_FAULTS } from '../faults/catalogue.ts';
import { LOAD_SITUATIONS } from '../faults/loads.ts';
import type { Counts, Outcome } from './run-plan.ts';

/** The counts that enough seeds must make positive. */
const EXPECTED_COUNTS = [
  'elections',
  'sessions',
  'truncations',
  'crashes',
  'configurations',
  'changesMade',
  'collected',
  'raised',
  'skipped',
  'lateDuplicates',
  'laneOverflows',
] as const;

function addTo(totals: Record<string, number>, counts: Readonly<Record<string, number>>): void {
  for (const [name, count] of Object.entries(counts)) totals[name] = (totals[name] ?? 0) + count;
}

/** The totals over all runs of a command. */
export class Totals {
  seeds = 0;
  /** Empty until the first run is added. */
  readonly counts = {} as Record<Exclude<keyof Counts, 'faults'>, number>;
  readonly faults: Record<string, number> = Object.fromEntries(
    [...[...FAULTS, ...STAGED_FAULTS].map(({ name }) => name), ...LOAD_SITUATIONS].map((name) => [name, 0]),
  );

  add({ counts: { faults, ...counts } }: Outcome): void {
    this.seeds += 1;
    addTo(this.faults, faults);
    addTo(this.counts, counts);
  }

  /** The events that never occurred, although enough seeds should produce them. */
  get missing(): readonly string[] {
    const all = {
      ...Object.fromEntries(EXPECTED_COUNTS.map((name) => [name, this.counts[name]])),
      ...this.faults,
    };
    return Object.entries(all).flatMap(([name, count]) => (count === 0 ? [name] : []));
  }

  /** @param cpuMs the CPU time of the runs. */
  lines(cpuMs: number): readonly string[] {
    if (this.seeds === 0) return [];
    const { virtualMs, calls, acknowledged, refused, unknown, events } = this.counts;
    const { elections, sessions, sessionEntries, truncations, crashes } = this.counts;
    const { configurations, changesAsked, changesMade } = this.counts;
    const { markers, agreed, disputed, abandoned, installs, restarts, pruned, collected, upgraded, raised } =
      this.counts;
    const { poisoned, failures, skipped, refusedSkips, lateDuplicates, laneOverflows } = this.counts;
    const number = (value: number): string => value.toLocaleString('en-US', { maximumFractionDigits: 1 });
    return [
      `${number(this.seeds)} seeds, ${number(virtualMs / 3_600_000)} virtual hours, ${number(virtualMs / cpuMs)} times as fast as real time on one core`,
      `${number(calls)} client operations (${number((calls * 1000) / virtualMs)} a virtual second): ${number(acknowledged)} answered, ${number(refused)} not applied, ${number(unknown)} unknown`,
      `${number(events)} events, ${number(elections)} elections, ${number(sessions)} sessions (${number(sessionEntries)} entries), ${number(truncations)} truncations, ${number(crashes)} crashes`,
      `${number(configurations)} configuration entries, ${number(changesMade)} of ${number(changesAsked)} requested membership changes completed`,
      `${number(markers)} markers: ${number(agreed)} agreed, ${number(disputed)} disputed, ${number(abandoned)} abandoned; ${number(installs)} installs, ${number(restarts)} restarts from a checkpoint, ${number(pruned)} entries pruned, ${number(collected)} packs collected`,
      `${number(upgraded)} clusters with nodes that were upgraded; the new version came into force in ${number(raised)}`,
      `${number(poisoned)} clusters with poison commands, ${number(failures)} machine failures; ${number(skipped)} commands skipped, ${number(refusedSkips)} skips refused`,
      `${number(lateDuplicates)} duplicate commands arrived after their client session had expired; ${number(laneOverflows)} messages found their lane full`,
      ...Object.entries(this.faults).map(
        ([name, count]) => `  ${name.padEnd(48)} ${number(count).padStart(9)}`,
      ),
    ];
  }
}
