/* The calls that look up, cancel and remove jobs from outside their handlers. */
import { awaitNextPart } from '@smalti/core-internal';
import type { CallOptions, ReadOptions } from '../../calls/call-options.ts';
import { type Changed, integerOf } from '../../calls/results.ts';
import { type Name, toStored } from '../../calls/stored-text.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { type CancelOptions, readCancelOptions } from '../model/cancel-options.ts';
import { parseJobPage, toStoredJobId } from '../model/job-info.ts';

/**
 * Names a job by its id, or by the `dedupKey` with which it was put. The type admits null because the `id`
 * from `put` can be null, but a call with null throws `BAD_OPTION`.
 */
export type JobReference = string | null | { readonly dedupKey: Name };

/** The result of `drain`. */
export interface Drained extends Changed {
  /** The number of jobs that were removed. */
  readonly removed: number;
}

function parseJobReference(at: StoredKey, job: JobReference) {
  if (typeof job !== 'object' || job === null) return { by: 'id', id: toStoredJobId(at.where, job) } as const;
  const { dedupKey } = at.options(job, { dedupKey: true });
  return { by: 'dedupKey', id: toStored(dedupKey, `${at.where}: dedupKey`) } as const;
}

/**
 * Returns a page with the job, or an empty one.
 * @param values true to include the job's data.
 */
export async function lookUpJob(at: StoredKey, job: JobReference, values: boolean, options: ReadOptions) {
  const [{ by, id }, name] = [parseJobReference(at, job), at.key];
  const { result } = await at.query(
    by === 'id' ? { op: 'getjobs', name, ids: [id], values } : { op: 'findjob', name, dedupKey: id, values },
    options,
  );
  return parseJobPage(result);
}

export async function cancel(at: StoredKey, job: JobReference, options: CancelOptions): Promise<Changed> {
  const { running, call } = readCancelOptions(at.where, options);
  const [{ by, id }, name] = [parseJobReference(at, job), at.key];
  return await at.change(
    by === 'id' && !running
      ? { op: 'changejob', name, id, how: 'cancel' }
      : { op: 'canceljob', name, by, id, running },
    call,
  );
}

export async function drain(at: StoredKey, options: CallOptions): Promise<Drained> {
  for (let [removed, before] = [0, null as string | null]; ;) {
    const placed = await awaitNextPart(
      at.execute({ op: 'drainjobs', name: at.key, before }, options),
      removed,
    );
    const [count = placed.result, next] = placed.result.kind === 'results' ? placed.result.results : [];
    removed += integerOf(count);
    before = next?.kind === 'value' ? next.value : null;
    if (before === null) return { at: placed.at.index, changed: removed > 0, removed };
  }
}
