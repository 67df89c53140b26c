import type { MemberKey } from '@smalti/core';
import { keyOf, memberId } from '@smalti/core/internal';
import { voterSets } from '../observe/configurations.ts';
import type { Oracle } from '../observe/oracle.ts';

/**
 * Limits how many disks a group may lose permanently. A wiped disk returns as an incarnation that counts for
 * no quorum, and a corrupt one is no longer trusted, so no guarantee holds once more than a minority of
 * voters is lost. The budget is restored when the log replaces a lost incarnation. Learners count too,
 * because they may soon be voters.
 *
 * A torn sector looks like a corrupt one, so its disk counts as possibly lost until the node has confirmed
 * that it has all committed entries. While no disk is lost, any number of disks may have torn sectors,
 * because all nodes together can still elect a leader.
 */
export class FaultBudget {
  readonly #lostDisks = new Set<MemberKey>();
  readonly #tornLogs = new Set<MemberKey>();
  readonly #corruptStores = new Set<MemberKey>();
  /** The nodes that are about to stop voting, with the number of pending requests for each. */
  readonly #leavingVoters = new Map<string, number>();
  readonly #oracle: Oracle;
  readonly #hasAutopilot: boolean;

  /** @param autopilot whether leaders make membership changes automatically. */
  constructor(oracle: Oracle, autopilot: boolean) {
    this.#oracle = oracle;
    this.#hasAutopilot = autopilot;
  }

  /** Returns true if the node's disk may be lost now, and then counts it as lost. */
  tryLoseDisk(node: string): boolean {
    const { key } = this.#oracle.mirror(node);
    // A directory that was never opened holds no votes or acknowledged entries, so losing it is harmless.
    if (key === null || this.#lostDisks.has(key)) return true;
    if (!this.#fits(key)) return false;
    this.#lostDisks.add(key);
    return true;
  }

  /** True if the end of that node's log may be torn now. */
  mayTearLog(node: string): boolean {
    const { key } = this.#oracle.mirror(node);
    return key === null || this.#countLostDisks() === 0 || this.#fits(key);
  }

  /**
   * Records that the log was torn, or that the node may have lost acknowledged entries for another reason.
   */
  recordLogLoss(node: string): void {
    const { key } = this.#oracle.mirror(node);
    if (key !== null) this.#tornLogs.add(key);
  }

  /** Records that the node has recovered from a possible log loss (doubt). */
  recordRecovery(node: string): void {
    const { key } = this.#oracle.mirror(node);
    if (key !== null) this.#tornLogs.delete(key);
  }

  /**
   * Returns true if the node's checkpoints may be corrupted, and then counts them as corrupt. Most other
   * nodes must have intact ones.
   */
  tryCorrupt(node: string): boolean {
    const { key } = this.#oracle.mirror(node);
    if (key === null || !this.#fits(key, [], this.#corruptStores)) return false;
    this.#corruptStores.add(key);
    this.#oracle.checkpoints.corruptNodes.add(node);
    return true;
  }

  /**
   * Like {@link tryCorrupt} for all these nodes, if no checkpoint is corrupt yet. The caller must corrupt
   * different chunks on each, and record them.
   */
  tryCorruptAll(nodes: readonly string[]): boolean {
    if (this.#corruptStores.size > 0 || this.#lostDisks.size > 0 || this.#divergedMembers.length > 0)
      return false;
    for (const { key } of nodes.map((node) => this.#oracle.mirror(node)))
      if (key !== null) this.#corruptStores.add(key);
    return true;
  }

  /** Returns true if the node's state may be corrupted. Most other nodes must have correct states. */
  mayFlipState(node: string): boolean {
    const { key } = this.#oracle.mirror(node);
    return key !== null && this.#fits(key);
  }

  /**
   * Returns true if these nodes may stop voting without the remaining voters exceeding their fault tolerance.
   */
  mayLeave(nodes: readonly string[]): boolean {
    return this.#fits(null, nodes);
  }

  /**
   * Records that these nodes are about to stop voting.
   * @returns a function to call once the outcome is known.
   */
  leave(nodes: readonly string[]): () => void {
    for (const node of nodes) this.#leavingVoters.set(node, (this.#leavingVoters.get(node) ?? 0) + 1);
    return () => {
      for (const node of nodes) this.#leavingVoters.set(node, (this.#leavingVoters.get(node) ?? 0) - 1);
    };
  }

  /** How many members' disks are lost. */
  #countLostDisks(): number {
    const members = this.#oracle.activeConfigurations.flatMap(
      ({ configuration: { voters, outgoing, learners } }) => [...voters, ...outgoing, ...learners].map(keyOf),
    );
    return members.filter((key) => this.#lostDisks.has(key)).length;
  }

  #fits(key: MemberKey | null, leavers: readonly string[] = [], others: Iterable<MemberKey> = []): boolean {
    const gone = new Set([...this.#lostDisks, ...this.#tornLogs, ...this.#divergedMembers, ...others]);
    if (key !== null) gone.add(key);
    const leaves = (node: string): boolean =>
      leavers.includes(node) || (this.#leavingVoters.get(node) ?? 0) > 0;
    return this.#oracle.activeConfigurations.every(({ configuration }) =>
      voterSets(configuration).every((list) => {
        // A leaving voter may also stay, so assume the worst: voters with lost disks stay, and healthy voters
        // leave.
        const staying = list.map(keyOf).filter((voter) => gone.has(voter) || !leaves(memberId(voter)));
        const counted = new Set([...staying, ...configuration.learners.map(keyOf)]);
        const min = staying.length - (this.#mayAutoDemote(list.length, staying.length) ? 1 : 0);
        return [...counted].filter((member) => gone.has(member)).length <= (min - 1) / 2;
      }),
    );
  }

  /** The members with corrupt states, whose checkpoint reports do not count. */
  get #divergedMembers(): readonly MemberKey[] {
    return this.#oracle.checkpoints.flippedNodes.flatMap((node) => this.#oracle.mirror(node).key ?? []);
  }

  /** Automatic membership changes demote one voter when the number of voters is even and greater than two. */
  #mayAutoDemote(from: number, to: number): boolean {
    const even = from - (from % 2);
    return this.#hasAutopilot && even >= 4 && even >= to;
  }
}
