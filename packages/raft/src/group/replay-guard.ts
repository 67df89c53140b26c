import type { ClusterId, Cursor } from '@smalti/core';
import type { HandlerDigest } from '@smalti/core-internal';
import { describeReplayMismatch, quarantinedError, replayMismatchError } from '../api/errors.ts';
import { votersOf } from '../engine/state/quorum.ts';
import { ReplayCheck } from '../machine/replay-check.ts';
import type { SkipsInLog } from '../machine/skips-in-log.ts';
import type { GroupComponents } from './components.ts';

/** A node that needs a repair waits this many of its longest election timeouts for a leader. */
const REPAIR_TIMEOUT_ELECTIONS = 10;

/** Acts on a replay that has changed the state: it accepts the state, has it repaired, or stops the node. */
export class ReplayGuard {
  readonly check: ReplayCheck;
  /** True from a mismatch until the end of its event loop turn. No command may get a result meanwhile. */
  holdsApplying = false;
  readonly #group: GroupComponents;

  constructor(group: GroupComponents, digest: HandlerDigest, cluster: ClusterId, skipsInLog: SkipsInLog) {
    const { rollbackDetector, checkpoints, acceptsReplayedState } = group.options;
    this.#group = group;
    this.check = new ReplayCheck({
      digest,
      cluster,
      skipsInLog,
      isPaged: checkpoints?.paging != null,
      clock: group.platform.clock,
      record: rollbackDetector,
      onMismatch: (at) => {
        if (acceptsReplayedState) this.#accept(at);
        else this.#refuse(at);
        return acceptsReplayedState === true;
      },
    });
  }

  /** With a new checkpoint, the next start need not replay these commands again. */
  #accept(at: Cursor): void {
    const group = this.#group;
    group.note(
      'warn',
      `${describeReplayMismatch(at)}. The node keeps that state, because acceptReplayedState is set: remove the option again`,
    );
    // The checkpointer logs why a checkpoint has failed.
    group.platform.scheduler.endOfTurn(() => void group.replica?.checkpoints?.request().catch(() => {}));
  }

  /** Entries are applied during a step of the engine, so whatever needs another step waits. */
  #refuse(at: Cursor): void {
    const { health, reads, platform } = this.#group;
    const reason = { at, damage: null, isReplay: true };
    this.holdsApplying = true;
    health.quarantine(reason);
    reads.failAll(() => quarantinedError(reason, 'none'));
    platform.scheduler.endOfTurn(() => this.#repairOrStop(at));
  }

  #repairOrStop(at: Cursor): void {
    const group = this.#group;
    const { replica, health, consensus, options, self } = group;
    if (replica === null || health.isEnded) return;
    if (votersOf(consensus.configuration).every((key) => key === self))
      group.fail(replayMismatchError(at, 'the group has no other voter'));
    else if (replica.checkpoints === null || !options.sync.some(({ installs }) => installs === true))
      group.fail(replayMismatchError(at, 'this node cannot install a checkpoint of its peers'));
    else {
      replica.checkpoints.onReplayMismatch(at, REPAIR_TIMEOUT_ELECTIONS * options.timing.electionMaxMs);
      // The node learns from the later entries how its request for a checkpoint has ended.
      this.holdsApplying = false;
      replica.applier.advance(consensus.commit);
    }
  }
}
