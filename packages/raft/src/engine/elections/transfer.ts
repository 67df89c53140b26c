import type { MemberKey } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import { matchesKeyOrId } from '../membership/membership.ts';
import { endLease } from '../reads/lease.ts';
import { type Core, emitLogLine, isSelfVoter, send } from '../state/core.ts';
import type { LongPause } from '../state/substates.ts';
import { transferLimitMs } from '../timing.ts';

/*
 * Leadership transfer (Thesis §3.10). The leader stops accepting proposals, waits until the successor has the
 * leader's whole log, and asks the successor to campaign immediately. If that takes longer than
 * `transferLimitMs`, the leader abandons the transfer.
 */

/**
 * Returns true if the member is this node, or is connected and has answered within the minimum election
 * timeout.
 */
export function isResponsive(core: Core, key: MemberKey): boolean {
  if (key === core.options.self) return true;
  const progress = core.peers.get(key);
  return progress?.bonded === true && core.now < progress.lastContactAt + core.options.electionMinMs;
}

/** Returns true if the member is responsive and not stalled. */
export function isHealthy(core: Core, key: MemberKey): boolean {
  return isResponsive(core, key) && !core.stalled.has(key);
}

/** Returns the long pause from which this leader has resumed within the minimum election timeout, or null. */
export function recentPause({ slowness: { pause }, options, now }: Core): LongPause | null {
  return pause !== null && now < pause.endedAt + options.electionMinMs ? pause : null;
}

/**
 * A stalled voter may succeed only a stalled leader, which may have to become a follower in order to repair
 * its state.
 */
function canBeSuccessor(core: Core, successor: MemberKey, leader: MemberKey): boolean {
  return !core.stalled.has(successor) || core.stalled.has(leader);
}

/**
 * Returns the possible successors, best first: stalled ones last, those with preference `normal` before the
 * others, then by match index.
 */
export function rankSuccessors(core: Core, may: (key: MemberKey) => boolean): MemberKey[] {
  const { voters } = core.log.configuration;
  return voters
    .filter((member) => {
      const key = keyOf(member);
      const { mode } = core.peers.get(key) ?? {};
      return (
        key !== core.options.self &&
        mode === 'replicate' &&
        isResponsive(core, key) &&
        canBeSuccessor(core, key, core.options.self) &&
        may(key)
      );
    })
    .map((member) => ({
      key: keyOf(member),
      stalled: core.stalled.has(keyOf(member)) ? 1 : 0,
      reluctant: member.preference === 'normal' ? 0 : 1,
      match: core.peers.get(keyOf(member))?.match ?? 0,
    }))
    .sort((a, b) => a.stalled - b.stalled || a.reluctant - b.reluctant || b.match - a.match)
    .map(({ key }) => key);
}

/**
 * Starts a transfer to the voter with this id or key, or to the best one if null. Returns the reason for a
 * refusal, or null.
 */
export function beginTransfer(
  core: Core,
  node: string | null,
  may: (key: MemberKey) => boolean = () => true,
): string | null {
  if (core.role !== 'leader') return 'this node is not the leader';
  const { voters } = core.log.configuration;
  const named =
    node === null ? undefined : voters.find((member) => matchesKeyOrId(keyOf(member), member.id, node));
  if (node !== null && named === undefined) return `${node} is not a voter`;
  const to = named === undefined ? null : keyOf(named);
  if (to === core.options.self) return 'this node is already the leader';
  if (core.transfer !== null) {
    return core.transfer.to === to || to === null ? null : 'leadership is being transferred to another node';
  }
  const [best] = rankSuccessors(core, (key) => may(key) && (to === null || key === to));
  if (best === undefined) {
    if (to !== null && core.stalled.has(to)) return `${to} is stalled`;
    return to === null
      ? 'no other voter is up to date enough to lead'
      : `${to} is unreachable or too far behind`;
  }
  const stepMs = Math.max(core.disk.lastWriteMs, recentPause(core)?.ms ?? 0);
  const until = core.now + transferLimitMs(core.options, stepMs);
  core.transfer = { to: best, until, isTimeoutNowSent: false };
  emitLogLine(core, 'info', `transferring leadership to ${best}`);
  advanceTransfer(core);
  return null;
}

/** Asks the successor to campaign once it has the whole log. */
export function advanceTransfer(core: Core): void {
  const { transfer } = core;
  if (transfer === null || transfer.isTimeoutNowSent) return;
  const progress = core.peers.get(transfer.to);
  if (progress === undefined || progress.match < core.log.last.index) return;
  transfer.isTimeoutNowSent = true;
  // Voters ignore the lease in an election that a leadership transfer starts.
  endLease(core);
  send(core, transfer.to, { type: 'timeout-now', term: core.term });
}

/**
 * Abandons a transfer that has timed out. The successor may still campaign, which is an ordinary election.
 */
export function expireTransfer(core: Core): void {
  const { transfer } = core;
  if (transfer === null || core.now < transfer.until) return;
  emitLogLine(core, 'warn', `the leadership transfer to ${transfer.to} timed out`);
  core.transfer = null;
}

/** Returns true if this node may follow its leader's request to campaign without a pre-vote. */
export function mayTakeOver(core: Core, from: MemberKey): boolean {
  return (
    core.role === 'follower' &&
    core.leader === from &&
    core.session?.lacksEntries !== true &&
    !core.declinesLeadership &&
    !core.suspended &&
    canBeSuccessor(core, core.options.self, from) &&
    !core.disk.full &&
    isSelfVoter(core)
  );
}
