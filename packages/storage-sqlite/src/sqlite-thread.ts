import { parentPort, workerData } from 'node:worker_threads';
import { joinFrames, type PeerId, readFrames } from '@smalti/core';
import { storageErrorOf } from '@smalti/core/storage';
import { SqliteMedium } from './sqlite-medium.ts';
import type { WorkerReply, WorkerRequest } from './thread-protocol.ts';

/**
 * The worker thread that owns the database. `ThreadedMedium` starts it with the file's path and the node's
 * id.
 */
const { file, node } = workerData as { readonly file: string; readonly node: PeerId };
const medium = new SqliteMedium(file, node);

async function handleRequest(question: WorkerRequest): Promise<unknown> {
  switch (question.kind) {
    case 'load':
      return await medium.load();
    case 'commit':
      return await medium.commit(
        question.changes.map((change) =>
          change.kind === 'append' ? { ...change, entries: readFrames(change.entries) } : change,
        ),
      );
    case 'read':
      return joinFrames(await medium.read(question.group, question.first, question.last));
    case 'make-room':
      return await medium.makeRoom(question.bytes);
    case 'close':
      return await medium.close();
  }
}

async function answer(question: WorkerRequest): Promise<void> {
  let reply: WorkerReply;
  try {
    reply = { refusal: null, value: await handleRequest(question) };
  } catch (error) {
    const { code, message, retryable, outcome, details } = storageErrorOf(error, medium.location);
    reply = { refusal: { code, message, facts: { retryable, outcome, details } }, value: null };
  }
  parentPort?.postMessage(reply);
  if (question.kind === 'close') parentPort?.close();
}

parentPort?.on('message', (question: WorkerRequest) => void answer(question));
