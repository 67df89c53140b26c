import { chunkSourceOf, writeBackup } from '@smalti/backup';
import { isSnapshotStateMachine, type Manifest } from '@smalti/core';
import { decodeRoot } from '@smalti/core/checkpoint';
import type { KvCheckpoints, NodeService } from '@smalti/node/internal';
import type { Context } from 'hono';
import { HttpError, notReady, refuseHead } from '../../http-requests/http-error.ts';
import { parseFlag, parseTimeout } from '../../http-requests/parameters.ts';
import type { HttpEnv } from '../../http-requests/raw-path.ts';
import type { AdminDeps, AdminRoute } from './admin-route.ts';

/** The largest timeout that a request may specify. */
const MAX_CHECKPOINT_MS = 3_600_000;
/** How long a backup waits for a majority by default. That is enough for an election. */
const QUORUM_WAIT_MS = 5_000;
/** How long a backup may make no progress, while its checkpoint is taken or while the checkpoint is read. */
const STALL_MS = 60_000;
/** The maximum number of concurrent backups from one node. Each costs disk I/O and memory. */
const MAX_CONCURRENT_BACKUPS = 2;

/** The number of backups in progress on each node, keyed by the node's checkpoints object. */
const activeBackups = new WeakMap<KvCheckpoints, number>();

export const BACKUP_ROUTE: AdminRoute = {
  method: 'GET',
  path: '/admin/backup',
  parameters: ['fresh', 'quorumTimeout'],
  answer:
    'A [backup](backups.md#over-http) with everything that was acknowledged before the request. If no checkpoint can be taken, for example without a majority, the request fails. With `?fresh=false` the node sends its newest existing checkpoint at once, which can lack acknowledged writes, with the headers `smalti-stale: true` and `smalti-age-ms`. `timeout=MS` limits the time without progress (default 60000), and `quorumTimeout=MS` the wait for a majority (default 5000, or `timeout` with `fresh=true`). The headers `smalti-index`, `smalti-term` and `smalti-bytes` describe the checkpoint.',
  handle: sendBackup,
};

/**
 * Sends a checkpoint with everything that was acknowledged before the request, or fails. With `fresh=false`,
 * it sends the newest existing one instead, with the headers `smalti-stale` and `smalti-age-ms`.
 */
async function sendBackup(
  context: Context<HttpEnv>,
  service: NodeService,
  { logger }: AdminDeps,
): Promise<Response> {
  refuseHead(context);
  const { checkpoints } = service;
  const fresh = context.req.query('fresh') === undefined ? null : parseFlag(context, 'fresh');
  const timeoutMs = parseTimeout(context, MAX_CHECKPOINT_MS, STALL_MS);
  const quorumWaitMs = fresh === true ? timeoutMs : Math.min(timeoutMs, QUORUM_WAIT_MS);
  const quorumTimeoutMs = parseTimeout(context, MAX_CHECKPOINT_MS, quorumWaitMs, 'quorumTimeout');
  if (checkpoints === null) throw noCheckpointsError(service);
  const { signal } = context.req.raw;
  const stale = fresh === false;
  if (!stale) await checkpoints.take({ timeoutMs, quorumTimeoutMs, signal });
  const manifest = checkpoints.store.manifests().findLast(({ agreed }) => agreed);
  if (manifest === undefined) {
    const text = 'this node has no agreed checkpoint yet: omit fresh=false, or try another node';
    throw new HttpError(404, 'NO_CHECKPOINT', text);
  }
  const ageMs = stale ? await ageOf(manifest, checkpoints, service) : null;
  const before = activeBackups.get(checkpoints) ?? 0;
  if (before >= MAX_CONCURRENT_BACKUPS) {
    throw new HttpError(
      503,
      'OVERLOADED',
      `this node is already serving ${before} backups: wait, or try another node`,
      'none',
      1_000,
    );
  }
  if (ageMs !== null) {
    context.header('smalti-stale', 'true');
    context.header('smalti-age-ms', String(ageMs));
  }
  context.header('content-type', 'application/vnd.smalti.backup');
  context.header('cache-control', 'no-store');
  context.header('smalti-index', String(manifest.anchor.index));
  context.header('smalti-term', String(manifest.anchor.term));
  context.header('smalti-bytes', String(manifest.bytes));
  return context.body(
    streamBackupFile(checkpoints, manifest, (error) => {
      logger.error('a backup was interrupted', { index: manifest.anchor.index, error });
      // The headers are already sent, so breaking the connection is the only way to signal that the backup is
      // incomplete.
      context.env.outgoing.destroy();
    }),
  );
}

