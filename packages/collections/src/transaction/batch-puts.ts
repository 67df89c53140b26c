import type { KvStep } from '@smalti/keyspace/internal/wire';
import { toText } from '../calls/stored-text.ts';
import type { Job } from '../jobs/worker/job.ts';

type LinkedPut = Extract<KvStep, { readonly op: 'putlinked' | 'putstrict' }>;

const isLinkedPut = (step: KvStep): step is LinkedPut => step.op === 'putlinked' || step.op === 'putstrict';

/**
 * Makes all puts of a transaction that name one batch refer to the same run, although its steps are applied
 * one after another:
 *
 * - If the transaction completes a member of the batch, they refer to that member's run, which the completion
 *   could otherwise end.
 * - If a held job is put before the members, an empty put starts their run first. The job would otherwise
 *   wait for the previous run. The empty put has the deduplication keys of the members in its queue, because
 *   duplicates start no run.
 */
export function withSharedRuns<Written extends { readonly step: KvStep }>(
  written: readonly Written[],
  completed: readonly Job<unknown>[],
): readonly Written[] {
  if (!written.some(({ step }) => isLinkedPut(step))) return written;
  const runs = new Map(completed.map(({ batch }) => [batch?.name, batch?.run]));
  const pin = (to: LinkedPut['batch']) => to && { ...to, run: to.run || (runs.get(toText(to.name)) ?? 0) };
  const awaited = new Set<string | undefined>();
  const starts = new Map<string, Written & { readonly step: { readonly dedupKeys: string[] } }>();
  const pinned = written.map((each) => {
    if (!isLinkedPut(each.step)) return each;
    const step = { ...each.step, batch: pin(each.step.batch), after: pin(each.step.after) };
    if (step.batch?.run === 0 && awaited.has(step.batch.name)) {
      const id = JSON.stringify([step.batch.name, step.name]);
      const empty = { ...step, after: null, keys: [], dedupKeys: [] as string[], payloads: [] };
      const start = starts.get(id) ?? { ...each, step: empty };
      start.step.dedupKeys.push(...(step.dedupKeys.length > 0 ? step.dedupKeys : ['']));
      starts.set(id, start);
    }
    awaited.add(step.after?.name);
    return { ...each, step };
  });
  // The acknowledgements stay first, where a node that is out of memory looks for them.
  return [...pinned.slice(0, completed.length), ...starts.values(), ...pinned.slice(completed.length)];
}
