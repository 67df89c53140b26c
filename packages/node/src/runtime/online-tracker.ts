import { SmaltiError } from '@smalti/core';
import type { Group } from '@smalti/raft';

type TrackedGroup = Pick<Group<never, never, never>, 'when'>;

/** Tracks whether a group is online on this node. It stops when the group closes. */
export class OnlineTracker {
  /**
   * Resolves with the `REMOVED` error when this node is removed from the group; otherwise it never resolves.
   */
  readonly removed: Promise<SmaltiError>;
  #isOnline = false;

  /** @param changed called after each change. */
  constructor(group: TrackedGroup, changed: (online: boolean) => void) {
    this.removed = new Promise((resolve) => void this.#trackOnlineState(group, changed, resolve));
  }

  get online(): boolean {
    return this.#isOnline;
  }

  async #trackOnlineState(
    group: TrackedGroup,
    changed: (online: boolean) => void,
    removed: (why: SmaltiError) => void,
  ): Promise<void> {
    try {
      for (;;) {
        await group.when.online();
        this.#isOnline = true;
        changed(true);
        await group.when.offline();
        this.#isOnline = false;
        changed(false);
      }
    } catch (error) {
      this.#isOnline = false;
      // Any other error means that the group closed or the node stopped, which is reported elsewhere.
      if (error instanceof SmaltiError && error.code === 'REMOVED') removed(error);
    }
  }
}
