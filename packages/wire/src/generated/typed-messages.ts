// Generated from ../../proto by 'pnpm generate'. Do not edit.
import { fromHex, toHex, type ChunkName, type Index, type MemberKey, type Term } from '@smalti/core';
import type { Writer } from 'protobufjs';
import { smalti } from './messages.js';

function bytesOf(hex: string | undefined): Uint8Array | undefined {
  return hex === undefined ? undefined : fromHex(hex);
}

/** The envelope of every message between members. */
export type GroupMessage =
  | ({ readonly type: 'append' } & Append)
  | ({ readonly type: 'append-reply' } & AppendReply)
  | ({ readonly type: 'heartbeat' } & Heartbeat)
  | ({ readonly type: 'heartbeat-reply' } & HeartbeatReply)
  | ({ readonly type: 'pre-vote' } & Vote)
  | ({ readonly type: 'pre-vote-reply' } & VoteReply)
  | ({ readonly type: 'vote' } & Vote)
  | ({ readonly type: 'vote-reply' } & VoteReply)
  | ({ readonly type: 'read-index' } & ReadIndex)
  | ({ readonly type: 'read-index-reply' } & ReadIndexReply)
  | ({ readonly type: 'forward' } & Forward)
  | ({ readonly type: 'forward-reply' } & ForwardReply)
  | ({ readonly type: 'birth' } & Birth)
  | ({ readonly type: 'catch-up' } & CatchUp)
  | ({ readonly type: 'sync' } & SyncMessage)
  | ({ readonly type: 'sync-offers' } & SyncOffers)
  | ({ readonly type: 'sync-receipt' } & SyncReceipt)
  | ({ readonly type: 'timeout-now' } & TimeoutNow)
  | ({ readonly type: 'removed' } & Removed)
  | ({ readonly type: 'member-request' } & MemberRequest)
  | ({ readonly type: 'member-reply' } & MemberReply)
  | ({ readonly type: 'checkpoint-report' } & CheckpointReport)
  | ({ readonly type: 'greeting' } & Greeting)
  | ({ readonly type: 'mark' } & Mark)
  | ({ readonly type: 'memory' } & Memory)
  | ({ readonly type: 'question' } & Question)
  | ({ readonly type: 'question-reply' } & QuestionReply)
  | ({ readonly type: 'presence' } & Presence)
  | ({ readonly type: 'topic-batch' } & TopicBatch)
  | ({ readonly type: 'topic-ack' } & TopicAck);

/**
 * What a decoded message holds.
 * @param body which of its fields that is.
 */
