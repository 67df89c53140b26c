/**
 * What the page is told. Positions are indices of the log, times milliseconds. Nodes of other releases tell each other the
 * same: what is added is optional, and what changes its meaning gets another {@link REPORT}.
 */

/** All that the page shows of a cluster, as one node knows it. */
export interface ClusterView {
  /** The node that tells it. */
  readonly by: string;
  readonly cluster: string | null;
  /** This node's clock, since 1970. */
  readonly time: number;
  readonly leader: string | null;
  readonly term: number;
  readonly members: readonly MemberView[];
  /** Nodes that this one is bonded to and that are no members. */
  readonly strangers: readonly string[];
  /** Null unless `smalti start` runs this node. */
  readonly rehearsal: RehearsalView | null;
}

export interface MemberView {
  readonly id: string;
  readonly incarnation: string;
  /** `blank` is the node that tells this, while it belongs to no cluster. */
  readonly role: 'voter' | 'learner' | 'outgoing' | 'blank';
  readonly preference: string;
  /** Where the group finds it. */
  readonly address: string;
  /** Null if it has not answered. */
  readonly report: NodeReport | null;
}

/** What a node asks another for when it wants a {@link NodeReport}. */
export const REPORT = 'smalti node report 1';

/** What a node tells of itself. */
export interface NodeReport {
  readonly id: string;
  readonly incarnation: string;
  readonly version: string;
  /** Its own, `host:port`, as it was told to listen there. */
  readonly http: string;
  readonly isSecure: boolean;
  /** Since the process began. */
  readonly upMs: number;
  readonly role: string;
  readonly term: number;
  readonly leader: string | null;
  /** For how long it has known that leader. */
  readonly ledMs: number | null;
  readonly online: boolean;
  /** Why it does less than it should. */
  readonly trouble: string | null;
  readonly committed: number;
  readonly applied: number;
  readonly log: { readonly first: number; readonly last: number; readonly bytes: number };
  readonly keys: number;
  readonly memory: { readonly used: number; readonly limit: number } | null;
  readonly commands: CommandReport | null;
  /** How long a message to another node and its answer take, by its id. */
  readonly roundTrips: Readonly<Record<string, number>>;
  /** What a leader knows of the others. */
  readonly followers: readonly FollowerReport[];
  readonly catchUp: CatchUpReport | null;
  readonly checkpoints: CheckpointReport | null;
  /** The newest last. */
  readonly events: readonly EventReport[];
}

export interface FollowerReport {
  readonly id: string;
  readonly incarnation: string;
  /** The last entry that is known to be on its disk. */
  readonly match: number | null;
  readonly heardMs: number | null;
}

/** Commands that clients of a node have sent lately, as far as they were looked at. */
export interface CommandReport {
  readonly looked: number;
  /** Half of them took no longer than this. */
  readonly halfMs: number;
  /** Of a hundred, 99 took no longer. */
  readonly mostMs: number;
}

/** A session in which a node fetches what it lacks. */
export interface CatchUpReport {
  readonly strategy: string;
  readonly phase: string;
  readonly bytesDone: number;
  readonly bytesTotal: number | null;
  readonly partsReused: number;
  /** Whom it fetches from now. */
  readonly peers: readonly string[];
  /** How many entries, or parts, came from whom. */
  readonly sources: Readonly<Record<string, number>>;
  readonly leftMs: number | null;
  readonly tookMs: number;
  /** Null while it goes on; `done` also if the leader has sent the rest, `ended` if a full disk has stopped it. */
  readonly outcome: 'done' | 'failed' | 'ended' | null;
}

export interface CheckpointReport {
  /** The newest one that is agreed on and on this node's disk. */
  readonly newest: { readonly marker: number; readonly bytes: number } | null;
  readonly kept: number;
  /** Bytes of the state that were cut, while it is. */
  readonly cutting: number | null;
}

/** Something that has happened, in words. Nodes that tell of the same thing give it the same key. */
export interface EventReport {
  readonly time: number;
  readonly key: string;
  readonly tone: 'good' | 'bad' | 'plain';
  readonly text: string;
}

/** The nodes that `smalti start` runs, and what is done to them. */
export interface RehearsalView {
  readonly nodes: readonly RehearsedNode[];
  /** Whether something is written all the time. */
  readonly writes: boolean;
}

export interface RehearsedNode {
  readonly id: string;
  readonly http: string;
  readonly state: 'runs' | 'paused' | 'cut-off' | 'ended';
}

/** What can be done to a node of `smalti start`; `heal` undoes all of it. */
export type Misfortune = 'kill' | 'pause' | 'cut-off' | 'heal';

/** Keys that begin with a prefix. Texts of the database are latin1 strings: one character a byte. */
export interface KeyPage {
  readonly keys: readonly KeySummary[];
  /** What the next page comes after, or null. */
  readonly next: string | null;
  /** How many keys there are in all. */
  readonly total: number;
}

export type KeyType = 'string' | 'hash' | 'list' | 'set' | 'zset';

export interface KeySummary {
  readonly key: string;
  readonly type: KeyType;
  /** Bytes of a string, entries of a collection. */
  readonly size: number;
  readonly expiresMs: number | null;
}

/** What a key holds, or a part of it. */
export interface KeyContent extends KeySummary {
  /** Of a string. */
  readonly value: string | null;
  /** The ETag of a string that `value` holds completely. */
  readonly etag?: string;
  /** Of a collection. */
  readonly entries: readonly EntryView[];
  /** What the next page begins with, or null. */
  readonly next: string | null;
}

export interface EntryView {
  /** A field, a member, or the place in a list. */
  readonly name: string;
  /** The value, as much of it as is shown; null for a member of a set. */
  readonly value: string | null;
  /** How many bytes the value has. */
  readonly bytes: number;
  /** The score as text, because JSON has no infinity. */
  readonly score: string | null;
}
