import { type CloseOptions, Collections } from '@smalti/collections';
import type { Logger, SmaltiError } from '@smalti/core';
import type { KvGroup, Member } from '@smalti/node';
import { gatewayOf, guardedGroup } from '@smalti/node/internal';
import { nodeClock, nodeRandom } from '@smalti/platform-node';
import { clientOf } from './open-collections.ts';

/** The addresses of this process's servers, with the actual port where port 0 was given. Null if a server is not open. */
export interface SmaltiServers {
  readonly redis: string | null;
  readonly http: string | null;
}

/** This process's membership in a group, with the typed API. */
export class Smalti extends Collections implements AsyncDisposable {
  /** The Raft group: members, status, events and checkpoints. */
  readonly group: KvGroup;
  readonly servers: SmaltiServers;
  /** Resolves with the reason if this process cannot take part any more, for example after a disk failure or its removal from the group. */
  readonly failed: Promise<SmaltiError>;
  readonly #member: Member;

  /** `openSmalti` creates it. */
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
   * Drains locks and jobs as {@link Collections.close} describes. It then transfers leadership if this process leads, answers the pending
   * requests of its servers, and closes all ports and files. The process stays a member, and acknowledged writes are kept.
   */
  override async close(options?: CloseOptions): Promise<void> {
    await super.close(options);
    await this.#member.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}