export function readGroupMessage(message: smalti.group.v1.GroupMessage, body: NonNullable<smalti.group.v1.GroupMessage['body']>): GroupMessage {
  switch (body) {
    case 'append': {
      const raw = message.append as smalti.group.v1.Append;
      return {
        type: 'append',
        term: raw.term as Term,
        prev: { index: raw.prevIndex as Index, term: raw.prevTerm as Term },
        commit: raw.commit as Index,
        logEnd: raw.logEnd as Index,
        entries: raw.entries,
      };
    }
    case 'appendReply': {
      const raw = message.appendReply as smalti.group.v1.AppendReply;
      return {
        type: 'append-reply',
        term: raw.term as Term,
        match: raw.match as Index,
        refused: raw.refused ? { prev: raw.refusedPrev as Index, hint: { index: raw.hintIndex as Index, term: raw.hintTerm as Term } } : null,
        session: raw.session,
      };
    }
    case 'heartbeat': {
      const raw = message.heartbeat as smalti.group.v1.Heartbeat;
      return {
        type: 'heartbeat',
        term: raw.term as Term,
        commit: raw.commit as Index,
        leaderCommit: raw.leaderCommit as Index,
        round: raw.round,
        logEnd: raw.logEnd as Index,
        heard: raw.heard,
        confirmed: raw.confirmed,
        rest: raw.rest || undefined,
        time: raw.time || undefined,
      };
    }
    case 'heartbeatReply': {
      const raw = message.heartbeatReply as smalti.group.v1.HeartbeatReply;
      return {
        type: 'heartbeat-reply',
        term: raw.term as Term,
        round: raw.round,
        match: raw.match as Index,
        received: raw.received as Index,
        session: raw.session,
        rest: raw.rest || undefined,
        clock: raw.clock || undefined,
        steady: raw.steady || undefined,
      };
    }
    case 'preVote': {
      const raw = message.preVote as smalti.group.v1.Vote;
      return {
        type: 'pre-vote',
        term: raw.term as Term,
        last: { index: raw.lastIndex as Index, term: raw.lastTerm as Term },
        transfer: raw.transfer || undefined,
      };
    }
    case 'preVoteReply': {
      const raw = message.preVoteReply as smalti.group.v1.VoteReply;
      return {
        type: 'pre-vote-reply',
        term: raw.term as Term,
        granted: raw.granted,
        doubtful: raw.doubtful,
        clock: raw.clock || undefined,
        appendedIndex: (raw.appendedIndex || undefined) as Index | undefined,
        appendedTerm: (raw.appendedTerm || undefined) as Term | undefined,
        appendedTime: raw.appendedTime || undefined,
      };
    }
    case 'vote': {
      const raw = message.vote as smalti.group.v1.Vote;
      return {
        type: 'vote',
        term: raw.term as Term,
        last: { index: raw.lastIndex as Index, term: raw.lastTerm as Term },
        transfer: raw.transfer || undefined,
      };
    }
    case 'voteReply': {
      const raw = message.voteReply as smalti.group.v1.VoteReply;
      return {
        type: 'vote-reply',
        term: raw.term as Term,
        granted: raw.granted,
        doubtful: raw.doubtful,
        clock: raw.clock || undefined,
        appendedIndex: (raw.appendedIndex || undefined) as Index | undefined,
        appendedTerm: (raw.appendedTerm || undefined) as Term | undefined,
        appendedTime: raw.appendedTime || undefined,
      };
    }
    case 'readIndex': {
      const raw = message.readIndex as smalti.group.v1.ReadIndex;
      return {
        type: 'read-index',
        term: raw.term as Term,
        id: raw.id,
      };
    }
    case 'readIndexReply': {
      const raw = message.readIndexReply as smalti.group.v1.ReadIndexReply;
      return {
        type: 'read-index-reply',
        term: raw.term as Term,
        id: raw.id,
        index: raw.index as Index,
        stamp: raw.stamp,
      };
    }
    case 'forward': {
      const raw = message.forward as smalti.group.v1.Forward;
      return {
        type: 'forward',
        term: raw.term as Term,
        id: raw.id,
        envelopes: raw.envelopes,
        barriers: raw.barriers || undefined,
      };
    }
    case 'forwardReply': {
      const raw = message.forwardReply as smalti.group.v1.ForwardReply;
      return {
        type: 'forward-reply',
        term: raw.term as Term,
        id: raw.id,
        first: raw.first as Index,
        full: raw.full || undefined,
        rejected: raw.rejected || undefined,
        reason: raw.reason || undefined,
      };
    }
    case 'birth': {
      const raw = message.birth as smalti.group.v1.Birth;
      return {
        type: 'birth',
        entry: raw.entry,
        member: raw.member || undefined,
      };
    }
    case 'catchUp': {
      const raw = message.catchUp as smalti.group.v1.CatchUp;
      return {
        type: 'catch-up',
        term: raw.term as Term,
        ticket: raw.ticket,
        since: { index: raw.sinceIndex as Index, term: raw.sinceTerm as Term },
        position: { index: raw.positionIndex as Index, term: raw.positionTerm as Term },
        leaderCommit: raw.leaderCommit as Index,
        logEnd: raw.logEnd as Index,
        rows: raw.rowFirsts.map((_, i) => ({ first: raw.rowFirsts[i] as Index, term: raw.rowTerms[i] as Term })),
        through: (raw.through || null) as Index | null,
        entries: raw.entries,
        anchor: raw.anchorRoot.length > 0 ? { at: { index: raw.anchorIndex as Index, term: raw.anchorTerm as Term }, root: toHex(raw.anchorRoot) as ChunkName } : null,
      };
    }
    case 'sync': {
      const raw = message.sync as smalti.group.v1.SyncMessage;
      return {
        type: 'sync',
        strategy: raw.strategy,
        version: raw.version,
        bytes: raw.bytes,
        codec: raw.codec || undefined,
        plainLength: raw.plainLength || undefined,
        receipt: raw.receipt || undefined,
      };
    }
    case 'syncOffers': {
      const raw = message.syncOffers as smalti.group.v1.SyncOffers;
      return {
        type: 'sync-offers',
        offers: raw.offers.map((each) => readSyncOffer(each as smalti.group.v1.SyncOffer)),
        ask: raw.ask,
        codecs: raw.codecs || undefined,
      };
    }
    case 'syncReceipt': {
      const raw = message.syncReceipt as smalti.group.v1.SyncReceipt;
      return {
        type: 'sync-receipt',
        id: raw.id,
      };
    }
    case 'timeoutNow': {
      const raw = message.timeoutNow as smalti.group.v1.TimeoutNow;
      return {
        type: 'timeout-now',
        term: raw.term as Term,
      };
    }
    case 'removed': {
      const raw = message.removed as smalti.group.v1.Removed;
      return {
        type: 'removed',
        term: raw.term as Term,
        at: raw.at as Index,
      };
    }
    case 'memberRequest': {
      const raw = message.memberRequest as smalti.group.v1.MemberRequest;
      return {
        type: 'member-request',
        id: raw.id,
        changes: raw.changes.map((each) => readMemberChange(each as smalti.group.v1.MemberChange)),
        force: raw.force,
        transfer: raw.transfer,
        to: raw.to || null,
        own: raw.own || undefined,
        asOf: (raw.asOf || undefined) as Index | undefined,
        retire: raw.retire || undefined,
        remove: raw.remove || undefined,
        targetVoters: raw.targetVoters || undefined,
        checkReserve: raw.checkReserve || undefined,
        ticket: raw.ticket || undefined,
        mayWait: raw.mayWait || undefined,
      };
    }
    case 'memberReply': {
      const raw = message.memberReply as smalti.group.v1.MemberReply;
      return {
        type: 'member-reply',
        id: raw.id,
        refusal: raw.refusal,
        text: raw.text,
        index: raw.index as Index,
        addresses: raw.addresses,
      };
    }
    case 'checkpointReport': {
      const raw = message.checkpointReport as smalti.group.v1.CheckpointReport;
      return {
        type: 'checkpoint-report',
        cut: raw.marker > 0 ? { marker: raw.marker as Index, root: toHex(raw.root) as ChunkName } : null,
        format: raw.format,
        machine: raw.machine,
        wanted: raw.wanted as Index,
        failed: raw.failedIndex > 0 ? { index: raw.failedIndex as Index, term: raw.failedTerm as Term, checksum: raw.failedChecksum } : null,
        progress: raw.progress || undefined,
        gaveUp: (raw.gaveUp || undefined) as Index | undefined,
        convertTo: raw.convertTo || undefined,
        requested: (raw.requested || undefined) as Index | undefined,
      };
    }
    case 'greeting': {
      const raw = message.greeting as smalti.group.v1.Greeting;
      return {
        type: 'greeting',
        known: raw.knownMark > 0 ? { number: raw.knownMark, nonce: toHex(raw.knownNonce) as string } : null,
        term: raw.term as Term,
        founders: raw.founders,
        machine: raw.machine || undefined,
        ephemeral: raw.ephemeral || undefined,
      };
    }
    case 'mark': {
      const raw = message.mark as smalti.group.v1.Mark;
      return {
        type: 'mark',
        number: raw.number,
        nonce: toHex(raw.nonce) as string,
        of: (raw.of || null) as MemberKey | null,
      };
    }
    case 'memory': {
      const raw = message.memory as smalti.group.v1.Memory;
      return {
        type: 'memory',
        used: raw.used,
        limit: raw.limit,
        full: raw.full as unknown as readonly MemberKey[],
        state: raw.state || undefined,
        retained: raw.retained || undefined,
      };
    }
    case 'question': {
      const raw = message.question as smalti.group.v1.Question;
      return {
        type: 'question',
        id: raw.id,
        bytes: raw.bytes,
      };
    }
    case 'questionReply': {
      const raw = message.questionReply as smalti.group.v1.QuestionReply;
      return {
        type: 'question-reply',
        id: raw.id,
        bytes: raw.bytes,
      };
    }
    case 'presence': {
      const raw = message.presence as smalti.group.v1.Presence;
      return {
        type: 'presence',
        leaving: raw.leaving,
        discovered: raw.discovered as unknown as readonly MemberKey[],
        permitted: raw.permitted,
        observer: raw.observer,
        stalled: raw.stalled || undefined,
        applied: (raw.applied || undefined) as Index | undefined,
        loading: raw.loading || undefined,
        settledVersion: raw.settledVersion || undefined,
      };
    }
    case 'topicBatch': {
      const raw = message.topicBatch as smalti.group.v1.TopicBatch;
      return {
        type: 'topic-batch',
        number: raw.number,
        counts: raw.counts.map((each) => readTopicCount(each as smalti.group.v1.TopicCount)),
        complete: raw.complete,
        messages: raw.messages.map((each) => readTopicMessage(each as smalti.group.v1.TopicMessage)),
        lost: raw.lost,
        lostAll: raw.lostAll,
      };
    }
    case 'topicAck': {
      const raw = message.topicAck as smalti.group.v1.TopicAck;
      return {
        type: 'topic-ack',
        number: raw.number,
      };
    }
  }
}

