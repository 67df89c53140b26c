/*
 * Only a node knows whether memory is short. So the leader chooses the results to drop, and the log carries
 * its choice to all replicas.
 */
import type { Database } from '../../operation/database.ts';
import { list, position } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { error } from '../../operation/result.ts';
import { keysWithPrefix } from '../../operation/system/keys-with-prefix.ts';
import { touchesAll } from '../../operation/touches.ts';
import { BatchRun, RESULTS_PREFIX } from './batch-run.ts';

/** One page examines at most this many runs, and one command names at most as many. */
const MAX_RUNS_PER_CALL = 1_000;

const TOO_MANY_RUNS = error(`ERR a request can name at most ${MAX_RUNS_PER_CALL} runs`);

/** A page of the runs that have results, and to which no live or dead job refers, oldest first. */
export interface UnneededResults {
  readonly runs: readonly {
    readonly run: number;
    /** The estimated memory of the results. */
    readonly bytes: number;
    readonly hasEnded: boolean;
    /** The group time of the run's last change. */
    readonly idleSince: number;
  }[];
  /** The cursor of the next page; null after the last. An empty page can have one too. */
  readonly next: string | null;
}

export function unneededResults(system: Database, after: string | null): UnneededResults {
  const runs: UnneededResults['runs'][number][] = [];
  let examined = 0;
  for (const key of keysWithPrefix(system, RESULTS_PREFIX, after)) {
    const run = BatchRun.at(system, key.slice(RESULTS_PREFIX.length));
    if (run.record.references === 0)
      runs.push({
        run: run.id,
        bytes: system.memoryOf(key) ?? 0,
        hasEnded: run.hasEnded,
        idleSince: run.idleSince,
      });
    if (++examined === MAX_RUNS_PER_CALL) return { runs, next: key };
  }
  return { runs, next: null };
}

/**
 * Drops the results of runs, and returns the number of runs that have lost theirs. It skips a run to which a
 * job refers, because that job may have been put after the leader's choice. The counts, the members and the
 * time of removal stay.
 */
export const dropresults = defineCommand({
  op: 'dropresults',
  number: 208,
  since: 7,
  touches: touchesAll,
  allowedInTransaction: false,
  batches: false,
  fields: { runs: list(position) },
  events: null,
  run({ system }, { runs }) {
    if (runs.length > MAX_RUNS_PER_CALL) return TOO_MANY_RUNS;
    let dropped = 0;
    for (const id of runs) {
      const { record, results } = new BatchRun(system, id);
      if (/* mark: needed-results */ record.references > 0 || results.size === 0) continue;
      results.clear();
      dropped++;
    }
    return { kind: 'integer', value: dropped };
  },
});
