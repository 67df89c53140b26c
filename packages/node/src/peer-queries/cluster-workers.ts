import type { NodeService } from '../service/node-service.ts';
import { workersRequest } from '../service/worker-counts.ts';
import { ANSWER_TIMEOUT_MS, parseAnswer } from './answers.ts';

/** The workers of some queues in the whole cluster. */
export interface ClusterWorkers {
  /**
   * The number for each queue's name. It is null instead of 0 if a member is `unreported`, and otherwise a
   * lower bound in that case.
   */
  readonly counts: ReadonlyMap<string, number | null>;
  /** The ids of the members that did not answer. */
  readonly unreported: readonly string[];
}

/** Asks all members for their workers of up to 2,000 queues, and adds this node's own. It never rejects. */
export async function askForWorkers(
  { group, workerCounts }: Pick<NodeService, 'group' | 'workerCounts'>,
  names: readonly string[],
): Promise<ClusterWorkers> {
  const request = workersRequest(names);
  const status = names.length === 0 ? undefined : group?.status();
  // A member that has been replaced shares its id with its successor, which must not be counted twice.
  const peers = [...new Set(status?.members.map(({ id }) => id))].filter((id) => id !== status?.id);
  const question = Buffer.from(request);
  const isValid = (counts: readonly number[]) =>
    counts.length === names.length && counts.every(Number.isSafeInteger);
  const answers = await Promise.all(
    peers.map(async (id) =>
      parseAnswer(await group?.questions.ask(id, question, ANSWER_TIMEOUT_MS), isValid),
    ),
  );
  const unreported = peers.filter((_, at) => answers[at] === undefined);
  const own = workerCounts.answer(request);
  const counts = names.map((name, at) => {
    const sum = answers.reduce((total, answer) => total + (answer?.[at] ?? 0), own[at] ?? 0);
    return [name, sum === 0 && unreported.length > 0 ? null : sum] as const;
  });
  return { counts: new Map(counts), unreported };
}
