import {
  type Clock,
  type CommittedLog,
  type Cursor,
  type Entry,
  type ErrorCode,
  type GroupId,
  isSnapshotStateMachine,
  type SmaltiError,
  type StateMachine,
  toIndex,
} from '@smalti/core';
import {
  type AncestryPort,
  type ClientSessionId,
  type CommandId,
  sessionIdOf,
  sessionKeyOf,
  toClientSessionId,
} from '@smalti/core-internal';
import { createAncestryPort } from '../ancestry/ancestry-keeper.ts';
import type { Checkpoints, TakenCheckpoint } from '../api/checkpoints.ts';
import { resolveActionDrainMs } from '../api/defaults.ts';
import { callError, errorWithCause, indexPassedError } from '../api/errors.ts';
import type { EventOptions, GroupEvent } from '../api/events.ts';
import type { CommandOutcome, Group, GroupHandle, GroupStatusSource, SessionOptions } from '../api/group.ts';
import type { Members } from '../api/members.ts';
import type { GroupMemory } from '../api/memory.ts';
import type { CallOptions } from '../api/options.ts';
import type { GroupQuestions } from '../api/questions.ts';
import type { SkipOptions, SkippedCommand } from '../api/skips.ts';
import type { GroupStatus } from '../api/status.ts';
import type { GroupTopics } from '../api/topics.ts';
import { checkCallOptions, checkSignal, resolveImmediately, waitFor } from '../api/wait-for.ts';
import type { When } from '../api/when.ts';
import { awaitCallback } from '../async/await-callback.ts';
import { Handle } from '../calls/handle.ts';
import { checkedId, type RequestKind, type Settle } from '../calls/request.ts';
import type { PeerTraffic } from '../peers/peer-traffic.ts';
import { eventStream } from '../status/events.ts';
import { GroupWhen } from '../status/when.ts';
import type { GroupRuntime } from './runtime.ts';
import { type BriefStatus, collectBriefStatus, collectStatus } from './status.ts';

/** The error codes that mean that a command's outcome is known, although it has no result. */
const KNOWN_OUTCOME_CODES: ReadonlySet<ErrorCode> = new Set(['REJECTED', 'COMMAND_SKIPPED', 'REPLY_GONE']);

interface GroupAncestry extends AncestryPort {
  /**
   * Makes this node log calendar time whenever it leads, even before the switch and for a state machine
   * without a calendar.
   */
  requireDates(): void;
}

/** Every group that `join` returns has these further members. They are only for Smalti's own packages. */
export interface GroupInternals {
  /** An archive reads and extends the ancestry of the group's log through this port. */
  readonly ancestry: GroupAncestry;
  /** The counts of the group's messages. */
  readonly traffic: Pick<PeerTraffic, 'read'>;
  /** Returns a few fields of `status()`, without building the others. */
  briefStatus(): BriefStatus;
  /**
   * Returns whether a checkpoint has a snapshot of the state, and a counter that grows as checkpoints
   * advance.
   */
  checkpointActivity(): { readonly hasSnapshot: boolean; readonly progressCount: number };
  /**
   * Returns a handle for lease renewals. Its commands overtake the queued commands of other handles, and only
   * its own limits can refuse them.
   */
  urgentHandle<Command, Query, Result>(
    this: Group<Command, Query, Result>,
  ): GroupHandle<Command, Query, Result>;
  /**
   * Begins the stop of a service, as `ActionDrain.stop` describes. `close()` does so too, but a node must
   * serve its actions' calls until they have ended.
   */
  drainActions(timeoutMs?: number): Promise<void> | null;
}

/** Returns a group of `join` with the type that shows its internal members. */
export function withInternals<Joined extends GroupStatusSource>(group: Joined): Joined & GroupInternals {
  return group as Joined & GroupInternals;
}

