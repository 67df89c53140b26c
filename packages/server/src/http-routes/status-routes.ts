import {
  askForBackups,
  type BackupReport,
  backupTrouble,
  type KvLease,
  type NodeService,
  nodeTrouble,
  type PluginStatus,
  readIndexReports,
  readTaskHold,
  readUnhandledTasks,
  whyNotServing,
} from '@smalti/node/internal';
import type { IndexReport, TaskHold, UnhandledTasks } from '@smalti/node/internal/view';
import type { CheckpointStatus, MemoryUse, SyncStatus } from '@smalti/raft';
import { type Context, Hono } from 'hono';
import { HttpError, notReady, onlyGetError } from '../http-requests/http-error.ts';
import { parseTimeout, wholeNumber } from '../http-requests/parameters.ts';
import { type HttpEnv, rawPath } from '../http-requests/raw-path.ts';
import { type Digest, Digests } from './digests.ts';

/** Frequent pollers should omit the digest, which is recomputed over the whole state after every change. */
const NO_DIGEST = 'none';
/** `/readyz` needs no authentication, so the details are only in the status and the log. */
const TOO_OLD = "this node's code is too old for its group: deploy the newer version";

/** `/healthz`, `/readyz` and `/status`. */
export function statusRoutes(service: NodeService): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  const digests = new Digests(service);

  // HAProxy checks with OPTIONS unless it is given a method, and asks for / unless it is given a path.
  app.on(['GET', 'OPTIONS'], '/healthz', (context) => context.json({ status: 'alive' }));

  const readiness = (context: Context<HttpEnv>): Response => {
    if (service.group === null) throw notOpenError(service);
    const why = service.awaitedPeers;
    if (why) return context.json({ status: 'waiting', why });
    if (service.fileLoss)
      throw new HttpError(503, 'NOT_READY', 'this node has lost files of its data directory');
    const { stall, unsafe, tooOld } = service.group.status();
    if (tooOld !== undefined) throw new HttpError(503, 'NOT_READY', TOO_OLD);
    const obstacle = whyNotServing(service.online, stall);
    if (obstacle !== null) throw new HttpError(503, 'NOT_READY', `this node ${obstacle}`);
    if (unsafe) throw new HttpError(503, 'NOT_READY', `it is not yet safe to stop another node: ${unsafe}`);
    return context.json({ status: 'ready' });
  };
  app.on(['GET', 'OPTIONS'], '/readyz', readiness);
  app.options('/', readiness);

  app.get('/status', async (context) => {
    const { group } = service;
    if (group === null) throw notOpenError(service);
    // The peers are asked first, so that the digest is as recent as the rest of the status.
    const backups = context.req.query('backups') === 'true' ? { backups: await askForBackups(service) } : {};
    const wanted = context.req.query('digest');
    let digest: Digest | null;
    // A digest reads the whole state, which a paged node has only on disk.
    if (wanted === NO_DIGEST || (wanted === undefined && group.status().checkpoints?.paging !== undefined)) {
      digest = null;
    } else if (wanted === undefined) {
      digest = await digests.latest();
    } else {
      const index = wholeNumber('digest', wanted, Number.MAX_SAFE_INTEGER, 'the index of a log entry');
      digest = await digests.at(group, index, parseTimeout(context));
    }
    return context.json({ ...buildStatus(service, digest), ...backups });
  });

  for (const path of ['/healthz', '/readyz', '/status'])
    app.all(path, (context) => Promise.reject(onlyGetError(context)));
  return app;
}

function notOpenError({ waitsForDirectory, loading }: NodeService): HttpError {
  if (!waitsForDirectory)
    return loading ? new HttpError(503, 'NOT_READY', `this node is starting, and is ${loading}`) : notReady();
  return new HttpError(
    503,
    'NOT_READY',
    'this node is starting, and waits for its data directory: check its disk',
  );
}

