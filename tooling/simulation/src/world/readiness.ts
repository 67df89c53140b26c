import type { Group } from '@smalti/raft';
import type { KvCommand, KvResult } from './kv-machine.ts';

/**
 * Whether a node passes for ready: what `/readyz` of a node of the reference cluster answers, which follows the same promises.
 * Ends by itself when the group closes, and with its process.
 */
export class Readiness {
  ready = false;

  /** @param cameOnline is called each time that the node does. */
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
