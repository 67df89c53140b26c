import { type CloseOptions, Collections } from '@smalti/collections';
import type { Logger, SmaltiError } from '@smalti/core';
import type { KvGroup, Member } from '@smalti/node';
import { gatewayOf, guardedGroup } from '@smalti/node/internal';
import { nodeClock, nodeRandom } from '@smalti/platform-node';
import { clientOf } from './open-collections.ts';

/** Where a process serves clients, with the ports that were free if any were asked for; null for nowhere. */
export interface SmaltiServers {
  readonly redis: string | null;
  readonly http: string | null;
}

/** This process's part in a group, and the collections in it. */
export class Smalti extends Collections implements AsyncDisposable {
  /** All that the group offers: members, status, events, checkpoints. */
  readonly group: KvGroup;
  readonly servers: SmaltiServers;
  /** Resolves if this process can take part no more, with the reason: a broken disk, say, or that the group has removed it. */
  readonly failed: Promise<SmaltiError>;
  readonly #member: Member;

  /** For `openSmalti`. */
  constructor(member: Member, logger: Logger) {
    const platform = { clock: nodeClock, random: nodeRandom, logger };
    super(clientOf(member, platform));
    const { resp, http } = member.node;
    this.group = guardedGroup(member.group, gatewayOf(member));
    this.servers = { redis: resp || null, http: http || null };
    this.failed = Promise.race([member.failed, member.removed]);
    this.#member = member;
  }

  /**
   * Ends what is done under locks and with jobs, as it is with {@link Collections.close}; lets another process lead, if this one does;
   * answers what clients of its servers have asked, and lets go of everything. What was acknowledged stays.
   */
  override async close(options?: CloseOptions): Promise<void> {
    await super.close(options);
    await this.#member.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}