/** Writes what the class of protobufjs would, and looks at none of the fields that are not there. */
export function writeGroupMessage(body: GroupMessage, cluster: number, writer: Writer): Writer {
  if (cluster !== 0) writer.uint32(13).fixed32(cluster);
  switch (body.type) {
    case 'append':
      return smalti.group.v1.Append.encode({ term: body.term, prevIndex: body.prev.index, prevTerm: body.prev.term, commit: body.commit, logEnd: body.logEnd, entries: body.entries } as object, writer.uint32(18).fork()).ldelim();
    case 'append-reply':
      return smalti.group.v1.AppendReply.encode({ term: body.term, match: body.match, refused: body.refused !== null, refusedPrev: body.refused?.prev, hintIndex: body.refused?.hint.index, hintTerm: body.refused?.hint.term, session: body.session } as object, writer.uint32(26).fork()).ldelim();
    case 'heartbeat':
      return smalti.group.v1.Heartbeat.encode(body as object, writer.uint32(34).fork()).ldelim();
    case 'heartbeat-reply':
      return smalti.group.v1.HeartbeatReply.encode(body as object, writer.uint32(42).fork()).ldelim();
    case 'pre-vote':
      return smalti.group.v1.Vote.encode({ term: body.term, lastIndex: body.last.index, lastTerm: body.last.term, transfer: body.transfer } as object, writer.uint32(50).fork()).ldelim();
    case 'pre-vote-reply':
      return smalti.group.v1.VoteReply.encode(body as object, writer.uint32(58).fork()).ldelim();
    case 'vote':
      return smalti.group.v1.Vote.encode({ term: body.term, lastIndex: body.last.index, lastTerm: body.last.term, transfer: body.transfer } as object, writer.uint32(66).fork()).ldelim();
    case 'vote-reply':
      return smalti.group.v1.VoteReply.encode(body as object, writer.uint32(74).fork()).ldelim();
    case 'read-index':
      return smalti.group.v1.ReadIndex.encode(body as object, writer.uint32(82).fork()).ldelim();
    case 'read-index-reply':
      return smalti.group.v1.ReadIndexReply.encode(body as object, writer.uint32(90).fork()).ldelim();
    case 'forward':
      return smalti.group.v1.Forward.encode(body as object, writer.uint32(98).fork()).ldelim();
    case 'forward-reply':
      return smalti.group.v1.ForwardReply.encode(body as object, writer.uint32(106).fork()).ldelim();
    case 'birth':
      return smalti.group.v1.Birth.encode(body as object, writer.uint32(114).fork()).ldelim();
    case 'catch-up':
      return smalti.group.v1.CatchUp.encode({ term: body.term, ticket: body.ticket, sinceIndex: body.since.index, sinceTerm: body.since.term, positionIndex: body.position.index, positionTerm: body.position.term, leaderCommit: body.leaderCommit, logEnd: body.logEnd, rowFirsts: body.rows.map((each) => each.first), rowTerms: body.rows.map((each) => each.term), through: body.through, entries: body.entries, anchorIndex: body.anchor?.at.index, anchorTerm: body.anchor?.at.term, anchorRoot: bytesOf(body.anchor?.root) } as object, writer.uint32(122).fork()).ldelim();
    case 'sync':
      return smalti.group.v1.SyncMessage.encode(body as object, writer.uint32(130).fork()).ldelim();
    case 'sync-offers':
      return smalti.group.v1.SyncOffers.encode(body as object, writer.uint32(138).fork()).ldelim();
    case 'sync-receipt':
      return smalti.group.v1.SyncReceipt.encode(body as object, writer.uint32(146).fork()).ldelim();
    case 'timeout-now':
      return smalti.group.v1.TimeoutNow.encode(body as object, writer.uint32(162).fork()).ldelim();
    case 'removed':
      return smalti.group.v1.Removed.encode(body as object, writer.uint32(170).fork()).ldelim();
    case 'member-request':
      return smalti.group.v1.MemberRequest.encode(body as object, writer.uint32(178).fork()).ldelim();
    case 'member-reply':
      return smalti.group.v1.MemberReply.encode(body as object, writer.uint32(186).fork()).ldelim();
    case 'checkpoint-report':
      return smalti.group.v1.CheckpointReport.encode({ marker: body.cut?.marker, root: bytesOf(body.cut?.root), format: body.format, machine: body.machine, wanted: body.wanted, failedIndex: body.failed?.index, failedTerm: body.failed?.term, failedChecksum: body.failed?.checksum, progress: body.progress, gaveUp: body.gaveUp, convertTo: body.convertTo, requested: body.requested } as object, writer.uint32(194).fork()).ldelim();
    case 'greeting':
      return smalti.group.v1.Greeting.encode({ knownMark: body.known?.number, knownNonce: bytesOf(body.known?.nonce), term: body.term, founders: body.founders, machine: body.machine, ephemeral: body.ephemeral } as object, writer.uint32(242).fork()).ldelim();
    case 'mark':
      return smalti.group.v1.Mark.encode({ number: body.number, nonce: bytesOf(body.nonce), of: body.of } as object, writer.uint32(250).fork()).ldelim();
    case 'memory':
      return smalti.group.v1.Memory.encode(body as object, writer.uint32(258).fork()).ldelim();
    case 'question':
      return smalti.group.v1.Question.encode(body as object, writer.uint32(266).fork()).ldelim();
    case 'question-reply':
      return smalti.group.v1.QuestionReply.encode(body as object, writer.uint32(274).fork()).ldelim();
    case 'presence':
      return smalti.group.v1.Presence.encode(body as object, writer.uint32(322).fork()).ldelim();
    case 'topic-batch':
      return smalti.group.v1.TopicBatch.encode(body as object, writer.uint32(330).fork()).ldelim();
    case 'topic-ack':
      return smalti.group.v1.TopicAck.encode(body as object, writer.uint32(338).fork()).ldelim();
  }
}

