import {
  type Call,
  type Consistency,
  type Looked,
  Notifier,
  type Observation,
  type ObservedQuery,
  type Placed,
  type RemoteBackend,
} from '@smalti/collections/internal/backend';
import { SmaltiError } from '@smalti/core';
import {
  decodeTakenJobs,
  isRenewal,
  type KvCondition,
  type KvQuery,
  type KvResult,
  kvResults,
  OK,
  takeTermsOf,
} from '@smalti/keyspace/internal/wire';
import { type CallSpec, lostPagesError } from './calls.ts';
import type { Connection } from './connection.ts';
import { LeaseRenewals } from './lease-renewals.ts';
import type { Answer } from './protocol/frames.ts';
import { MAX_SUBSCRIPTIONS } from './protocol/limits.ts';
import { decodePlain, encodePlain } from './protocol/plain-value.ts';
import { remoteTopics } from './remote-topics.ts';
import { RemoteFeed } from './subscriptions.ts';

const NO_BYTES = new Uint8Array(0);
const HIGH_SUBSCRIPTION_COUNT = 0.75 * MAX_SUBSCRIPTIONS;

/** Returns the backend on which the typed API of a client runs. */
export function remoteBackend(connection: Connection): RemoteBackend {
  const { link, subscriptions, mirrors, platform } = connection;
  const renewals = new LeaseRenewals(connection);
  const read = async (query: KvQuery, consistency: Consistency, conditions: boolean, options?: Call) =>
    (await connection.read({ query: encode(query), conditions }, consistency, { operation: query }, options))
      .answer;
  const execute: RemoteBackend['execute'] = async (command, options) => {
    const kind = /* mark: is-renewal */ isRenewal(command) ? 'renewal' : 'write';
    let spec: CallSpec = { kind, payload: encode(command), operation: command };
    if (takeTermsOf(command) !== undefined) {
      const { name } = command as { readonly name: string };
      // The call can time out behind a large upload. Its jobs would then count a lost lease.
      const orphaned = (_: number, answer: Answer): void => {
        for (const { id, token } of decodeTakenJobs(decodePlaced(answer).result).jobs)
          execute({ op: 'settle', name, id, token, how: 'back', delay: 0, reason: '' }, {}).catch(() => {});
      };
      spec = { ...spec, grantsJobs: true, orphaned };
    }
    const { answer } = await (kind === 'write'
      ? connection.call(spec, options)
      : renewals.send(spec, options));
    return decodePlaced(answer);
  };
  return {
    hasTicket: link.credentials.hasTicket,
    execute,
    query: async (query, consistency, options) =>
      decodePlaced(await read(query, consistency, false, options)),
    async *pages(query, consistency, options) {
      for await (const { result } of fetchPages(connection, query, consistency, false, options)) yield result;
    },
    peek: (query) => mirrors.peek(query),
    view: {
      async look(query, options) {
        const consistency = options === undefined ? 'weak' : (options.consistency ?? 'strong');
        const answer = await read(query, consistency, true, options);
        return {
          result: decodePlaced(answer).result,
          conditions: decodeConditions(answer),
          at: answer.index,
        };
      },
      lookPages: (query) => fetchPages(connection, query, 'weak', true),
      async holds(conditions) {
        const payload = encode(conditions);
        const { answer } = await connection.call({
          kind: 'weak',
          payload,
          request: { holds: payload },
          operation: null,
        });
        return conditions.map((_, at) => answer.results[0]?.[at] === 1);
      },
      observe: (query) => observe(connection, query),
      isCrowded: () => subscriptions.size >= HIGH_SUBSCRIPTION_COUNT,
      feed: (request) => new RemoteFeed(subscriptions, request),
      mirror: (subject, options) => mirrors.open(subject, options),
    },
    topics: remoteTopics(connection),
    clock: platform.clock,
    random: platform.random,
    logger: platform.logger,
    get ended() {
      return link.subjectEnded;
    },
    time: () => link.time(),
    leadMs: () => link.leadMs,
    cluster: () => link.cluster || null,
    applied: () => link.seen,
    reaches: (index, options) => connection.untilApplied(index, options),
  };
}

function encode(value: unknown): Uint8Array {
  try {
    return encodePlain(value);
  } catch (cause) {
    throw new SmaltiError('ENCODING', (cause as Error).message, { outcome: 'not-applied', cause });
  }
}

export function decodePlaced({ results, index, term }: Answer): Placed {
  return { result: kvResults.decode(results[0] ?? NO_BYTES), at: { index, term } as Placed['at'] };
}

/** Returns null if the node does not list the changed jobs. */
function decodeChangedIds({ results: [, list] }: Answer): readonly string[] | null {
  const result = list && kvResults.decode(list);
  return result?.kind === 'values' ? (result.values as readonly string[]) : null;
}

function decodeConditions({ conditions }: Answer): readonly KvCondition[] {
  return conditions.length === 0 ? [] : (decodePlain(conditions) as KvCondition[]);
}

/**
 * Fetches the pages of a result as the loop advances. The node holds the result's snapshot until the last
 * page is fetched or the caller leaves the loop.
 */
async function* fetchPages(
  connection: Connection,
  query: KvQuery,
  consistency: Consistency,
  conditions: boolean,
  options?: Call,
): AsyncIterable<Omit<Looked, 'at'>> {
  const cancel = (id: number, { more }: Answer): void => {
    if (more) connection.link.send({ id, cancel: true });
  };
  const read = { query: encode(query), conditions, paged: true };
  const first = await connection.read(read, consistency, { operation: query, orphaned: cancel }, options);
  const { epoch } = connection;
  let { answer } = first;
  try {
    for (;;) {
      for (const [at, page] of answer.results.entries())
        yield { result: kvResults.decode(page), conditions: at === 0 ? decodeConditions(answer) : [] };
      if (!answer.more) return;
      if (epoch !== connection.epoch) throw lostPagesError();
      const request = { nextPages: first.id };
      ({ answer } = await connection.call(
        { kind: 'page', payload: NO_BYTES, request, operation: null },
        options,
      ));
    }
  } finally {
    cancel(first.id, answer);
  }
}

function observe({ subscriptions }: Connection, query: ObservedQuery): Observation {
  const changed = new Notifier();
  let current: KvResult | undefined;
  let failure: SmaltiError | null = null;
  let demand: number | null = null;
  /** The placeholder `OK` ends a worker's turn, and the node then waits for a new demand. */
  let hasTurnEnded = false;
  const changedIds = new Set<string>();
  const id = subscriptions.add({
    request: () => ({ observe: encode(query) }),
    requested(id) {
      if (/* mark: repeats-demand */ demand !== null) subscriptions.grant(id, demand);
    },
    receive({ answer }) {
      if (answer != null) current = decodePlaced(answer).result;
      if (answer != null && query.op === 'getjobs')
        for (const id of decodeChangedIds(answer) ?? query.ids) changedIds.add(id);
      hasTurnEnded ||= current?.kind === OK.kind;
      changed.notify();
    },
    fail(error) {
      failure = error;
      changed.notify();
    },
  });
  return {
    current() {
      if (failure !== null) throw failure;
      return current;
    },
    changed: changed.listen,
    changedIds,
    demand(jobs) {
      if (jobs === demand && (jobs === 0 || !hasTurnEnded)) return;
      demand = jobs;
      hasTurnEnded = false;
      subscriptions.grant(id, jobs);
    },
    close: () => subscriptions.remove(id),
  };
}
