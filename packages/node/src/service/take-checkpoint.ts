import { type Clock, invariant, SmaltiError } from '@smalti/core';
import type { GroupStatus } from '@smalti/raft';
import { catchUpHint } from '../gateway/catch-up-hint.ts';
import type { AnyGroup } from '../machine/node-machine.ts';
import type { KvCheckpoints } from './kv-checkpoints.ts';

/** How often the progress of a requested checkpoint is checked. */
const PROGRESS_CHECK_MS = 1_000;

/** Implements {@link KvCheckpoints.take}. */
export async function takeCheckpoint(
  group: AnyGroup,
  clock: Clock,
  { timeoutMs, quorumTimeoutMs = timeoutMs, signal }: Parameters<KvCheckpoints['take']>[0],
): Promise<void> {
  // The checkpoint includes the entries that this node has applied, so the node must first apply the
  // writes that other nodes have acknowledged.
  await readBarrier(group, clock, quorumTimeoutMs);
  const finished = new AbortController();
  const taken = group.checkpoints.take(AbortSignal.any([finished.signal, ...(signal ? [signal] : [])]));
  try {
    await waitWhileProgressing(taken, group, clock, timeoutMs, quorumTimeoutMs);
  } finally {
    finished.abort();
  }
}

/** Waits for `taken` as long as the checkpoint makes progress. */
async function waitWhileProgressing(
  taken: Promise<unknown>,
  group: AnyGroup,
  clock: Clock,
  timeoutMs: number,
  quorumTimeoutMs: number,
): Promise<void> {
  let last = { stage: '', at: clock.now() };
  while (!(await resolvesWithin(taken, clock, Math.min(timeoutMs, PROGRESS_CHECK_MS)))) {
    const { open = null, cutting = null } = group.status().checkpoints ?? {};
    // This node cannot see the progress of the other nodes. The leader abandons the checkpoint after
    // `abandonMs`, which rejects `taken`.
    const waitsForOthers = open !== null && cutting === null;
    if (waitsForOthers) await readBarrier(group, clock, quorumTimeoutMs);
    const stage = cutting === null ? '' : `${cutting.marker.index} ${cutting.bytes}`;
    if (waitsForOthers || stage !== last.stage) last = { stage, at: clock.now() };
    else if (clock.now() - last.at >= timeoutMs) {
      const message = `timed out: the checkpoint made no progress for ${timeoutMs} ms; check the disk and the log of this node`;
      throw new SmaltiError('TIMEOUT', message + catchUpHint(group.status()));
    }
  }
}

/**
 * Resolves when this node has applied everything that was acknowledged before the call. This needs a quorum.
 */
async function readBarrier(group: AnyGroup, clock: Clock, timeoutMs: number): Promise<void> {
  invariant(group.readBarrier !== undefined, 'the group of a node has a read barrier');
  const late = new AbortController();
  const timer = clock.setTimer(timeoutMs, () => late.abort(barrierTimeoutError(group.status(), timeoutMs)));
  try {
    await group.readBarrier({ signal: late.signal, timeoutMs });
  } catch (error) {
    throw late.signal.aborted ? late.signal.reason : error;
  } finally {
    timer.cancel();
  }
}

function barrierTimeoutError(status: GroupStatus, timeoutMs: number): SmaltiError {
  const awaited =
    status.voter && status.members.length === 1 ? "this node's log" : 'a majority of the voters';
  const cause = status.stall
    ? `because this node is stalled: it waits for ${status.stall.waitsFor}`
    : `waiting for ${awaited}, which a checkpoint needs${catchUpHint(status)}`;
  return new SmaltiError('TIMEOUT', `timed out after ${timeoutMs} ms ${cause}`);
}

function resolvesWithin(work: Promise<unknown>, clock: Clock, ms: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = clock.setTimer(ms, () => resolve(false));
    void work.then(() => resolve(true), reject).finally(() => timer.cancel());
  });
}