/** Since version 2: the hello message, which both sides send first on every bond. Other messages are ignored until it arrives. */
export interface Greeting {
  /** The newest mark of the receiver's data directory that the sender remembers, or 0 and empty if it remembers none. */
  readonly known: { readonly number: number; readonly nonce: string } | null;
  /** The sender's term, or 0 while it belongs to no cluster. */
  readonly term: Term;
  /**
   * The ids of the nodes with which the sender will bootstrap a cluster, including itself, in byte order. Empty if the sender
   * already belongs to a cluster, or has no configured peers.
   */
  readonly founders: readonly string[];
  /** The signature of the sender's state machine. */
  readonly machine?: string | undefined;
  /** Since version 3: true if the sender's data directory does not outlive its process. */
  readonly ephemeral?: boolean | undefined;
}

/** Since version 3: the state of the sender's process, sent whenever it changes. Until the first one, all fields are zero. */
export interface Presence {
  /** True if the sender is about to stop, so that it must not be promoted or chosen as the next leader. */
  readonly leaving: boolean;
  /**
   * While the sender belongs to no cluster: the sorted keys of the nodes at its discovered addresses, including itself. Empty
   * unless an uninitialized node has answered at every address.
   */
  readonly discovered: readonly MemberKey[];
  /** With `discovered`: true if the sender holds the operator's permission to bootstrap a cluster of exactly these nodes. */
  readonly permitted: boolean;
  /** With `discovered`: true if the sender never votes. */
  readonly observer: boolean;
  /** True if the sender has entries to store or to apply, and finishes none. */
  readonly stalled?: boolean | undefined;
  /** While the sender's leader is stalled: the sender's applied index, by which that leader chooses a successor. Otherwise 0. */
  readonly applied?: Index | undefined;
  /** With `stalled`: true if the sender is starting, and has no state yet. */
  readonly loading?: boolean | undefined;
  /**
   * Since version 7, from a leader whose group is below a member's newest machine version: the version at which the group stays for now.
   * It is 0 while a higher one is due.
   */
  readonly settledVersion?: number | undefined;
}