/** Returns the milliseconds since the group time of a checkpoint. */
async function ageOf(manifest: Manifest, { store }: KvCheckpoints, service: NodeService): Promise<number> {
  const [root] = await chunkSourceOf(store).get([manifest.root]);
  if (root == null) {
    throw new HttpError(
      404,
      'NO_CHECKPOINT',
      'the newest checkpoint of this node cannot be read: try another node',
    );
  }
  // Group time does not advance without a leader.
  return Math.max(0, Math.round(Math.max(service.group?.time ?? 0, Date.now()) - decodeRoot(root).time));
}

/** Takes a checkpoint now, and returns this node's newest agreed one. */
export async function takeCheckpoint(
  context: Context<HttpEnv>,
  service: NodeService,
): Promise<{ readonly marker: number; readonly bytes: number } | null> {
  const { checkpoints } = service;
  if (checkpoints === null) throw noCheckpointsError(service);
  await checkpoints.take({ timeoutMs: parseTimeout(context, MAX_CHECKPOINT_MS) });
  const newest = checkpoints.store.manifests().findLast(({ agreed }) => agreed);
  return newest === undefined ? null : { marker: newest.anchor.index, bytes: newest.bytes };
}

function noCheckpointsError(service: NodeService): HttpError {
  if (service.group === null) return notReady();
  if (!isSnapshotStateMachine(service.machine)) {
    const text = `the state machine ${service.machine.descriptor.name} has no snapshots, which checkpoints and backups need: implement SnapshotStateMachine, or use defineMachine`;
    return new HttpError(404, 'NO_CHECKPOINT', text);
  }
  return new HttpError(
    404,
    'NO_CHECKPOINT',
    'this node keeps no checkpoints, so it cannot serve a backup: try another node',
  );
}

/**
 * Streams the backup file with backpressure. A lease keeps the checkpoint's chunks on disk until the stream
 * ends, fails or is cancelled.
 */
function streamBackupFile(
  checkpoints: KvCheckpoints,
  manifest: Manifest,
  failed: (error: unknown) => void,
): ReadableStream<Uint8Array<ArrayBuffer>> {
  const { store, clock, hasher } = checkpoints;
  const until = (): number => clock.now() + STALL_MS;
  const lease = store.lease(manifest.root, until());
  const pieces = writeBackup({ manifest, parts: chunkSourceOf(store), hasher });
  activeBackups.set(checkpoints, (activeBackups.get(checkpoints) ?? 0) + 1);
  let stalled = clock.setTimer(STALL_MS, () => {});
  let ended = false;
  const end = (): void => {
    if (ended) return;
    ended = true;
    stalled.cancel();
    lease.release();
    activeBackups.set(checkpoints, (activeBackups.get(checkpoints) ?? 1) - 1);
  };
  return new ReadableStream(
    {
      async pull(controller) {
        stalled.cancel();
        lease.renew(until());
        try {
          const { value, done } = await pieces.next();
          if (done === true) {
            end();
            controller.close();
            return;
          }
          controller.enqueue(value as Uint8Array<ArrayBuffer>);
        } catch (error) {
          end();
          failed(error);
          return;
        }
        if (ended) return;
        stalled = clock.setTimer(STALL_MS, () => {
          end();
          failed(new Error(`the client read nothing for ${STALL_MS} ms`));
        });
      },
      cancel: end,
    },
    { highWaterMark: 1 },
  );
}
