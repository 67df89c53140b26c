import type { IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { invariant, onAbort } from '@smalti/core';
import type { BackupFile } from '../backup-file/backup-file.ts';
import {
  authHeader,
  beginRequest,
  type Credentials,
  describeError,
  type Failure,
  onceConnected,
  parseResponse,
  sendRequest,
  unansweredFailure,
  unreachableFailure,
} from '../requests/http-request.ts';
import type { ProgressCallback } from '../terminal/progress.ts';

/** A download fails if no data arrives for this long. */
const STALL_MS = 60_000;
/** The client waits this much longer than the node, so that the node's own error arrives first. */
const TIMEOUT_MARGIN_MS = 2_000;
/** How often the node's status is read while it takes a checkpoint. */
const POLL_MS = 500;
/** The largest error response that is read. */
const MAX_ERROR_BODY_BYTES = 64 * 1024;

/** A request for a backup. */
export interface BackupRequest {
  /** Asks for a new checkpoint. With null, the node sends its newest existing checkpoint. */
  readonly take: { readonly quorumTimeoutMs: number } | null;
  readonly credentials: Credentials;
  /** The request fails if the checkpoint makes no progress, or the node is silent, for this long. */
  readonly timeoutMs: number;
  readonly progress: ProgressCallback;
}

interface CheckpointSize {
  readonly marker: number;
  readonly bytes: number;
}

/** The part of a node's status that describes its checkpoints. */
interface CheckpointsStatus {
  readonly kept?: readonly (CheckpointSize & { readonly agreed: boolean })[];
  readonly cutting?: CheckpointSize | null;
}

/**
 * Returns a node's newest agreed checkpoint, the one that it is writing, and its trouble. Returns null if the
 * node does not respond.
 */
export async function fetchCheckpointStatus(
  address: string,
  credentials: Credentials,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<{
  readonly newest: CheckpointSize | null;
  readonly cutting: CheckpointSize | null;
  readonly trouble: string | null;
} | null> {
  const request = { method: 'GET', path: '/status?digest=none', body: null, isForOperator: true } as const;
  const answer = await sendRequest(address, request, credentials, timeoutMs, signal);
  if (!answer.ok && ['UNREACHABLE', 'NO_ANSWER'].includes(answer.failure.code)) return null;
  const { kept = [], cutting = null } = ((answer.ok && answer.body.checkpoints) || {}) as CheckpointsStatus;
  const trouble = answer.ok && typeof answer.body.trouble === 'string' ? answer.body.trouble : null;
  return { trouble, newest: kept.findLast(({ agreed }) => agreed) ?? null, cutting };
}

/**
 * Downloads the backup of one node into a file, without verifying it. Returns the failure, or null.
 *
 * @throws SmaltiError if the file cannot be written.
 */
export async function fetchBackup(
  address: string,
  request: BackupRequest,
  into: BackupFile,
): Promise<Failure | null> {
  const { take, credentials, timeoutMs, progress } = request;
  const query = new URLSearchParams({ timeout: String(timeoutMs), fresh: String(take !== null) });
  if (take !== null) query.set('quorumTimeout', String(take.quorumTimeoutMs));
  const { tls = null } = credentials;
  const headers = authHeader(credentials, true);
  const answered = new AbortController();
  const begun = await new Promise<IncomingMessage | Failure>((resolve) => {
    let connected = false;
    const path = `/admin/backup?${query}`;
    const call = beginRequest(address, path, tls, { headers }, (response) => {
      call.setTimeout(STALL_MS, () => call.destroy(new Error(`no data received for ${STALL_MS} ms`)));
      resolve(response);
    });
    // The node reports a stalled checkpoint itself, so the client only has to detect a silent node.
    const silence = setTimeout(() => call.destroy(new Error('timed out')), timeoutMs + TIMEOUT_MARGIN_MS);
    onAbort([answered.signal], () => clearTimeout(silence));
    if (take !== null)
      void showCheckpointProgress(address, request, answered.signal, () => silence.refresh());
    onceConnected(call, () => (connected = true));
    // Once the response has begun, the code that reads the response body gets the error too.
    call.on('error', (error: NodeJS.ErrnoException) => {
      const answer = connected
        ? unansweredFailure(address, describeError(error), false)
        : unreachableFailure(address, error.code ?? error.message, tls);
      resolve(answer.failure);
    });
    call.end();
  }).finally(() => answered.abort());
  if ('code' in begun) return begun;
  if (begun.statusCode !== 200) return await readFailure(address, begun);
  return await receiveBackup(address, begun, into, progress);
}

/**
 * Shows the progress of a checkpoint until `signal` aborts. The size of the previous checkpoint serves as the
 * total.
 */
async function showCheckpointProgress(
  address: string,
  { credentials, timeoutMs, progress }: BackupRequest,
  signal: AbortSignal,
  onResponse: () => void,
): Promise<void> {
  while (await sleep(POLL_MS, true, { signal }).catch(() => false)) {
    const status = await fetchCheckpointStatus(address, credentials, timeoutMs, signal);
    if (status === null || signal.aborted) continue;
    onResponse();
    const { cutting, newest, trouble } = status;
    if (cutting === null)
      progress(0, 0, trouble === null ? `${address} is waiting for a checkpoint` : `${address}: ${trouble}`);
    else {
      const total = newest !== null && newest.bytes > cutting.bytes ? newest.bytes : 0;
      progress(cutting.bytes, total, `checkpoint on ${address}`);
    }
  }
}

async function receiveBackup(
  address: string,
  response: IncomingMessage,
  into: BackupFile,
  progress: ProgressCallback,
): Promise<Failure | null> {
  const all = Number(response.headers['smalti-bytes'] ?? 0);
  const chunks: AsyncIterator<Buffer> = response[Symbol.asyncIterator]();
  try {
    for (let done = 0; ;) {
      let next: IteratorResult<Buffer>;
      try {
        next = await chunks.next();
      } catch (error) {
        const why = `the backup was interrupted after ${done} bytes: ${(error as Error).message}; see the node's log for the cause before you run the command again`;
        return unansweredFailure(address, why, false).failure;
      }
      if (next.done === true) return null;
      await into.append(next.value);
      done += next.value.length;
      progress(done, Math.max(all, done));
    }
  } finally {
    response.destroy();
  }
}

async function readFailure(address: string, response: IncomingMessage): Promise<Failure> {
  let text = '';
  try {
    for await (const chunk of response) {
      text += String(chunk);
      if (text.length > MAX_ERROR_BODY_BYTES) break;
    }
  } catch {
    // Use the part of the response that has arrived.
  }
  const answer = parseResponse(address, response.statusCode ?? 0, text, false);
  invariant(!answer.ok, 'an accepted response must have been read as a backup');
  return answer.failure;
}
