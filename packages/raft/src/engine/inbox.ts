import type { Index, MemberKey } from '@smalti/core';
import { unreachable } from '@smalti/core/internal';
import { isDoubtful } from './elections/doubt.ts';
import {
  becomeFollower,
  handlePreVote,
  handlePreVoteReply,
  handleVote,
  handleVoteReply,
  takeOver,
} from './elections/election.ts';
import { mayTakeOver } from './elections/transfer.ts';
import { handleRemoved } from './membership/reconfiguration.ts';
import type { Message } from './messages.ts';
import { leaderIsAlive } from './reads/lease.ts';
import { handleReadIndex, handleReadIndexReply } from './reads/reads.ts';
import { handleAppend, handleCatchUp, handleHeartbeat } from './replication/follower.ts';
import { handleAppendReply, handleHeartbeatReply, serveReader } from './replication/replication.ts';
import { type Core, emitLogLine, isImplausibleTerm, send } from './state/core.ts';

/** Checks a message's term (Raft §5.1), and then handles, rejects or ignores the message. */
export function receive(core: Core, from: MemberKey, message: Message): void {
  if (from === core.options.self) return;
  if (isImplausibleTerm(core, message.term)) {
    emitLogLine(
      core,
      'warn',
      `rejected a ${message.type} from ${from}: its term ${message.term} is implausibly far from ours, ${core.term}`,
    );
    return;
  }
  if (message.term > core.term && !adoptHigherTerm(core, from, message)) return;
  if (message.term < core.term) {
    answerStale(core, from, message);
    return;
  }
  dispatch(core, from, message);
}

/** Handles the higher term of a message. Returns false if the message must be ignored. */
function adoptHigherTerm(core: Core, from: MemberKey, message: Message): boolean {
  if (message.type === 'pre-vote') return true;
  if (message.type === 'pre-vote-reply' && message.granted) return true;
  // Thesis §4.2.3: a node with a live leader does not let a disruptive candidate raise its term.
  if (message.type === 'vote' && !message.transfer && leaderIsAlive(core)) return false;
  const leads = message.type === 'append' || message.type === 'heartbeat' || message.type === 'catch-up';
  becomeFollower(core, message.term, leads ? from : null);
  return true;
}

/** Answers a leader or candidate of a lower term, so that it learns our term. */
function answerStale(core: Core, from: MemberKey, message: Message): void {
  const term = core.term;
  switch (message.type) {
    case 'append':
    case 'catch-up':
    case 'heartbeat':
      send(core, from, {
        type: 'heartbeat-reply',
        term,
        round: 0,
        match: 0 as Index,
        received: 0 as Index,
        session: 0,
      });
      return;
    case 'vote':
      send(core, from, { type: 'vote-reply', term, granted: false, doubtful: isDoubtful(core) });
      return;
    case 'pre-vote':
      send(core, from, { type: 'pre-vote-reply', term, granted: false, doubtful: isDoubtful(core) });
      return;
    default:
  }
}

function dispatch(core: Core, from: MemberKey, message: Message): void {
  switch (message.type) {
    case 'append':
      handleAppend(core, from, message);
      return;
    case 'catch-up':
      handleCatchUp(core, from, message);
      return;
    case 'heartbeat':
      handleHeartbeat(core, from, message);
      return;
    case 'append-reply':
      if (core.role === 'leader') handleAppendReply(core, from, message);
      return;
    case 'heartbeat-reply':
      if (core.role === 'leader') handleHeartbeatReply(core, from, message);
      return;
    case 'pre-vote':
      handlePreVote(core, from, message);
      return;
    case 'vote':
      handleVote(core, from, message);
      return;
    case 'pre-vote-reply':
      handlePreVoteReply(core, from, message);
      return;
    case 'vote-reply':
      handleVoteReply(core, from, message);
      return;
    case 'read-index':
      handleReadIndex(core, from, message);
      serveReader(core, from);
      return;
    case 'read-index-reply':
      handleReadIndexReply(core, from, message);
      return;
    case 'timeout-now':
      if (mayTakeOver(core, from)) takeOver(core);
      return;
    case 'removed':
      if (core.role !== 'leader') handleRemoved(core, message);
      return;
    default:
      unreachable(message);
  }
}
