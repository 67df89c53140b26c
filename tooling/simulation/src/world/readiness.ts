import type { Term } from '@smalti/core';
import type { Group } from '@smalti/raft';
import type { KvCommand, KvResult } from './kv-machine.ts';

/**
 * Tracks whether a node is ready, using the same conditions as `/readyz` in the reference cluster. It stops
 * when the group closes or the process ends.
 */
export class Readiness {
  ready = false;

  /** @param cameOnline called each time the node comes online, with the term in which it did. */
  constructor(group: Group<KvCommand, string, KvResult>, cameOnline: (term: Term) => void) {
    void this.#trackOnlineState(group);
    this.#reportOnline(group, cameOnline).catch(() => {});
  }

  /**
   * Take the term from the group's events and not from its status. By the time a promise's callback runs, the
   * status may show a later term.
   */
  async #reportOnline(
    group: Group<KvCommand, string, KvResult>,
    cameOnline: (term: Term) => void,
  ): Promise<void> {
    let { term } = group.status();
    for await (const event of group.events()) {
      if (event.type === 'role' || event.type === 'leader') term = event.term;
      else if (event.type === 'online' && event.online) cameOnline(term);
    }
  }

  async #trackOnlineState({ when }: Group<KvCommand, string, KvResult>): Promise<void> {
    try {
      for (;;) {
        await when.online();
        this.ready = true;
        await when.offline();
        this.ready = false;
      }
    } catch {
      this.ready = false;
    }
  }
}
