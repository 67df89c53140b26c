import { type CloseOptions, Collections } from '@smalti/collections';
import type { Logger, SmaltiError } from '@smalti/core';
import type { OptionNames } from '@smalti/core-internal';
import type { KvGroup } from '@smalti/node';
import { guardedGroup } from '@smalti/node/internal';
import type { Member } from '@smalti/node/internal/types';
import { createKeyspaceClient } from './keyspace-client.ts';
import { checkShapes } from './option-shapes.ts';

/**
 * The addresses of this process's servers, with the actual port if port 0 was requested. A field is null if
 * that server is not open.
 */
export interface SmaltiServers {
  readonly redis: string | null;
  readonly http: string | null;
}

/** Options for {@link Smalti.leave}. */
export interface LeaveOptions {
  /**
   * How long to wait for a learner that can replace this process as a voter, in milliseconds. Default 10,000.
   */
  readonly timeoutMs?: number;
  /** Leaves without a replacement if none is ready, so that the group has one voter fewer. Default false. */
  readonly force?: boolean;
  /** Aborting this signal ends the wait for a replacement. */
  readonly signal?: AbortSignal;
  /** How long locks and jobs may take to drain after leaving, like the `timeoutMs` option of `close`. */
  readonly drainMs?: number;
}

const LEAVE_OPTIONS: OptionNames<LeaveOptions> = {
  timeoutMs: true,
  force: true,
  signal: true,
  drainMs: true,
};

/** This process's membership in a group, with the typed API. */
export class Smalti extends Collections implements AsyncDisposable {
  /** The Raft group: members, status, events and checkpoints. */
  readonly group: KvGroup;
  /** The addresses at which this process serves Redis and HTTP clients. */
  readonly servers: SmaltiServers;
  /**
   * Resolves with the reason if this process can no longer take part, for example after a disk failure or its
   * removal from the group.
   */
  readonly failed: Promise<SmaltiError>;
  readonly #member: Member;

  /** Use `openSmalti` to create an instance. */
  constructor(member: Member, logger: Logger) {
    super(createKeyspaceClient(member, logger));
    const { resp, http } = member.node;
    this.group = guardedGroup(member.group, member.gateway);
    this.servers = { redis: resp || null, http: http || null };
    this.failed = Promise.race([member.failed, member.removed]);
    this.#member = member;
  }

  /**
   * Drains locks and jobs as {@link Collections.close} describes. It then transfers leadership if this
   * process leads, answers the pending requests of its servers, and closes all ports and files. A caught-up
   * learner replaces this process as a voter, but an `ephemeral` learner never replaces a member that is not
   * `ephemeral`. The process stays a member unless it is `ephemeral`, and acknowledged writes are kept.
   */
  override async close(options?: CloseOptions): Promise<void> {
    await super.close(options);
    await this.#member.close();
  }

  /**
   * Leaves the group for good, and closes. If this process is a voter, a caught-up learner is first promoted
   * in its place. If there is no such learner, the voter waits for one. It does not wait if the group already
   * has more voters than its target, the `voters` setting. Locks and jobs then drain as for `close`. To
   * rejoin, the process needs an empty directory.
   *
   * @throws SmaltiError `TIMEOUT` if no replacement was ready in time. The process then stays a member, and
   * stays open.
   */
  async leave(options: LeaveOptions = {}): Promise<void> {
    checkShapes('leave', options, LEAVE_OPTIONS);
    const { drainMs, ...others } = options;
    const drain = () => super.close(drainMs === undefined ? {} : { timeoutMs: drainMs });
    await this.#member.leave({ ...others, drain });
    await this.close();
  }

  /** Calls {@link close} at the end of an `await using` block. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}