/** The public API of a group. */
export class GroupFacade<Command, Query, Result>
  extends Handle<Command, Query, Result>
  implements Group<Command, Query, Result>, GroupInternals
{
  readonly when: When;
  readonly checkpoints: Checkpoints;
  readonly log: CommittedLog;
  readonly ancestry: GroupAncestry;
  readonly #runtime: GroupRuntime;
  readonly #clock: Clock;
  readonly #onClosing: (closing: Promise<void>) => void;
  #isClosing = false;

  constructor(runtime: GroupRuntime, clock: Clock, onClosed: (closing: Promise<void>) => void) {
    super(runtime);
    this.#runtime = runtime;
    this.#clock = clock;
    this.#onClosing = onClosed;
    this.checkpoints = {
      list: () => runtime.replica?.checkpoints?.status().kept ?? [],
      take: (signal) => this.#takeCheckpoint(signal),
    };
    this.log = createCommittedLog(runtime);
    this.ancestry = {
      ...createAncestryPort(() => runtime.replica?.ancestry),
      requireDates: () => {
        runtime.needsDates = true;
        runtime.wake();
      },
    };
    this.when = new GroupWhen(runtime.events, runtime, clock);
  }

  get id(): GroupId {
    return this.#runtime.group;
  }

  handle(): GroupHandle<Command, Query, Result> {
    return new Handle(this.#runtime);
  }

  urgentHandle<Command, Query, Result>(): GroupHandle<Command, Query, Result> {
    return new Handle(this.#runtime, true);
  }

  get memory(): GroupMemory {
    return this.#runtime.memory;
  }

  get questions(): GroupQuestions {
    return this.#runtime.questions;
  }

  get topics(): GroupTopics {
    return this.#runtime.topics;
  }

  get members(): Members {
    return this.#runtime.membership.members;
  }

  skip(index: number, options: SkipOptions): Promise<SkippedCommand> {
    return this.#runtime.skip(index, options);
  }

  status(): GroupStatus {
    return collectStatus(this.#runtime);
  }

  checkpointActivity(): ReturnType<GroupInternals['checkpointActivity']> {
    const writer = this.#runtime.replica?.checkpoints?.writer;
    return { hasSnapshot: writer?.isIdle === false, progressCount: writer?.progressCount ?? 0 };
  }

  briefStatus(): BriefStatus {
    return collectBriefStatus(this.#runtime);
  }

  get traffic(): Pick<PeerTraffic, 'read'> {
    return this.#runtime.wire.traffic;
  }

  drainActions(timeoutMs?: number): Promise<void> | null {
    const ms = timeoutMs === undefined ? undefined : resolveActionDrainMs('timeoutMs', timeoutMs);
    return this.#runtime.actionDrain?.stop(ms) ?? null;
  }

  get time(): number | null {
    return this.#runtime.replica?.driver.clock.groupTime ?? null;
  }

  events(options: EventOptions = {}): AsyncIterable<GroupEvent> {
    return eventStream(this.#runtime.events, this.#clock, options);
  }

  outcome(id: CommandId, options: CallOptions = {}): Promise<CommandOutcome<Result>> {
    return new Promise((resolve, reject) => {
      const kind: RequestKind = { type: 'fill', id: checkedId(id), opening: null };
      this.#consumeSequence(kind, options, (error, settlement) => {
        const known = error === null || KNOWN_OUTCOME_CODES.has(error.code);
        if (known) this.#runtime.commands.releaseResult(id);
        if (error !== null) return reject(error);
        if (settlement === null) return resolve({ applied: false });
        const { results, last, term } = settlement;
        resolve({ applied: true, results: results as readonly Result[], at: { index: last, term } });
      });
    });
  }

  openSession(options: SessionOptions = {}): Promise<ClientSessionId> {
    return new Promise((resolve, reject) => {
      checkCallOptions(options, 'unknown');
      const session = toClientSessionId(options.id ?? sessionIdOf(this.#runtime.commands.randomSessionKey()));
      const opening = this.#runtime.applied().index;
      this.#consumeSequence({ type: 'fill', id: { session, sequence: 0 }, opening }, options, (error) =>
        error === null ? resolve(session) : reject(error),
      );
    });
  }

  closeSession(session: ClientSessionId): void {
    const { health, commands } = this.#runtime;
    if (health.acceptsCalls) commands.closeSession(sessionKeyOf(toClientSessionId(session)));
  }

  async #takeCheckpoint(signal: AbortSignal | undefined): Promise<TakenCheckpoint> {
    checkSignal(signal);
    const { health, replica } = this.#runtime;
    const refusal = health.refusal('none');
    if (refusal !== null) throw refusal;
    if (replica === null)
      throw callError('CHECKPOINT_FAILED', 'this node does not belong to a cluster yet', 'none');
    const { checkpoints } = replica;
    if (checkpoints === null) {
      const { machine } = this.#runtime;
      const text = isSnapshotStateMachine(machine)
        ? 'this node keeps no checkpoints: pass the checkpoints option to join'
        : `the state machine ${machine.descriptor.name} has no snapshots, which checkpoints need: implement createSnapshot, emptySnapshot and installSnapshot`;
      throw callError('BAD_OPTION', text, 'none');
    }
    const { at, root } = await checkpoints.take(signal);
    return { marker: at, root };
  }

  #consumeSequence(kind: RequestKind, options: CallOptions, settle: Settle): void {
    const runtime = this.#runtime;
    const refusal = runtime.health.refusal('unknown');
    if (refusal !== null) throw refusal;
    // An invalid request leaves the command's outcome unknown.
    checkCallOptions(options, 'unknown');
    runtime.commands.send([], kind, null, options, settle);
  }

  at<T>(
    index: number,
    read: (machine: StateMachine<Command, Query, Result>, at: Cursor) => T,
    options: CallOptions = {},
  ): Promise<T> {
    const runtime = this.#runtime;
    // Inside `apply`, the state is ahead of the applied index. A later index is watched at once, or the batch
    // could pass it.
    if (runtime.machine.isChanging && index === runtime.applied().index)
      return Promise.resolve().then(() => this.at(index, read, options));
    const late = (): SmaltiError => {
      const text = `timed out after ${options.timeoutMs} ms waiting for index ${index} to be applied; the applied index is ${runtime.applied().index}`;
      return errorWithCause('TIMEOUT', text, 'none', runtime.offlineReason());
    };
    return waitFor<T>(this.#clock, options, { outcome: 'none', timeoutError: late }, (resolve, reject) => {
      const wanted = toIndex(index);
      const refusal = runtime.health.refusal('none');
      if (refusal !== null) throw refusal;
      const now = runtime.applied();
      const readAt = (at: Cursor): T => {
        runtime.machine.finishBatch();
        if (runtime.machineFailure !== null) throw runtime.machineFailure;
        runtime.machine.checkReads();
        try {
          return read(runtime.machine.inner, at);
        } finally {
          runtime.machine.checkReads();
        }
      };
      if (now.index > wanted) throw indexPassedError(wanted, now);
      if (now.index === wanted) return resolveImmediately(resolve, readAt(now));
      const unwatch = runtime.watches.add(wanted, {
        reached: (at) => {
          try {
            resolve(readAt(at));
          } catch (error) {
            reject(error);
          }
        },
        skipped: (at) => reject(indexPassedError(wanted, at)),
      });
      const unlisten = runtime.events.listen((event) => {
        if (event.type === 'machine-failed') reject(event.error);
      }, reject);
      return () => {
        unwatch();
        unlisten();
      };
    });
  }

  override async close(): Promise<void> {
    const closing = this.#runtime.close();
    // By the time of a second call, the node may have joined this group again.
    if (!this.#isClosing) this.#onClosing(closing);
    this.#isClosing = true;
    await closing;
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}

function createCommittedLog(runtime: GroupRuntime): CommittedLog {
  const { log } = runtime.options;
  return {
    get base() {
      return log.base.index;
    },
    get commit() {
      return runtime.consensus.commit;
    },
    async read(first, maxBytes) {
      const { commit } = runtime.consensus;
      if (first <= log.base.index || first > commit) return [];
      const entries = await awaitCallback<readonly Entry[]>((done) =>
        log.read(toIndex(first), commit, maxBytes, done),
      );
      // A compaction can overtake the read.
      return entries[0]?.index === first ? entries : [];
    },
  };
}