/** The fields that `/status` adds to the status of the group. */
interface NodeFacts {
  /** The process id. */
  readonly pid: number;
  /** The version of Smalti that this node runs. */
  readonly version: string;
  /** The `name` and `signature` of the state machine. */
  readonly machine: { readonly name: string; readonly signature: string };
  /** The address at which other nodes reach this node. */
  readonly listen: string;
  /** The address at which this node serves the Redis protocol; empty if it does not. */
  readonly resp: string;
  /**
   * True while the node leads or follows a leader, once it has applied the entries that were committed when
   * it began to do so. `/readyz` then answers 200, unless `stall` or `unsafe` is set.
   */
  readonly online: boolean;
  /**
   * A warning that names the ports that accept remote clients without a password; null if there are no such
   * ports.
   */
  readonly exposed: string | null;
  /**
   * This node's memory: `used` and `limit` in bytes. `full` lists the voters that are out of memory, which
   * causes writes to be refused.
   */
  readonly memory: (MemoryUse & { readonly full: readonly string[] }) | null;
  /**
   * The bytes that the data directory has `used`, and the `free` and `total` bytes of its file system,
   * measured every ten seconds; null without a directory.
   */
  readonly disk: NodeService['disk'];
  /**
   * The time `until` which the certificate is valid, and whether TLS is `optional` for clients; null without
   * TLS.
   */
  readonly tls: NodeService['tls'];
  /** The [state of this node's archive](#the-archive-of-one-node). It is null if the node has no archive. */
  readonly archive: NonNullable<NodeService['archive']>['status'] | null;
  /**
   * The [backups](#backups) of the whole cluster; null if no node has an archive. The field is present only
   * with `?backups=true`, because the node must ask its peers for it.
   */
  readonly backups?: BackupReport | null;
  /** The `kind`, `name` and `version` of each plugin that this node uses. */
  readonly plugins: readonly PluginStatus[];
  /**
   * Null unless a service's tasks are on hold, as after `smalti hold-tasks`. `since` is the group time at
   * which the hold began. `warnings` is empty.
   */
  readonly taskHold: TaskHold | null;
  /**
   * The pending tasks of a service for which this node's code has no command or action; null for any other
   * state machine. It lists the first 20 names. Each item has the `name`, the number of `pending` tasks, and
   * a `warning`.
   */
  readonly unhandledTasks: readonly UnhandledTasks[] | null;
  /** The [indexes](#indexes) of a service, as this node sees them; null for any other state machine. */
  readonly indexes: readonly IndexReport[] | null;
  /**
   * How many milliseconds group time is ahead of calendar time, as last recorded in the Raft log. It is null
   * while this node knows no such record. A service records the difference only if it has an archive or a
   * repeating task.
   */
  readonly calendarLeadMs: number | null;
  /**
   * The hash (`sha256`) of the whole state at the log index `index`. All nodes have the same hash at the same
   * index. It is null with `?digest=none`, and by default on a node with paging.
   */
  readonly digest: Digest | null;
}

function buildStatus(service: NodeService, digest: Digest | null): NodeFacts & Record<string, unknown> {
  const { group, node } = service;
  if (group === null) throw notReady();
  const { committed, applied, sync, checkpoints, ...status } = group.status();
  return {
    ...status,
    sync: syncView(sync),
    checkpoints: checkpointView(checkpoints, service.checkpoints?.leases ?? []),
    committed: committed.index,
    applied: applied.index,
    pid: process.pid,
    version: node.version,
    machine: { name: service.machine.descriptor.name, signature: service.machine.signature },
    listen: node.listen,
    resp: node.resp,
    online: service.online,
    exposed: service.exposed,
    memory: service.memory == null ? null : { ...service.memory.use, full: service.memory.full },
    disk: service.disk,
    trouble:
      service.fileLoss ?? nodeTrouble({ ...status, checkpoints }, service.memory) ?? backupTrouble(service),
    tls: service.tls,
    archive: service.archive?.status ?? null,
    plugins: service.plugins.status,
    taskHold: readTaskHold(service),
    unhandledTasks: readUnhandledTasks(service),
    indexes: readIndexReports(service, false),
    calendarLeadMs: group.ancestry.current()?.leadMs ?? null,
    digest,
  };
}

/** Converts the checkpoint status and its leases for `/status`. Log positions become indices. */
function checkpointView(
  status: CheckpointStatus | null,
  leases: readonly KvLease[],
): Record<string, unknown> | null {
  if (status === null) return null;
  const { kept, open, cutting, waiting, ...rest } = status;
  return {
    kept: kept.map(({ anchor, ...manifest }) => ({ marker: anchor.index, ...manifest })),
    open: open === null ? null : { ...open, marker: open.marker.index },
    cutting: cutting === null ? null : { ...cutting, marker: cutting.marker.index },
    waiting: waiting?.index ?? null,
    leases: leases.map(({ root, leftMs }) => ({
      root,
      marker: kept.find((manifest) => manifest.root === root)?.anchor.index ?? null,
      leftMs: Math.round(leftMs),
    })),
    ...rest,
  };
}

/**
 * Converts the state sync status for `/status`: the current session, the last catch-up, the last failure and
 * the totals.
 */
function syncView(sync: SyncStatus | null): Record<string, unknown> | null {
  if (sync === null) return null;
  const { session, last, failure, totals } = sync;
  return { session: session === null ? null : sessionView(session), last, failure, totals };
}

function sessionView(session: NonNullable<SyncStatus['session']>): Record<string, unknown> {
  const { strategy, chosenStrategy, epoch, position, ceiling, verified, keptBytes, progress } = session;
  return {
    strategy,
    chosenStrategy,
    epoch,
    position: position.index,
    ceiling,
    verified: verified.index,
    phase: progress?.phase ?? 'beginning',
    bytesDone: progress?.bytesDone ?? 0,
    bytesTotal: progress?.bytesTotal ?? null,
    partsReused: progress?.partsReused ?? 0,
    peers: progress?.peers ?? [],
    sources: Object.fromEntries(progress?.sources ?? []),
    remainingMs: progress?.remainingMs ?? null,
    mostHeldBytes: progress?.mostHeldBytes ?? null,
    keptBytes,
  };
}