/** Since version 3: published messages and changes of the sender's subscribers, on the bulk lane. None is sent before a TopicAck has arrived. */
export interface TopicBatch {
  /** Counts the sender's batches on this bond, from 1. */
  readonly number: number;
  readonly counts: readonly TopicCount[];
  /** True if, with these counts, the receiver has all current counts of the sender. */
  readonly complete: boolean;
  readonly messages: readonly TopicMessage[];
  /** The topics on which the sender has dropped messages for the receiver, after those of this batch. */
  readonly lost: readonly string[];
  /** True if it has dropped messages on more topics than a batch can list. */
  readonly lostAll: boolean;
}

/** The sender's number of subscribers to a topic or a pattern. */
export interface TopicCount {
  readonly name: string;
  readonly pattern: boolean;
  readonly subscribers: number;
}

function readTopicCount(raw: smalti.group.v1.TopicCount): TopicCount {
  return { name: raw.name, pattern: raw.pattern, subscribers: raw.subscribers };
}

export interface TopicMessage {
  readonly topic: string;
  readonly payload: Uint8Array;
  /** The id of the message, which is the same for all receivers. */
  readonly origin?: number | undefined;
  readonly number?: number | undefined;
}

function readTopicMessage(raw: smalti.group.v1.TopicMessage): TopicMessage {
  return { topic: raw.topic, payload: raw.payload, origin: raw.origin || undefined, number: raw.number || undefined };
}

/** Since version 3: acknowledges all batches up to `number`. With 0, it asks for the first batch. */
export interface TopicAck {
  readonly number: number;
}

