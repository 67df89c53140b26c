import type { SmaltiError } from '@smalti/core';
import { keyOf, membersOf } from '@smalti/core/internal';
import type { GroupStatus } from '@smalti/raft';
import { SimRandom } from '@smalti/simulator';
import type { Position } from '../observe/skips.ts';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';

/** The polling intervals in milliseconds. The operator polls slowly unless a state machine has failed. */
const POLL_INTERVAL_MS = 50;
const IDLE_POLL_MS = 250;
const TIMEOUT_MS = 2_000;
/** Each run picks one of these values as its maximum pause between two node restarts, in milliseconds. */
const MAX_PAUSES_MS = [100, 500, 2_000] as const;
/**
 * The probability of each optional action per poll. At the end of a run the optional actions are always
 * taken.
 */
const OPTIONAL_ACTION_PROBABILITY = 0.002;
const SKIP_PROBABILITY = 0.2;
/** The probability of requesting a checkpoint after a command has failed and before it is skipped. */
const CHECKPOINT_PROBABILITY = 0.3;
/** The fraction of skip requests that are deliberately invalid. */
const INVALID_SKIP_SHARE = 0.1;
/**
 * The probability of restarting other nodes with a corrected program just before the operator asks to skip
 * the failed command.
 */
const EARLY_FIX_PROBABILITY = 0.5;

/**
 * Simulates an operator who handles state machine failures by skipping commands that no replica can apply,
 * restarting nodes, and deploying corrected programs. The operator never skips a command that a former member
 * has applied. The group cannot detect that case; only an operator can.
 */
export class Operator {
  readonly counts = { refused: 0 };
  /** If true, every useful action is taken immediately. */
  actsAtOnce = false;
  readonly #world: World;
  readonly #random: SimRandom;
  readonly #pauseMs: number;
  /** No node is restarted before this time. */
  #nextRestartAt = 0;

  constructor(world: World) {
    this.#world = world;
    this.#random = new SimRandom(`operator ${world.settings.seed}`);
    this.#pauseMs = this.#random.pick(MAX_PAUSES_MS);
  }

