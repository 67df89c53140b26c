import { classifyError, RespClient } from '@smalti/integration-tests/processes';
import { kvModel } from '@smalti/simulator';
import type { ChaosNode } from '../cluster/chaos-node.ts';
import type { OperationRecorder } from '../load/client-record.ts';
import { connectionErrorOutcome, replyOutcome } from '../load/outcome.ts';
import { get } from '../load/request.ts';

const READ_BATCH_SIZE = 100;

/**
 * Reads every used key at every node with a linearizable read, and adds those reads to the history. Returns
 * the problems found.
 */
export async function readEverything(
  nodes: readonly ChaosNode[],
  record: OperationRecorder,
): Promise<string[]> {
  const keys = [...new Set(record.history().flatMap(({ input }) => kvModel.keysOf?.(input) ?? []))];
  const faults: string[] = [];
  for (const { id, server } of nodes) {
    const client = await RespClient.connect(server.resp);
    for (let at = 0; at < keys.length; at += READ_BATCH_SIZE) {
      const outcomes = await Promise.all(
        keys.slice(at, at + READ_BATCH_SIZE).map(async (key) => {
          const { input, words, toOutput } = get(key);
          const settle = record.begin(`last at ${id}`, input);
          const outcome = await client.call(...words).then(
            (reply) => replyOutcome(reply, toOutput, classifyError),
            (error: unknown) => connectionErrorOutcome(error),
          );
          settle(outcome);
          return outcome;
        }),
      );
      for (const outcome of outcomes) {
        if (outcome.kind !== 'ok') faults.push(`${id} does not answer a read after healing: ${outcome.why}`);
      }
    }
    client.close();
  }
  return faults;
}