/**
 * Since version 2: the newest mark of a data directory, for the receiver to remember. A directory gets a new mark (the next
 * number and a random nonce) at each start, and periodically while it is written. A directory that lacks a mark which a peer
 * remembers has been rolled back. Voters also forward the marks of other voters.
 */
export interface Mark {
  /** From 1. */
  readonly number: number;
  /** 8 bytes. */
  readonly nonce: string;
  /** The directory's owner as `id@incarnation`, or empty for the sender. */
  readonly of: MemberKey | null;
}

/**
 * Since version 2: the sender's memory use and limit for the group, in bytes. Every member holds the whole state, so the
 * smallest limit bounds its size.
 */
export interface Memory {
  readonly used: number;
  /** From 1. */
  readonly limit: number;
  /**
   * The voters, as `id@incarnation`, that have reported to the sender that their memory is full. Forwarded for nodes that do
   * not receive those reports directly.
   */
  readonly full: readonly MemberKey[];
  /** The size of the sender's state, or 0 if it is unknown. */
  readonly state?: number | undefined;
  /** The part of `used` that the sender will free when its checkpoint has ended, or 0. */
  readonly retained?: number | undefined;
}

/** Since version 2: an application-level request. The group carries it without interpreting it. */
export interface Question {
  /** Identifies the request among the sender's requests on this bond. */
  readonly id: number;
  readonly bytes: Uint8Array;
}

/** The reply to a Question. */
export interface QuestionReply {
  readonly id: number;
  readonly bytes: Uint8Array;
}

/** AppendEntries, sent only by a leader (Raft §5.3). Without entries, it probes whether the receiver has the previous entry. */
export interface Append {
  readonly term: Term;
  /** The entry before the first of `entries`. */
  readonly prev: { readonly index: Index; readonly term: Term };
  /** The leader's commit index. The receiver applies only entries that it has verified to match. */
  readonly commit: Index;
  /** The leader's last index when this was sent. */
  readonly logEnd: Index;
  /** Concatenated entry frames, in their on-disk format. */
  readonly entries: Uint8Array;
}

/** The reply to an Append. It is sent once the entries that it acknowledges are durable. */
export interface AppendReply {
  readonly term: Term;
  /** The sender's durable log matches the leader's up to this index. */
  readonly match: Index;
  /**
   * True if the previous entry did not match. The next fields then give its index, and the last entry that both logs may share
   * (a hint, not a proof).
   */
  readonly refused: { readonly prev: Index; readonly hint: { readonly index: Index; readonly term: Term } } | null;
  /** The ticket of the catch-up that the sender is running, or 0. */
  readonly session: number;
}

/** The leader's heartbeat. It prevents elections, and carries the commit index and a confirmation round for reads. */
export interface Heartbeat {
  readonly term: Term;
  /** The commit index, capped at the receiver's verified match index. The receiver may apply entries up to it. */
  readonly commit: Index;
  /** The leader's uncapped commit index. */
  readonly leaderCommit: Index;
  readonly round: number;
  /** As in Append. */
  readonly logEnd: Index;
  /** The newest round that the receiver had acknowledged when this round began, or 0. */
  readonly heard: number;
  /** The newest round of this term that a quorum has answered; 0 if none. */
  readonly confirmed: number;
  /** Proposes quiescence: the bond's keepalives replace heartbeats for as long as nothing changes. */
  readonly rest?: boolean | undefined;
  /**
   * The group time at sending, in milliseconds. Like the clocks in replies, it is added just before sending. It is 0 from
   * senders that do not support it.
   */
  readonly time?: number | undefined;
}

export interface HeartbeatReply {
  readonly term: Term;
  readonly round: number;
  /** As in AppendReply. */
  readonly match: Index;
  /** The last index that the sender has received and matched with the leader's log, whether durable or not. */
  readonly received: Index;
  /** As in AppendReply. */
  readonly session: number;
  /** Accepts quiescence: the sender follows this leader and has its whole log. */
  readonly rest?: boolean | undefined;
  /** The sender's wall clock at sending, in milliseconds since 1970. It is 0 from senders that do not support it. */
  readonly clock?: number | undefined;
  /** True if the sender has kept running through this leader's latest long silences, so that it would make a better leader. */
  readonly steady?: boolean | undefined;
}

/** RequestVote. As a pre-vote, it only asks whether the receiver would grant its vote, and changes no state (Thesis §9.6). */
export interface Vote {
  /** The term of the election. In a pre-vote, it is the sender's term plus one. */
  readonly term: Term;
  /** The last entry of the sender's log. */
  readonly last: { readonly index: Index; readonly term: Term };
  /** True for a leadership transfer, in which voters may disregard the current leader (Thesis §4.2.3). Never set in a pre-vote. */
  readonly transfer?: boolean | undefined;
}

