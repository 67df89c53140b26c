import type { Group } from '@smalti/raft';
import type { KvCommand, KvResult } from './kv-machine.ts';

/**
 * Tracks whether a node is ready, using the same promises as `/readyz` in the reference cluster. It stops when the group
 * closes or the process ends.
 */
export class Readiness {
  ready = false;

  /** @param cameOnline called each time the node comes online. */
  constructor(group: Group<KvCommand, string, KvResult>, cameOnline: () => void) {
    void this.#follow(group, cameOnline);
  }

  async #follow({ when }: Group<KvCommand, string, KvResult>, cameOnline: () => void): Promise<void> {
    try {
      for (;;) {
        await when.online();
        this.ready = true;
        cameOnline();
        await when.offline();
        this.ready = false;
      }
    } catch {
      this.ready = false;
    }
  }
}
