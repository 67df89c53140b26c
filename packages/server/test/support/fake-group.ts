import {
  type CommittedLog,
  type Cursor,
  cursor,
  type GroupId,
  SmaltiError,
  silentMeter,
  toGroupId,
  toIndex,
} from '@smalti/core';
import { type ClientSessionId, toClientSessionId } from '@smalti/core-internal';
import { type KvCommand, KvMachine, type KvQuery, type KvResult } from '@smalti/keyspace';
import {
  type ArchiveStatus,
  CommandTimes,
  Gateway,
  type KvGroup,
  type KvHandle,
  type KvService,
  TopicBroker,
  WorkerCounts,
} from '@smalti/node/internal';
import { NodeScheduler, nodeClock, nodeRandom } from '@smalti/platform-node';
import type {
  Answer,
  Answerer,
  CallOptions,
  Checkpoints,
  CommandOptions,
  CommandOutcome,
  Consistency,
  Done,
  EventOptions,
  Executed,
  ExecutedMany,
  Fed,
  GroupEvent,
  GroupMemory,
  GroupQuestions,
  GroupStatus,
  GroupTopics,
  MemberChange,
  Members,
  SkipOptions,
  SkippedCommand,
  When,
} from '@smalti/raft';
import type { GroupInternals } from '@smalti/raft/internal';
import { CheckedMachine } from '@smalti/raft/internal';

/** A one-node group without a log, for server tests in which the log does not matter. */
export class FakeGroup implements KvGroup, GroupInternals {
  readonly id: GroupId = toGroupId('0'.repeat(64));
  readonly machine = new KvMachine();
  applied = 0;
  /** The session sequence numbers that commands carried. */
  readonly numbers: string[] = [];
  /** How often a handle was closed. */
  closed = 0;
  /** The group time of the next command. */
  time = Date.now();
  /** The state machine's versions. */
  machineVersion = { inForce: 7, newest: 7 };
  /** The errors with which the next calls fail, before they have any effect. */
  readonly failures: SmaltiError[] = [];
  /** The maximum staleness of the local state. */
  ageMs: number | null = 7;
  /** While true, replies are held back. */
  held = false;
  #queue: (() => void)[] = [];
  #indexWaiters = new Map<number, (() => void)[]>();

  leader = 'n1';

  readonly memory: GroupMemory = { full: [], tightest: null, report: () => {} };
  readonly log: CommittedLog = { base: toIndex(0), commit: toIndex(0), read: async () => [] };
  readonly ancestry = { current: () => null } as GroupInternals['ancestry'];
  readonly traffic = {
    read: () => ({ sentMessages: 0, sentBytes: 0, receivedMessages: 0, receivedBytes: 0 }),
  };

  /** The group has no other members, so its messages never wait. */
  readonly topics: GroupTopics = {
    maxMessageBytes: Number.POSITIVE_INFINITY,
    hasBacklog: false,
    listen() {},
    announce() {},
    peers: () => [],
    whenAnnounced: (_, done) => done(null),
    whenUncongested: (_, done) => done(),
    whenFlushed: (_, done) => done(),
    whenReceived: (_, done) => done(),
  };

  /** The answers of other nodes' applications, by node and question. The questions asked are recorded too. */
  readonly answers = new Map<string, string>();
  readonly questioned: string[] = [];
  /** Answers questions from other nodes' applications. */
  answerer: Answerer = () => null;

  readonly questions: GroupQuestions = {
    answerBy: (answerer) => {
      this.answerer = answerer;
    },
    ask: async (peer, question) => {
      const asked = `${peer} ${Buffer.from(question)}`;
      this.questioned.push(asked);
      const answer = this.answers.get(asked);
      return answer === undefined ? null : Buffer.from(answer);
    },
  };

  readonly checkpoints: Checkpoints = {
    list: () => [],
    take: () => Promise.reject(new SmaltiError('BAD_OPTION', 'this node keeps no checkpoints')),
  };

  get when(): When {
    const led = async (): Promise<void> => {
      this.waits++;
    };
    const when: Partial<When> = {
      leaderIs: led,
      leaderChanged: async () => {
        this.leader = 'n2';
        await led();
        return this.leader as never;
      },
    };
    return when as When;
  }

  /** The number of calls that waited for a new leader. */
  waits = 0;

  /** The membership requests, in order. */
  readonly asked: (readonly [readonly MemberChange[] | 'init' | 'transfer' | 'skip', unknown, unknown?])[] =
    [];