/** Transfers leadership: the receiver has the leader's whole log, and should start an election at once (Thesis §3.10). */
export interface TimeoutNow {
  readonly term: Term;
}

/** Notifies the receiver that it is not a member of the committed configuration at index `at`. */
export interface Removed {
  readonly term: Term;
  readonly at: Index;
}

/** Asks the leader to change the membership or to transfer leadership. It may be resent. */
export interface MemberRequest {
  readonly id: number;
  readonly changes: readonly MemberChange[];
  readonly force: boolean;
  readonly transfer: boolean;
  /** The transfer target as `id@incarnation`, or empty for the best candidate. */
  readonly to: string | null;
  /**
   * True if the sender is asking to add itself. Without this flag, the request counts as an
   * operator's.
   */
  readonly own?: boolean | undefined;
  /** With `own`: the index of the committed configuration that the sender was notified excludes it, or 0 if it was not notified. */
  readonly asOf?: Index | undefined;
  /** Since version 3: the sender gives up its vote, and the leader chooses the replacement. `force` makes the replacement optional. */
  readonly retire?: boolean | undefined;
  /** With `retire`: the sender gives up its membership too. */
  readonly remove?: boolean | undefined;
  /** Since version 3: the new target number of voters, or 0. */
  readonly targetVoters?: number | undefined;
  /** Since version 3: the sender, a learner, asks whether it could replace a voter now. Nothing is changed. */
  readonly checkReserve?: boolean | undefined;
  /** The sender's ticket, for a leader that requires one of a node that asks to be added. */
  readonly ticket?: string | undefined;
  /** True if the sender has time for the leader of a service to await its running actions before it gives up leading. */
  readonly mayWait?: boolean | undefined;
}

export interface MemberChange {
  /** 1 add, 2 promote, 3 demote, 4 remove. */
  readonly kind: number;
  readonly id: string;
  readonly incarnation: string;
  /** Used only when adding. */
  readonly address: string;
  /** Used only when adding: 0 normal, 1 reluctant, 2 observer. */
  readonly preference: number;
}

function readMemberChange(raw: smalti.group.v1.MemberChange): MemberChange {
  return { kind: raw.kind, id: raw.id, incarnation: raw.incarnation, address: raw.address, preference: raw.preference };
}

export interface MemberReply {
  readonly id: number;
  /** The reason for refusing, or empty on success. */
  readonly refusal: string;
  readonly text: string;
  /**
   * The index of the committed entry that made the change. For a node whose request to add itself is refused, the index of the
   * configuration that excludes it.
   */
  readonly index: Index;
  /** The members' addresses, for a node that is not a member yet. The leader's comes first if it is known. */
  readonly addresses: readonly string[];
}

/** A member's report to its leader about checkpoints and its state machine. It is repeated until the leader no longer needs it. */
export interface CheckpointReport {
  /**
   * The marker index of the checkpoint that the sender has taken and stored durably, or 0 if none is requested.
   * The checkpoint's 32-byte root hash, or empty if there is none.
   */
  readonly cut: { readonly marker: Index; readonly root: ChunkName } | null;
  /** The newest checkpoint format that the sender can write, or 0 if it keeps no checkpoints. */
  readonly format: number;
  /** The newest state machine version that the sender supports. */
  readonly machine: number;
  /** Requests a checkpoint at this index or later. 0 means no request. */
  readonly wanted: Index;
  /** The entry at which the sender's state machine failed, and that entry's checksum. All 0 if it has not failed. */
  readonly failed: { readonly index: Index; readonly term: Term; readonly checksum: number } | null;
  /** The bytes of state that the sender has processed for the open marker. 0 if it is not working on it, or does not report progress. */
  readonly progress?: number | undefined;
  /** The index of the open marker if the sender's checkpoint has failed, so that it will report no root hash for it. Otherwise 0. */
  readonly gaveUp?: Index | undefined;
  /**
   * How far the sender's next checkpoint can convert the state to format 2: "all", up to a key in hexadecimal, or "hold" if it is not
   * ready. Empty if the sender does not use paging.
   */
  readonly convertTo?: string | undefined;
  /** The index of the newest checkpoint that a caller on the sender has requested and received, or 0. The leader archives it. */
  readonly requested?: Index | undefined;
}

/** The answer to a vote or a pre-vote. */
export interface VoteReply {
  /** The requested term if the vote is granted, and otherwise the sender's own. */
  readonly term: Term;
  readonly granted: boolean;
  /** True if the sender may have lost acknowledged entries. Its vote then counts only in a unanimous election. */
  readonly doubtful: boolean;
  /** As in HeartbeatReply. */
  readonly clock?: number | undefined;
  /** The last entry that the voter has appended since its start. Only a group with epochs sends it. */
  readonly appendedIndex?: Index | undefined;
  readonly appendedTerm?: Term | undefined;
  /** That entry's timestamp, plus the monotonic time since the voter appended it. */
  readonly appendedTime?: number | undefined;
}