  /** True if no node needs the operator. */
  get isDone(): boolean {
    return this.#world.members.every(({ live }) => {
      const status = live?.status();
      return status === undefined || !hasStoppedApplying(status);
    });
  }

  begin(): void {
    const { sim } = this.#world;
    const look = (): void => {
      sim.schedule(this.#act() ? POLL_INTERVAL_MS : IDLE_POLL_MS, 'operator', look);
    };
    look();
  }

  /** @returns whether there is work left. */
  #act(): boolean {
    let failed: Position | null = null;
    const waiting: { readonly member: Member; readonly leads: boolean }[] = [];
    const busy = this.#world.members.filter(({ live }) => live !== null && hasStoppedApplying(live.status()));
    for (const member of busy) {
      const status = member.live?.status();
      if (status === undefined) continue;
      const { machineFailure, role } = status;
      if (needsRestart(status)) waiting.push({ member, leads: role === 'leader' });
      else if (machineFailure === null) continue;
      else if (this.#needsFix(machineFailure.at)) this.#deployFix(member);
      // Prefer the leader's failure: other nodes may have failed at an earlier entry, and be waiting for the
      // leader's restart.
      else if (failed === null || role === 'leader') failed = machineFailure.at;
    }
    this.#restartNext(waiting);
    if (failed !== null && this.#random.chance(CHECKPOINT_PROBABILITY))
      this.#leader?.live?.checkpoints.take().catch(() => {});
    if (failed !== null && this.#decidesToAct(SKIP_PROBABILITY)) this.#requestSkip(failed);
    return busy.length > 0;
  }

  /** Restarts nodes one at a time, the leader first. At the end of a run it restarts all at once. */
  #restartNext(waiting: readonly { readonly member: Member; readonly leads: boolean }[]): void {
    const { now } = this.#world.sim;
    const [first, ...others] = waiting.toSorted((a, b) => Number(b.leads) - Number(a.leads));
    if (first === undefined || (now < this.#nextRestartAt && !this.actsAtOnce)) return;
    this.#nextRestartAt = now + this.#random.between(0, this.#pauseMs);
    this.#restart(first.member);
    if (this.actsAtOnce) for (const { member } of others) this.#restart(member);
  }

  #decidesToAct(share: number): boolean {
    return this.actsAtOnce || this.#random.chance(share);
  }

  #needsFix(at: Position): boolean {
    const { oracle, settings } = this.#world;
    if (settings.poison?.mends === true && this.#random.chance(OPTIONAL_ACTION_PROBABILITY)) return true;
    // A node has applied the command, so deploying a corrected program is ultimately the only remedy.
    return oracle.skips.appliersOf(at).size > 0 && this.#decidesToAct(OPTIONAL_ACTION_PROBABILITY);
  }

  #deployFix(member: Member): void {
    this.#world.programs.fixPoison(member.id);
    this.#restart(member);
  }

  #restart(member: Member): void {
    this.#world.kill(member);
    this.#world.bootAfter(member, this.#random.between(0, 300), `start ${member.id} again`);
  }

  get #leader(): Member | undefined {
    return this.#world.members.find(({ live }) => live?.status().role === 'leader');
  }

  /**
   * Returns true if a former member or an earlier incarnation applied the command. A skip request does not
   * consult such nodes, although they may have given a client the command's result.
   */
  #wasAppliedElsewhere(at: Position): boolean {
    const { oracle } = this.#world;
    const members = new Set(
      oracle.activeConfigurations.flatMap(({ configuration }) => membersOf(configuration).map(keyOf)),
    );
    return [...oracle.skips.appliersOf(at)].some((key) => !members.has(key));
  }

  #requestSkip(at: Position): void {
    const { members, oracle, settings } = this.#world;
    const leader = this.#leader;
    if (leader === undefined || this.#wasAppliedElsewhere(at)) return;
    const isRash =
      settings.poison?.mends === true && !this.actsAtOnce && this.#random.chance(EARLY_FIX_PROBABILITY);
    const others = isRash ? members.filter((each) => each !== leader && each.live !== null) : [];
    for (const other of others) if (this.#random.chance(0.7)) this.#deployFix(other);
    const wrong = this.#random.chance(INVALID_SKIP_SHARE);
    const whom = wrong ? this.#random.pick(members.filter(({ live }) => live !== null)) : leader;
    const index = wrong ? at.index + this.#random.pick([-1, 0, 1]) : at.index;
    const { group } = whom;
    group?.skip(index, { reason: 'the operator wants it', timeoutMs: TIMEOUT_MS }).then(
      (skipped) => {
        if (!oracle.mayBeCommitted(skipped.at.index, skipped.at.term))
          oracle.violate('answers are honest', `${whom.id} says that entry ${index} is skipped`);
      },
      ({ code, details }: SmaltiError) => {
        this.counts.refused += 1;
        const { reason, members: named } = details as { reason?: string; members?: readonly string[] };
        if (this.actsAtOnce && code === 'SKIP_REFUSED' && reason === 'not-all-failed')
          this.#removeLostMembers(leader, named ?? []);
      },
    );
  }

  /**
   * Removes members whose state machine has not failed on the command and never will: permanently lost nodes,
   * and incarnations whose disk is gone.
   */
  #removeLostMembers(leader: Member, named: readonly string[]): void {
    const { oracle } = this.#world;
    const members = oracle.activeConfigurations.flatMap(({ configuration }) => membersOf(configuration));
    const lost = members.find((member) => {
      const { id } = member;
      return named.includes(id) && (this.#world.member(id).lost || oracle.mirror(id).key !== keyOf(member));
    });
    if (lost === undefined) return;
    const node = keyOf(lost);
    this.#world.note(`${node.slice(0, 7)} is gone for good, and is removed`);
    leader.live?.members.change([{ type: 'remove', node }], { timeoutMs: TIMEOUT_MS }).catch(() => {});
  }
}

/** Returns true if a member's state machine has stopped applying. Removed nodes are ignored. */
function hasStoppedApplying({ machineFailure, trouble }: GroupStatus): boolean {
  return machineFailure !== null && trouble?.includes('was removed') !== true;
}

/**
 * Returns true if the node needs a restart: either the command that it failed on has been skipped, or it
 * applied a command that was later skipped.
 */
function needsRestart({ trouble }: GroupStatus): boolean {
  return trouble?.includes('start this node again') === true;
}
