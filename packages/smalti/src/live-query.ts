import { abortEvent, endWith, Notifier, waitForAny } from '@smalti/collections/internal/backend';
import { compareBytes, onAbort, type SmaltiError, type StateMachine } from '@smalti/core';
import { ClosableIterator, type QueryHooks, ServiceReason, serviceOf } from '@smalti/core-internal';
import type { MachineCommand, MachineQuery } from '@smalti/machine';
import { orderedValueCodec } from '@smalti/machine/internal';
import type { Member } from '@smalti/node/internal/types';

type ServiceNode = Member<StateMachine<MachineCommand, MachineQuery, unknown>>;

/**
 * A node that cannot answer, or whose state is older than the last result, is asked again after this time.
 */
const RETRY_MS = 100;

/**
 * Returns the results of a live query on a member. The query runs only while a reader waits, so no backlog
 * exists.
 */
export function liveQuery(
  member: ServiceNode,
  query: MachineQuery,
  signal?: AbortSignal,
): AsyncIterableIterator<unknown> {
  return new ClosableIterator((iterator) => {
    endWith(iterator, member.calls, signal);
    return generateResults(member, query, iterator.closed);
  });
}

async function* generateResults(
  { machine, calls, ports: { clock } }: ServiceNode,
  query: MachineQuery,
  closed: AbortSignal,
): AsyncGenerator<unknown> {
  const changed = new Notifier();
  let isStale = true;
  const tracked = (serviceOf(machine) as QueryHooks).track(query, () => {
    isStale = true;
    changed.notify();
  });
  onAbort([closed], tracked.close);
  let lastBytes: Uint8Array | null = null;
  let lastIndex = 0;
  while (!closed.aborted) {
    // A write may follow the run before its promise resolves, so the flag is cleared first.
    isStale = false;
    const consistency: 'strong' | 'weak' = lastBytes === null ? 'strong' : 'weak';
    const answer = await calls.query(tracked.query, consistency, { signal: closed }).catch(ignoreOutage);
    if (answer === 'deferred') {
      if (!isStale) await waitForAny(clock, Number.POSITIVE_INFINITY, changed.listen, abortEvent(closed));
      continue;
    }
    const refusal = tracked.checkBudget();
    if (refusal !== null) throw refusal;
    // A repair takes the state back to a checkpoint.
    if (answer === null || answer.at.index < lastIndex) {
      await waitForAny(clock, RETRY_MS, abortEvent(closed));
      continue;
    }
    const bytes = orderedValueCodec.encode(answer.result);
    if (lastBytes === null || compareBytes(bytes, lastBytes) !== 0) yield answer.result;
    lastBytes = bytes;
    lastIndex = answer.at.index;
    if (!isStale) await waitForAny(clock, Number.POSITIVE_INFINITY, changed.listen, abortEvent(closed));
  }
}

/**
 * Rethrows a failure of the query itself. Any other error is temporary, or comes from the end of the group,
 * which also ends the iterator.
 */
function ignoreOutage(error: SmaltiError): 'deferred' | null {
  if (error.code === 'REJECTED' || error.details?.reason === 'query-limit') throw error;
  // The service marks a deferred query as stale later.
  return error.details?.reason === ServiceReason.notRun ? 'deferred' : null;
}
