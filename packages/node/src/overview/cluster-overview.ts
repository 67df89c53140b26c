import { serviceOf } from '@smalti/core-internal';
import { performance } from '@smalti/platform-node/internal';
import type { GroupEvent } from '@smalti/raft';
import type { AuditEntry } from '../audit/audit-entry.ts';
import { isKeyspace } from '../machine/node-machine.ts';
import { ANSWER_TIMEOUT_MS, parseAnswer } from '../peer-queries/answers.ts';
import { ARCHIVE_REPORT, archiveReport, backupReport } from '../peer-queries/backup-report.ts';
import { encodeMemberProgress, MEMBER_PROGRESS } from '../peer-queries/member-progress.ts';
import { NAMED_MASTER_MESSAGE } from '../peer-queries/named-master.ts';
import { PING, RoundTrips } from '../peer-queries/round-trips.ts';
import type { KvGroup, KvOverview, NodeService } from '../service/node-service.ts';
import { readTaskHold } from '../service/task-hold.ts';
import { readUnhandledTasks } from '../service/unhandled-tasks.ts';
import { WORKERS_REQUEST } from '../service/worker-counts.ts';
import { byName } from '../view/natural-order.ts';
import { type ClusterView, type MemberView, type NodeReport, REPORT } from '../view/view.ts';
import { describeAdminOperation } from './event-descriptions.ts';
import { nodeReport } from './node-report.ts';
import { RecentEvents } from './recent-events.ts';

/** How long a view is cached. All viewers share it. */
const VIEW_CACHE_MS = 950;
const REQUEST_BODY = Buffer.from(REPORT);
const EMPTY_BYTES = new Uint8Array(0);

type Status = ReturnType<KvGroup['status']>;

/** The components that exist only after the node has joined its group. */
interface GroupComponents {
  readonly group: KvGroup;
  readonly events: RecentEvents;
  readonly roundTrips: RoundTrips;
}

/**
 * One node's view of the whole cluster. It requests a report from each member over the existing peer
 * connections, and only while there is a viewer.
 */
export class ClusterOverview implements KvOverview {
  wasNamedMaster = false;
  readonly #service: NodeService;
  readonly #now: () => number;
  #components: GroupComponents | null = null;
  #cachedView: { readonly text: Promise<string>; readonly at: number } | null = null;
  #cachedReport: { readonly report: NodeReport; readonly at: number } | null = null;

  constructor(service: NodeService, now: () => number = () => performance.now()) {
    this.#service = service;
    this.#now = now;
  }

  /** Starts answering the status requests of peers, once the group exists. */
  serve(group: KvGroup): void {
    const events = new RecentEvents(group.status().id, () => group.status().sync?.totals.bySource ?? {});
    this.#components = { group, events, roundTrips: new RoundTrips(group, this.#now) };
    group.questions.answerBy((question) => {
      const text = Buffer.from(question).toString();
      if (text === NAMED_MASTER_MESSAGE) this.wasNamedMaster = true;
      if (text === PING || text === NAMED_MASTER_MESSAGE) return EMPTY_BYTES;
      if (text === MEMBER_PROGRESS) return encodeMemberProgress(group.status());
      if (text === ARCHIVE_REPORT) return Buffer.from(JSON.stringify(archiveReport(this.#service)));
      const { machine, workerCounts } = this.#service;
      if (text.startsWith(`${WORKERS_REQUEST} `) && isKeyspace(machine))
        return Buffer.from(JSON.stringify(workerCounts.answer(text)));
      return text === REPORT ? Buffer.from(JSON.stringify(this.#getOwnReport())) : null;
    });
  }

  /** Records a group event. */
  heard(event: GroupEvent): void {
    this.#components?.events.onGroupEvent(event);
  }

  /**
   * Records an admin operation that this node received. Calls of a service are left out, because they would
   * displace the other events.
   */
  ordered(entry: AuditEntry): void {
    if (entry.order !== 'calls') this.#components?.events.record(describeAdminOperation(entry));
  }

  look(): Promise<string> | null {
    if (this.#components === null) return null;
    const now = this.#now();
    if (this.#cachedView === null || now - this.#cachedView.at >= VIEW_CACHE_MS) {
      this.#cachedView = {
        text: this.#buildView(this.#components).then((view) => JSON.stringify(view)),
        at: now,
      };
    }
    return this.#cachedView.text;
  }

  /** Returns this node's report, which is cached briefly for concurrent requests. */
  #getOwnReport(): NodeReport | null {
    const now = this.#now();
    if (this.#components === null) return null;
    if (this.#cachedReport === null || now - this.#cachedReport.at >= VIEW_CACHE_MS / 2) {
      const { group, events, roundTrips } = this.#components;
      const report = nodeReport(this.#service, group.status(), events, roundTrips.latest());
      this.#cachedReport = { report, at: now };
    }
    return this.#cachedReport.report;
  }

  async #buildView({ group }: GroupComponents): Promise<ClusterView> {
    const status = group.status();
    const others = status.bonds.map(async ({ id, incarnation }) => {
      const answer = await group.questions.ask(id, REQUEST_BODY, ANSWER_TIMEOUT_MS);
      return [`${id}@${incarnation}`, parseAnswer(answer, isReport) ?? null] as const;
    });
    const reports = new Map(await Promise.all(others));
    reports.set(`${status.id}@${status.incarnation}`, this.#getOwnReport());
    return clusterView(this.#service, status, reports);
  }
}

function isReport(report: NodeReport | null): boolean {
  return typeof report?.id === 'string' && Array.isArray(report.events);
}

type Reports = ReadonlyMap<string, NodeReport | null>;

function clusterView(service: NodeService, status: Status, reports: Reports): ClusterView {
  const { id, incarnation, cluster, leader, term, members, bonds } = status;
  const known = members.map((member): MemberView => {
    const { id, incarnation, role, preference, address } = member;
    return {
      id,
      incarnation,
      role,
      preference,
      address,
      report: reports.get(`${id}@${incarnation}`) ?? null,
    };
  });
  const isMember = (node: { readonly id: string; readonly incarnation: string }): boolean =>
    members.some((each) => each.id === node.id && each.incarnation === node.incarnation);
  if (!isMember(status)) {
    const report = reports.get(`${id}@${incarnation}`) ?? null;
    known.push({
      id,
      incarnation,
      role: 'blank',
      preference: 'normal',
      address: service.node.listen,
      report,
    });
  }
  return {
    by: id,
    cluster,
    time: Date.now(),
    leader,
    term,
    members: known.sort((a, b) => byName(a.id, b.id)),
    strangers: bonds.filter((bond) => !isMember(bond)).map((bond) => bond.id),
    ...(isKeyspace(service.machine)
      ? {}
      : {
          machine: { name: service.machine.descriptor.name, version: status.machineVersion.inForce },
          isService: serviceOf(service.machine) !== undefined,
          taskHold: readTaskHold(service),
          unhandledTasks: readUnhandledTasks(service),
        }),
    backups: backupReport(
      leader,
      known.map(({ id, role, report }) => ({ id, isVoter: role === 'voter', archive: report?.archive })),
    ),
    rehearsal: service.rehearsal?.view ?? null,
  };
}
