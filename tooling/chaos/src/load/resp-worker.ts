import { setTimeout as pause } from 'node:timers/promises';
import { classifyError, RespClient } from '@smalti/integration-tests/processes';
import type { SimRandom } from '@smalti/simulator';
import type { OperationRecorder } from './client-record.ts';
import type { KeyRing } from './key-ring.ts';
import { connectionErrorOutcome, replyOutcome } from './outcome.ts';
import { randomRequest } from './request.ts';

/** A client drops its connection after this long without a reply, in milliseconds. */
export const DEADLINE_MS = 2_000;
const BACK_OFF_MS = 60;

export interface WorkerOptions {
  readonly name: string;
  readonly address: string;
  /** The pipeline depth. */
  readonly depth: number;
  /** The range of pauses between two pipelines, in milliseconds. */
  readonly pauseMs: readonly [number, number];
  readonly keys: KeyRing;
  readonly record: OperationRecorder;
  readonly random: SimRandom;
}

/** Runs a Redis client against one node until the signal aborts. */
export async function runRespWorker(options: WorkerOptions, stop: AbortSignal): Promise<void> {
  const { address, depth, pauseMs, random } = options;
  let client: RespClient | null = null;
  for (let turn = 0; !stop.aborted; turn++) {
    if (client === null || !client.open) {
      client = await RespClient.connect(address).catch(() => null);
      if (client === null) {
        await pause(BACK_OFF_MS);
        continue;
      }
    }
    const sender = client;
    const sent = Array.from({ length: depth }, (_, i) => send(options, sender, `${turn}.${i}`));
    const timer = setTimeout(() => sender.close(), DEADLINE_MS);
    const answered = await Promise.all(sent);
    clearTimeout(timer);
    await pause(answered.every(Boolean) ? random.between(...pauseMs) : BACK_OFF_MS);
  }
  client?.close();
}

/** Returns true if the request was executed. */
async function send(options: WorkerOptions, client: RespClient, turn: string): Promise<boolean> {
  const { name, keys, record, random } = options;
  const key = keys.next();
  const { input, words, toOutput } = randomRequest(key, random, `${name}.${turn}`);
  key.uses++;
  const settle = record.begin(name, input);
  const outcome = await client.call(...words).then(
    (reply) => replyOutcome(reply, toOutput, classifyError),
    (error: unknown) => connectionErrorOutcome(error),
  );
  settle(outcome);
  if (outcome.kind === 'open') key.open++;
  return outcome.kind === 'ok';
}
