import { isKeyspace } from '../machine/node-machine.ts';
import { nodeTrouble } from '../memory/kv-memory.ts';
import { archiveReport, backupTrouble } from '../peer-queries/backup-report.ts';
import type { NodeService } from '../service/node-service.ts';
import type { CheckpointReport, FollowerReport, NodeReport } from '../view/view.ts';
import type { RecentEvents } from './recent-events.ts';

type Status = ReturnType<NonNullable<NodeService['group']>['status']>;

/** Builds this node's report on itself. */
export function nodeReport(
  service: NodeService,
  status: Status,
  events: RecentEvents,
  roundTrips: Readonly<Record<string, number>>,
): NodeReport {
  const { id, incarnation, role, term, leader, committed, applied, log, sync } = status;
  const catchUp = events.catchUp(sync?.session?.progress ?? null, service.online);
  const chosenStrategy = sync?.session?.chosenStrategy;
  return {
    id,
    incarnation,
    version: service.node.version,
    http: service.node.http,
    resp: service.node.resp,
    isSecure: service.tls != null,
    upMs: Math.round(process.uptime() * 1_000),
    role,
    term,
    leader,
    ledMs: events.ledMs(leader),
    online: service.online,
    stall: status.stall ?? null,
    trouble: service.fileLoss ?? nodeTrouble(status, service.memory) ?? backupTrouble(service),
    committed: committed.index,
    applied: applied.index,
    ...(isKeyspace(service.machine) ? { writes: service.machine.appliedWrites } : {}),
    log,
    keys: isKeyspace(service.machine) ? service.machine.size : 0,
    memory: service.memory?.use ?? null,
    disk: service.disk,
    commands: service.times.report(),
    roundTrips,
    followers: role === 'leader' ? status.members.filter((each) => each.id !== id).map(followerReport) : [],
    catchUp: catchUp === null || chosenStrategy === undefined ? catchUp : { ...catchUp, chosenStrategy },
    ...(sync?.last === undefined ? {} : { lastCatchUp: sync.last }),
    checkpoints: status.checkpoints === null ? null : checkpointReport(status.checkpoints),
    archive: archiveReport(service),
    events: events.reports,
    plugins: service.plugins.status,
  };
}

function followerReport({ id, incarnation, match, heardMs }: Status['members'][number]): FollowerReport {
  return { id, incarnation, match, heardMs };
}

function checkpointReport({
  kept,
  cutting,
  divergenceAlarm,
}: NonNullable<Status['checkpoints']>): CheckpointReport {
  const newest = kept.findLast(({ agreed }) => agreed);
  return {
    newest: newest === undefined ? null : { marker: newest.anchor.index, bytes: newest.bytes },
    kept: kept.length,
    cutting: cutting?.bytes ?? null,
    ...(divergenceAlarm === undefined ? {} : { hasDiverged: true }),
  };
}