  /** Fails with the next of `failures`, and changes nothing. */
  get members(): Members {
    const ask = async (...asked: (typeof this.asked)[number]): Promise<never> => {
      this.asked.push(asked);
      const error = this.failures.shift();
      if (error !== undefined) throw error;
      return 7 as never;
    };
    const members: Partial<Members> = {
      change: (changes, options) => ask(changes, options),
      transfer: (to, options) => ask('transfer', to, options),
      init: (options) => ask('init', options),
    };
    return members as Members;
  }

  /** Fails with the next of `failures`, and skips nothing. */
  async skip(index: number, options: SkipOptions): Promise<SkippedCommand> {
    this.asked.push(['skip', index, options]);
    const error = this.failures.shift();
    if (error !== undefined) throw error;
    const { reason } = options;
    return { entry: cursor(2, index), at: cursor(3, index + 5), by: 'n1' as never, reason };
  }

  handle(): KvHandle {
    return this;
  }

  urgentHandle(): never {
    return this as never;
  }

  submit(command: KvCommand, done: Done<Executed<KvResult>>, { as, through }: CommandOptions = {}): void {
    this.#defer(() => {
      const error = this.failures.shift();
      if (error !== undefined) return done(error, null);
      if (as !== undefined) this.numbers.push(`${as.session} ${as.sequence} ${through}`);
      const { commands } = this.machine;
      const context = { time: this.time, version: this.machineVersion.inForce };
      const result = this.machine.apply(commands.decode(commands.encode(command)), context);
      this.applied++;
      done(null, { result, at: cursor(2, this.applied) });
      for (const look of this.#indexWaiters.get(this.applied) ?? []) look();
    });
  }

  ask(query: KvQuery, done: Done<Answer<KvResult>>): void {
    this.#defer(() => {
      const error = this.failures.shift();
      if (error !== undefined) return done(error, null);
      done(null, { result: this.machine.query(query), at: cursor(2, this.applied), ageMs: 0 });
    });
  }

  execute(command: KvCommand, options?: CommandOptions): Promise<Executed<KvResult>> {
    return toPromise((done) => this.submit(command, done, options));
  }

  /** Additional fields of the status. */
  readonly extraStatus: {
    members: unknown[];
    bonds: unknown[];
    refusals?: unknown[];
    stall?: GroupStatus['stall'];
    tooOld?: string;
  } = { members: [], bonds: [] };

  /** The catch-up progress in the status. */
  sync: GroupStatus['sync'] = null;
  kept: GroupStatus['checkpoints'] = null;

  async readBarrier(options?: CallOptions): Promise<Cursor> {
    return (await this.query({ op: 'dbsize' }, 'strong', options)).at;
  }

  query(query: KvQuery, consistency: Consistency, _options?: CallOptions): Promise<Answer<KvResult>> {
    const { ageMs } = this;
    const fresh = typeof consistency !== 'string' && ageMs !== null && ageMs <= consistency.maxAgeMs;
    if (consistency === 'weak' || fresh) {
      const error = this.failures.shift();
      if (error !== undefined) return Promise.reject(error);
      return Promise.resolve({ result: this.machine.query(query), at: cursor(2, this.applied), ageMs });
    }
    return toPromise((done) => this.ask(query, done));
  }

  /** The events to emit. Null ends the stream. */
  readonly pendingEvents: (GroupEvent | null)[] = [];
  readers = 0;

  async *events({ signal }: EventOptions = {}): AsyncIterable<GroupEvent> {
    this.readers++;
    for (;;) {
      const event = this.pendingEvents.shift();
      if (event === null || signal?.aborted) break;
      if (event !== undefined) yield event;
      else await new Promise((resolve) => setImmediate(resolve));
    }
    this.readers--;
  }

  ready(): Promise<void> {
    throw new Error('not here');
  }

  executeMany(): Promise<ExecutedMany<KvResult>> {
    throw new Error('not here');
  }

  outcome(): Promise<CommandOutcome<KvResult>> {
    throw new Error('not here');
  }

  openSession(): Promise<ClientSessionId> {
    const error = this.failures.shift();
    return error === undefined
      ? Promise.resolve(toClientSessionId('0123456789abcdef'.repeat(2)))
      : Promise.reject(error);
  }

  closeSession(): void {}

  drainActions(): null {
    return null;
  }

  checkpointActivity() {
    return { hasSnapshot: false, progressCount: 0 };
  }

  briefStatus() {
    const status = this.status();
    return { ...status, machineVersion: { ...status.machineVersion, isSettled: true } };
  }

  feed(): Promise<Fed> {
    throw new Error('not here');
  }

  feedMany(): Promise<Fed> {
    throw new Error('not here');
  }

  status(): GroupStatus {
    return {
      id: 'n1',
      incarnation: 'ab'.repeat(16),
      boot: 'cd'.repeat(8),
      group: this.id,
      cluster: 'ef'.repeat(16),
      role: 'leader',
      term: 2,
      leader: this.leader,
      committed: cursor(2, this.applied),
      applied: cursor(2, this.applied),
      log: { first: 1, last: this.applied, bytes: 123 },
      refusals: [],
      ...this.extraStatus,
      voter: true,
      trouble: null,
      doubt: false,
      ageMs: this.ageMs,
      pending: { commands: 0, commandBytes: 0, reads: 0 },
      clock: { groupTime: this.time, aheadMs: 0 },
      sync: this.sync,
      checkpoints: this.kept,
      machineVersion: this.machineVersion,
    } as unknown as GroupStatus;
  }

  at<T>(
    index: number,
    look: (machine: KvMachine, at: Answer<unknown>['at']) => T,
    options?: CallOptions,
  ): Promise<T> {
    if (index < this.applied) {
      return Promise.reject(new SmaltiError('INDEX_PASSED', `index ${index} was passed`));
    }
    return new Promise((resolve, reject) => {
      const now = (): void => resolve(look(this.machine, cursor(2, index)));
      if (index === this.applied) return now();
      this.#indexWaiters.set(index, [...(this.#indexWaiters.get(index) ?? []), now]);
      setTimeout(() => reject(new SmaltiError('TIMEOUT', 'no such index yet')), options?.timeoutMs ?? 10_000);
    });
  }

  /** Delivers the held replies. */
  release(): void {
    this.held = false;
    const queue = this.#queue;
    this.#queue = [];
    for (const work of queue) work();
  }

  close(): Promise<void> {
    this.closed++;
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #defer(work: () => void): void {
    this.#queue.push(work);
    setImmediate(() => {
      if (!this.held) this.release();
    });
  }
}

