import type { GroupEvent } from '@smalti/raft';
import type { AuditEntry } from '../audit/index.ts';
import {
  byName,
  FOLLOWED,
  followedMembers,
  type KvGroup,
  type KvOverview,
  type KvService,
} from '../service/index.ts';
import { orderInWords } from './event-words.ts';
import { nodeReport } from './node-report.ts';
import { RecentEvents } from './recent-events.ts';
import { PING, RoundTrips } from './round-trips.ts';
import { type ClusterView, type MemberView, type NodeReport, REPORT } from './view.ts';

/** How old a view may be, in milliseconds: all who look share one. */
const EVERY_MS = 950;
/** How long others may take to answer. One that is paused keeps nobody waiting for longer. */
const TIMEOUT_MS = 300;
const QUESTION = Buffer.from(REPORT);
const NOTHING = new Uint8Array(0);

type Status = ReturnType<KvGroup['status']>;

/** The parts that are there once there is a group. */
interface Served {
  readonly group: KvGroup;
  readonly events: RecentEvents;
  readonly roundTrips: RoundTrips;
}

/**
 * What one node knows of the whole cluster: each member tells of itself when it is asked, over the bonds that there are. While nobody
 * looks, nobody is asked.
 */
export class ClusterOverview implements KvOverview {
  readonly #service: KvService;
  readonly #now: () => number;
  #served: Served | null = null;
  #view: { readonly text: Promise<string>; readonly at: number } | null = null;
  #own: { readonly report: NodeReport; readonly at: number } | null = null;

  constructor(service: KvService, now: () => number = () => performance.now()) {
    this.#service = service;
    this.#now = now;
  }

  /** The group is there: from now on others are told how this node is. */
  serve(group: KvGroup): void {
    const events = new RecentEvents(group.status().id, () => group.status().sync?.totals.bySource ?? {});
    this.#served = { group, events, roundTrips: new RoundTrips(group, this.#now) };
    group.questions.answerBy((question) => {
      const text = Buffer.from(question).toString();
      if (text === PING) return NOTHING;
      if (text === FOLLOWED) return followedMembers(group.status());
      return text === REPORT ? Buffer.from(JSON.stringify(this.#report())) : null;
    });
  }

  /** Something has happened in the group. */
  heard(event: GroupEvent): void {
    this.#served?.events.heard(event);
  }

  /** Somebody has ordered something on this node. */
  ordered(entry: AuditEntry): void {
    this.#served?.events.tell(orderInWords(entry));
  }

  look(): Promise<string> | null {
    if (this.#served === null) return null;
    const now = this.#now();
    if (this.#view === null || now - this.#view.at >= EVERY_MS) {
      this.#view = { text: this.#make(this.#served).then((view) => JSON.stringify(view)), at: now };
    }
    return this.#view.text;
  }

  /** Made once for all who ask at about the same time. */
  #report(): NodeReport | null {
    const now = this.#now();
    if (this.#served === null) return null;
    if (this.#own === null || now - this.#own.at >= EVERY_MS / 2) {
      const { group, events, roundTrips } = this.#served;
      const report = nodeReport(this.#service, group.status(), events, roundTrips.look());
      this.#own = { report, at: now };
    }
    return this.#own.report;
  }

  async #make({ group }: Served): Promise<ClusterView> {
    const status = group.status();
    const others = status.bonds.map(async ({ id, incarnation }) => {
      const answer = await group.questions.ask(id, QUESTION, TIMEOUT_MS);
      return [`${id}@${incarnation}`, answer === null ? null : read(answer)] as const;
    });
    const reports = new Map(await Promise.all(others));
    reports.set(`${status.id}@${status.incarnation}`, this.#report());
    return clusterView(this.#service, status, reports);
  }
}

type Reports = ReadonlyMap<string, NodeReport | null>;

function clusterView(service: KvService, status: Status, reports: Reports): ClusterView {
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
    rehearsal: service.rehearsal?.view ?? null,
  };
}

/** Null for what this program does not understand: the other is of another release, or has a bug. */
function read(answer: Uint8Array): NodeReport | null {
  try {
    const report = JSON.parse(Buffer.from(answer).toString()) as NodeReport | null;
    return typeof report?.id === 'string' && Array.isArray(report.events) ? report : null;
  } catch {
    return null;
  }
}