/** A follower asks for an index to read at (Thesis §6.4). */
export interface ReadIndex {
  readonly term: Term;
  readonly id: number;
}

export interface ReadIndexReply {
  readonly term: Term;
  readonly id: number;
  /** The index that must be applied before the read is served. */
  readonly index: Index;
  /** Group time of the newest committed entry. */
  readonly stamp: number;
}

/** Commands forwarded to the leader of `term`. A leader of another term refuses them. */
export interface Forward {
  readonly term: Term;
  readonly id: number;
  /** Command envelopes, each to become an entry, in this order. */
  readonly envelopes: readonly Uint8Array[];
  /**
   * True if the sender runs a service, and keeps the commands of each handle in order across client sessions. The leader may then let one
   * session overtake another.
   */
  readonly barriers?: boolean | undefined;
}

export interface ForwardReply {
  readonly term: Term;
  readonly id: number;
  /** Index of the first envelope's entry in the sender's term; 0 if all were refused. */
  readonly first: Index;
  /** True if they were refused for lack of capacity, so a retry may succeed. */
  readonly full?: boolean | undefined;
  /** The position, from 1, of an envelope that the sender will never accept, and the reason. */
  readonly rejected?: number | undefined;
  readonly reason?: string | undefined;
}

/**
 * Sent instead of entries if the receiver lacks committed entries that the leader does not have in memory. The receiver must
 * fetch them from its peers. Entries that are in memory or uncommitted follow as appends. The table of terms lets the receiver
 * distinguish committed entries from those of a deposed leader.
 */
export interface CatchUp {
  readonly term: Term;
  /** A nonzero id of this request within the leader's term. */
  readonly ticket: number;
  /**
   * The table starts after this entry, which the receiver is known to have. If the sender has pruned that entry, this is the
   * earliest one that the sender knows, and a receiver that lacks it too must install the anchor checkpoint.
   */
  readonly since: { readonly index: Index; readonly term: Term };
  /**
   * The committed entry to catch up to. The leader sends the later ones. It is after `since`, or equal if `since` is the
   * anchor.
   */
  readonly position: { readonly index: Index; readonly term: Term };
  readonly leaderCommit: Index;
  readonly logEnd: Index;
  /** The first index of each term in the leader's log, as two parallel lists. */
  readonly rows: readonly { readonly first: Index; readonly term: Term }[];
  /** The last index that the rows cover, or 0 if they cover the sender's whole log. */
  readonly through: Index | null;
  /** Frames of entries right after the position. */
  readonly entries: Uint8Array;
  /** The sender's newest durable, agreed checkpoint: its marker and its 32-byte root hash. Empty if there is none. */
  readonly anchor: { readonly at: { readonly index: Index; readonly term: Term }; readonly root: ChunkName } | null;
}

/** A sync strategy's message, which the group carries on the bulk lane without interpreting it. */
export interface SyncMessage {
  readonly strategy: string;
  readonly version: number;
  readonly bytes: Uint8Array;
  /**
   * The remaining fields are sent only to a peer that has offered codecs on this bond.
   * If `bytes` is compressed: the codec, and the length after decompression.
   */
  readonly codec?: string | undefined;
  readonly plainLength?: number | undefined;
  /** If not 0, the receiver replies at once with a receipt of this id. */
  readonly receipt?: number | undefined;
}

/** The reply to a sync message that asks for a receipt. Its delay shows the sender how fast the link is. */
export interface SyncReceipt {
  readonly id: number;
}

/** The sender's sync strategies, and the message versions that each supports. */
export interface SyncOffers {
  readonly offers: readonly SyncOffer[];
  /** True if the receiver should reply with its own offers. */
  readonly ask: boolean;
  /** The codecs that the sender can decompress, separated by spaces. */
  readonly codecs?: string | undefined;
}

export interface SyncOffer {
  readonly strategy: string;
  readonly min: number;
  readonly max: number;
  readonly signature: string;
}

function readSyncOffer(raw: smalti.group.v1.SyncOffer): SyncOffer {
  return { strategy: raw.strategy, min: raw.min, max: raw.max, signature: raw.signature };
}

/** The genesis entry (index 1), for a node that does not have it yet. */
export interface Birth {
  readonly entry: Uint8Array;
  /** Since version 2: true if the sender's newest configuration includes the receiver's id, even if this entry does not. */
  readonly member?: boolean | undefined;
}