/** A service on a fake group. */
export function fakeService(group: FakeGroup): { -readonly [Name in keyof KvService]: KvService[Name] } {
  const service: Omit<KvService, 'gateway' | 'broker'> = {
    node: {
      id: 'n1',
      version: '0.0.0',
      listen: '127.0.0.1:9001',
      resp: '127.0.0.1:7001',
      http: '127.0.0.1:8001',
    },
    machine: group.machine,
    group,
    opened: () => Promise.resolve(),
    checkpoints: null,
    online: true,
    awaitedPeers: null,
    checkedMachine: CheckedMachine.of(group.machine),
    workerCounts: new WorkerCounts(),
    scheduler: new NodeScheduler(),
    ports: { clock: nodeClock, random: nodeRandom },
    exposed: null,
    memory: null,
    disk: null,
    fileLoss: null,
    loading: null,
    waitsForDirectory: false,
    electionMinMs: undefined,
    notifyKeyspaceEvents: undefined,
    sentinelNames: undefined,
    clientQueryTimeoutMs: undefined,
    tls: null,
    overview: { look: () => null, wasNamedMaster: false },
    times: new CommandTimes(),
    metrics: { meter: silentMeter, text: async () => '' },
    traffic: null,
    audit: null,
    archive: null,
    recordOrder() {},
    plugins: { status: [] },
    tracer: null,
    rehearsal: null,
  };
  // The gateway and the broker read this very object, so they see the fields that a test replaces.
  const gated = Object.assign(service, { gateway: new Gateway(service) });
  return Object.assign(gated, { broker: new TopicBroker(gated) });
}

export const DISK_STALL = { work: 'store', waitsFor: 'its disk', ms: 6_000 } as const;

/** Returns the status of an archive about which nothing is known, with some fields replaced. */
export function archiveStatus(changes: Partial<ArchiveStatus> = {}): ArchiveStatus {
  const unknown = { index: null, ageMs: null, bytes: null, error: null };
  const counts = { uploads: { done: 0, failed: 0 }, sentBytes: 0, receivedBytes: 0 };
  return { location: 's3://b/p', ...unknown, ...counts, ...changes };
}

function toPromise<T>(start: (done: Done<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    start((error, value) => (value === null ? reject(error ?? new Error('no value')) : resolve(value)));
  });
}
