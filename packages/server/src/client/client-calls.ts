import { MAX_CALLS_PER_LANE, type Read, type Write } from '@smalti/client/internal';
import { type Cursor, SmaltiError, type Timer } from '@smalti/core';
import type { ClientSessionId, CommandId } from '@smalti/core-internal';
import type { KvCommand, KvQuery, KvResult } from '@smalti/keyspace';
import { Fifo, READ_BARRIER } from '@smalti/keyspace/internal';
import { type Gateway, SendWindow, usesKeyspace } from '@smalti/node/internal';
import type { Consistency, Executed, GroupHandle } from '@smalti/raft';
import { HANDSHAKE_MS, PAGED_READ_MS, transferMs } from '../shares/costs.ts';
import { deriveSessionId, SESSION_SECRET_BYTES } from '../shares/holder-privacy.ts';
import type { Tenant } from '../shares/tenant.ts';
import { type AcceptedCommand, acceptCommand, acceptQuery } from './accept-call.ts';
import { decodeCommand, decodeQuery, encodeKvResult, isNodeFault, toCallError } from './call-codec.ts';
import { BARRIER_QUERY, type ClientContext, type Outbox } from './client-context.ts';
import { type ClientRights, overloaded } from './client-rights.ts';
import type { ClientViews } from './client-views.ts';
import { GrantedJobs } from './granted-jobs.ts';
import { LimitedQueries } from './limited-queries.ts';
import type { QueryOutcome } from './query-limiter.ts';
import { type ServiceOutcome, ServiceQueries } from './service-queries.ts';

/** A longer query of a hand-written machine waits as bytes, because its objects can take 20 times as much. */
const MAX_KEPT_QUERY_BYTES = 4 * 1024;
/**
 * A command that needs a newer machine version than the active one waits this long, in case an upgrade is
 * just ending.
 */
const VERSION_WAIT_MS = 2_000;
/**
 * While the version is about to rise, it waits this long. The connection then ends, and the client resends
 * the command until its own timeout.
 */
const ACTIVATION_WAIT_MS = 5_000;
/** The maximum number of reads in flight. It limits the replies that a connection can postpone. */
const MAX_READS_IN_FLIGHT = 256;
/**
 * The same limit for a ticket holder's queries of a service. They share one queue with all others, and are
 * charged only after they have run.
 */
const MAX_LIMITED_SERVICE_READS = 16;
/** No write starts while this many replies wait for the queries or the stores of a service. */
const MAX_HELD_REPLIES = 1_024;
/** A client has three lanes of calls, each with its own limit. */
const MAX_PENDING_CALLS = 3 * MAX_CALLS_PER_LANE;
const READ_ONLY_TEXT = 'the ticket grants no writes, locks or jobs';
/**
 * The errors of `Group.outcome` that the replicated client session table decides. They are therefore the same
 * on every node.
 */
const SESSION_ERRORS: ReadonlySet<string> = new Set([
  'REJECTED',
  'COMMAND_SKIPPED',
  'REPLY_GONE',
  'SESSION_UNKNOWN',
  'ENCODING',
]);

type WriteEnd = Pick<Executed<unknown>, 'result' | 'at'> | SmaltiError;

interface WaitingCall {
  readonly bytes: number;
  /** Returns false if the call has to wait. */
  readonly start: () => boolean;
  readonly write: Write | undefined;
}

/**
 * The commands and queries of one connection. Numbered writes and strong reads go through one handle in the
 * order of their arrival.
 *
 * Only the session table decides the outcome of a numbered write, because another node may have submitted a
 * copy of the write. A refused write is therefore replaced by a fill: a log entry that uses up the write's
 * sequence number, or finds the result of that copy. Any other failure ends the connection, and the client
 * resends.
 */
export class ClientCalls {
  /** The payload bytes of the calls that have not been started. */
  waitingBytes = 0;
  /** Null unless the machine is the keyspace. */
  readonly grantedJobs: GrantedJobs | null;
  readonly #context: ClientContext;
  readonly #outbox: Outbox;
  readonly #rights: ClientRights;
  readonly #tenant: Tenant;
  readonly #views: ClientViews;
  readonly #window: SendWindow<unknown>;
  readonly #gateway: Gateway<unknown>;
  readonly #handle: GroupHandle<unknown, unknown, unknown>;
  readonly #orderedCalls = new Fifo<WaitingCall>();
  readonly #weakReads = new Fifo<WaitingCall>();
  readonly #inFlight = { writes: 0, fills: 0, reads: 0, renewals: 0 };
  /** Null for the keyspace and for a service. */
  readonly #limitedQueries: LimitedQueries | null;
  /** Null unless the machine is a service. */
  readonly #serviceQueries: ServiceQueries | null;
  #session: ClientSessionId | null = null;
  /** The client session that this connection has opened. No other connection may close it. */
  #ownSession: ClientSessionId | null = null;
  #sessionOpenTimer: Timer | null = null;
  /** True while the rate limit on new client sessions delays the opening of this connection's session. */
  #isOpeningDelayed = false;
  #pollTimer: Timer | null = null;
  /** The number of calls that have joined `#orderedCalls` since the last {@link pump}. */
  #newCallCount = 0;
  #isStopped = false;

  constructor(context: ClientContext, outbox: Outbox, rights: ClientRights, views: ClientViews) {
    this.#context = context;
    this.#outbox = outbox;
    this.#rights = rights;
    this.#views = views;
    this.#gateway = context.service.gateway;
    this.#handle = context.group.handle();
    this.#window = new SendWindow(this.#gateway, this.#handle, context.clock);
    this.#tenant = rights.tenant;
    const { queryLimiter, serviceHooks, clock } = context;
    this.#serviceQueries = serviceHooks && new ServiceQueries(serviceHooks, this.#tenant, outbox);
    this.#limitedQueries = queryLimiter && new LimitedQueries(queryLimiter, outbox, this.#tenant, clock);
    this.grantedJobs = usesKeyspace(context.service)
      ? new GrantedJobs(clock, async (command) =>
          this.#sendRenewal(rights.authorized('commands', command), 0),
        )
      : null;
  }

  /**
   * True while the session table's verdict on a refused write is pending. If the connection ended before the
   * verdict, the write would be resent and refused for ever.
   */
  get isFilling(): boolean {
    return this.#inFlight.fills > 0;
  }

  /** True if a query is in flight, or may be among the calls that wait. */
  get hasQueries(): boolean {
    return this.#inFlight.reads + this.#orderedCalls.size + this.#weakReads.size > 0;
  }

  /** The size of the results of a service that wait for an earlier reply. */
  get heldResultBytes(): number {
    return this.#serviceQueries?.heldBytes ?? 0;
  }

  openSession(id: number): void {
    const { group, clock, random } = this.#context;
    if (this.#sessionOpenTimer !== null) throw protocolError('a session is already being opened');
    if (!this.#rights.mayWrite) {
      this.#outbox.fail(id, new SmaltiError('DENIED', READ_ONLY_TEXT));
      return;
    }
    const secret = random.bytes(SESSION_SECRET_BYTES);
    const open = async (): Promise<void> => {
      this.#session = await group.openSession({ id: this.#deriveSessionId(secret) });
      this.#ownSession = this.#session;
      this.#sessionOpenTimer = null;
      this.#outbox.send({ id, answer: { results: [secret] } });
    };
    this.#tenant.charge(HANDSHAKE_MS);
    this.#isOpeningDelayed = true;
    this.#sessionOpenTimer = clock.setTimer(this.#tenant.takeSession(1), () => {
      this.#isOpeningDelayed = false;
      open().catch((error: unknown) => this.#outbox.end(toCallError(error)));
    });
  }

  resumeSession(secret: Uint8Array): void {
    if (secret.length !== SESSION_SECRET_BYTES)
      throw protocolError(`a session secret has ${secret.length} bytes`);
    this.#session = this.#deriveSessionId(secret);
  }

  /**
   * Closes the session if this connection opened it. A session that was opened elsewhere is left to expire:
   * after a close, a delayed copy of its opening entry could reopen the session and repeat its writes.
   */
  goodbye(): void {
    const { writes, fills } = this.#inFlight;
    const session = this.#ownSession;
    if (session === null || writes + fills + this.#orderedCalls.size > 0) return;
    this.#ownSession = null;
    this.#session = null;
    this.#context.group.closeSession(session);
    this.#tenant.takeSession(-1);
  }

  write(id: number, write: Write): void {
    if (write.sequence === 0) {
      this.#renewLease(id, write.command);
      return;
    }
    if (this.#session === null) throw protocolError('a write has a sequence number, but no client session');
    if (!Number.isSafeInteger(write.sequence) || write.through >= write.sequence)
      throw protocolError(
        `write ${write.sequence} has an invalid sequence number, or acknowledges replies that were not sent (through ${write.through})`,
      );
    this.grantedJobs?.acknowledge(write.through);
    const as = { session: this.#session, sequence: write.sequence };
    const arrivedAt = this.#context.clock.now();
    let accepted: AcceptedCommand | undefined;
    // A write that waits is offered many times, but decoded and checked once. The ticket may change
    // meanwhile.
    const accept = (): AcceptedCommand => {
      if (accepted === undefined)
        accepted = acceptCommand(this.#context, this.#rights, write.command, write.given, write.sentAtIndex);
      else this.#rights.authorized('commands', accepted.command);
      return accepted;
    };
    this.#add(
      this.#orderedCalls,
      write.command.length + (write.given?.length ?? 0),
      () => this.#submit(id, as, write, accept, arrivedAt),
      write,
    );
  }

  read(id: number, read: Read): void {
    read.query = new Uint8Array(read.query);
    if (read.given != null) read.given = new Uint8Array(read.given);
    this.#context.queryLimiter?.connections.add(this.#outbox);
    this.#add(read.weak ? this.#weakReads : this.#orderedCalls, bytesOf(read), () =>
      this.#startQuery(id, read),
    );
  }

  /**
   * Starts a call in arrival order, once the earlier writes have settled. `start` returns false if the call
   * has to wait.
   */
  afterWrites(bytes: number, start: () => boolean): void {
    this.#add(this.#orderedCalls, bytes, () => this.#inFlight.writes + this.#inFlight.fills === 0 && start());
  }

  /** Starts the waiting calls for which there is capacity. */
  pump(): void {
    for (const line of [this.#orderedCalls, this.#weakReads]) {
      for (
        let call = line.at(0);
        call !== undefined && this.#mayStart && this.#tenant.timed(call.start);
        call = line.at(0)
      ) {
        line.shift();
        this.waitingBytes -= call.bytes;
      }
    }
    this.#copyWaitingCommands();
    // The connection calls this method again when its client has read.
    if (
      this.#isStopped ||
      (this.#orderedCalls.size + this.#weakReads.size === 0 && !this.#limitedQueries?.mayLackTime) ||
      this.#isBackedUp
    )
      return;
    // The group's capacity and the active machine version change without notice.
    this.#pollTimer ??= this.#tenant.whenReady(() => {
      this.#pollTimer = null;
      this.#limitedQueries?.runCharged();
      this.pump();
    });
  }

  /**
   * Copies the commands of new writes that have to wait, because a view would keep its whole frame in memory.
   */
  #copyWaitingCommands(): void {
    const { size } = this.#orderedCalls;
    for (let at = Math.max(0, size - this.#newCallCount); at < size; at++) {
      const write = this.#orderedCalls.at(at)?.write;
      if (write !== undefined) write.command = new Uint8Array(write.command);
      if (write?.given != null) write.given = new Uint8Array(write.given);
    }
    this.#newCallCount = 0;
  }

  get #mayStart(): boolean {
    return !this.#isStopped && !this.#isBackedUp && this.#tenant.hasTime && this.#tenant.hasCapacity('calls');
  }

  /** True while even a small reply would have to wait. */
  get #isBackedUp(): boolean {
    return !this.#outbox.postponed.isEmpty || !this.#outbox.allowsReply(0);
  }

  /** Counts a call that was started, or with -1 one that has settled. */
  #countInFlight(kind: 'writes' | 'fills' | 'reads', change: 1 | -1, bytes = 0): void {
    this.#inFlight[kind] += change;
    if (change === 1) this.#tenant.charge(transferMs(bytes));
    this.#tenant.add('calls', change);
    this.#tenant.add('callBytes', change * bytes);
  }

  /** Starts no further call. The writes in flight still settle. */
  stop(): void {
    this.#isStopped = true;
    this.#context.queryLimiter?.connections.delete(this.#outbox);
    this.#limitedQueries?.stop();
    this.#serviceQueries?.stop();
    this.#sessionOpenTimer?.cancel();
    this.#pollTimer?.cancel();
    if (this.#isOpeningDelayed) this.#tenant.takeSession(-1);
    this.#isOpeningDelayed = false;
    void this.#handle.close();
  }

  #deriveSessionId(secret: Uint8Array): ClientSessionId {
    return deriveSessionId(this.#context.group.status().cluster, this.#rights.principal, secret);
  }

  #add(line: Fifo<WaitingCall>, bytes: number, start: () => boolean, write?: Write): void {
    const { writes, fills, reads } = this.#inFlight;
    if (this.#orderedCalls.size + this.#weakReads.size + writes + fills + reads >= MAX_PENDING_CALLS)
      throw protocolError(`more than ${MAX_PENDING_CALLS} calls are in flight`);
    line.add({ bytes, start, write });
    if (line === this.#orderedCalls) this.#newCallCount++;
    this.waitingBytes += bytes;
  }

  #submit(
    id: number,
    as: CommandId,
    write: Write,
    accept: () => AcceptedCommand,
    arrivedAt: number,
  ): boolean {
    const { clock } = this.#context;
    const [gateway, tenant] = [this.#gateway, this.#tenant];
    // Using up the write's sequence number takes a log entry, which a read-only ticket must not cause. So
    // force the client to abandon its session, which it opened with an earlier ticket.
    if (!this.#rights.mayWrite) {
      this.#outbox.fail(id, new SmaltiError('SESSION_UNKNOWN', READ_ONLY_TEXT, { outcome: 'unknown' }));
      return true;
    }
    if (this.#handle.hasRoom?.(write.command.length) === false || !tenant.hasCapacity('callBytes'))
      return false;
    if (this.#limitedQueries?.holdWrites) return false;
    if ((this.#serviceQueries?.heldReplies ?? 0) >= MAX_HELD_REPLIES) return false;
    if (write.fill)
      return this.#consumeSequence(id, as, new SmaltiError('ABORTED', 'the client has abandoned the write'));
    const now = clock.now();
    if (this.#awaitsSwitch) {
      if (now < arrivedAt + ACTIVATION_WAIT_MS) return false;
      const text =
        'this node has no leader, or does not know yet which version of the service is in force: try again';
      this.#failWrite(id, as, new SmaltiError('OFFLINE', text, { outcome: 'not-applied', retryable: true }));
      return true;
    }
    let command: unknown;
    let bytes: number;
    try {
      ({ command, bytes } = accept());
    } catch (error) {
      return this.#consumeSequence(id, as, toCallError(error));
    }
    const { isLimited } = tenant;
    const verdict = this.#window.admit({
      command,
      bytes,
      mayAwaitVersion:
        now < arrivedAt + VERSION_WAIT_MS || (now < arrivedAt + ACTIVATION_WAIT_MS && gateway.isActivating),
      isLimited,
    });
    if (verdict === null) return false;
    if (verdict.refused === 'version') {
      this.#failWrite(id, as, gateway.errorOf(verdict));
      return true;
    }
    if (verdict.refused !== null) return this.#consumeSequence(id, as, gateway.errorOf(verdict));
    if (isLimited) tenant.charge(gateway.estimateMs(command));
    this.#countInFlight('writes', 1, bytes);
    this.#limitedQueries?.writeFollows();
    // The handle keeps only bytes, and a hand-written machine's decoded command can be many times larger. So
    // the callback must not refer to that command.
    const keyspaceCommand = usesKeyspace(this.#context.service) ? (command as KvCommand) : null;
    const sent = verdict.command;
    if (keyspaceCommand === null) Object.assign(verdict, { command: null });
    this.#handle.submit(
      sent,
      (error, executed) => {
        this.#countInFlight('writes', -1, bytes);
        this.#window.settled(verdict, bytes, now, this.#orderedCalls.size > 0);
        // A resent write may have been applied long ago.
        if (executed !== null && keyspaceCommand !== null)
          this.grantedJobs?.record(
            id,
            as.sequence,
            keyspaceCommand,
            executed.result as KvResult,
            write.first ? now : Number.NEGATIVE_INFINITY,
          );
        const end = executed ?? (error as SmaltiError);
        if (error !== null && !isLoggedFailure(error)) this.#failWrite(id, as, error);
        else if (this.#serviceQueries === null) this.#answerWrite(id, end);
        else this.#answerInOrder(this.#serviceQueries, id, end);
      },
      { as, through: write.through, first: /* mark: write-is-first */ write.first },
    );
    return true;
  }

  /**
   * True while a service's command could lose its caller in a form that the group has left, or is leaving.
   */
  get #awaitsSwitch(): boolean {
    const { serviceHooks, group } = this.#context;
    return serviceHooks?.logsWrites === false && !group.briefStatus().machineVersion.isSettled;
  }

  /** Replies to a command of a service after the earlier calls, and after the client's stores show it. */
  #answerInOrder(queries: ServiceQueries, id: number, end: WriteEnd): void {
    const { stores } = this.#views;
    const send = (): void => this.#answerWrite(id, end);
    if (stores === null) queries.afterQueries(send);
    else {
      const reply = queries.reserve();
      // A rejection has no position, but the page should show its cause too.
      const { index } = 'at' in end ? end.at : this.#context.group.briefStatus().applied;
      /* mark: holds-reply */ stores.holdReply(index, () => reply(send));
    }
  }

  #answerWrite(id: number, end: WriteEnd): void {
    // After a stop, the replies to earlier reads are dropped. Drop this reply too, so that the client resends
    // the write and notices that the write overtook those reads.
    if (this.#isStopped) return;
    if ('at' in end) this.#answer(id, end.result, end.at, 'unknown');
    else this.#outbox.fail(id, end);
  }

  #failWrite(id: number, as: CommandId, error: SmaltiError): void {
    if (!isNodeFault(error)) this.#consumeSequence(id, as, error);
    // End the connection: the write's sequence number may be unused, and later calls have already overtaken
    // the write.
    if (isNodeFault(error) || error.code === 'COMMAND_TOO_LARGE') this.#outbox.end(error);
  }

  /**
   * Uses up the write's sequence number, and replies with `refusal` unless a copy of the write was applied.
   */
  #consumeSequence(id: number, as: CommandId, refusal: SmaltiError): true {
    this.#countInFlight('fills', 1);
    this.#context.group.outcome(as).then(
      (outcome) => {
        this.#countInFlight('fills', -1);
        const { code, message, retryable, details, cause } = refusal;
        if (/* mark: applied-elsewhere */ outcome.applied)
          this.#answerFill(id, { result: outcome.results[0], at: outcome.at });
        else
          this.#answerFill(
            id,
            new SmaltiError(code, message, { outcome: 'not-applied', retryable, details, cause }),
          );
      },
      (error: SmaltiError) => {
        this.#countInFlight('fills', -1);
        if (SESSION_ERRORS.has(error.code)) this.#answerFill(id, error);
        else this.#outbox.end(error);
      },
    );
    return true;
  }

  #answerFill(id: number, end: WriteEnd): void {
    const queries = this.#views.stores && this.#serviceQueries;
    // A connection that is ending still sends a refusal: see `isFilling`.
    if (queries !== null && ('at' in end || !this.#isStopped)) this.#answerInOrder(queries, id, end);
    else if ('at' in end) this.#answer(id, end.result, end.at, 'unknown');
    else this.#outbox.fail(id, end);
  }

  #renewLease(id: number, bytes: Uint8Array): void {
    const command = decodeCommand(this.#context.service, bytes);
    if (this.#gateway.rules.priorityOf(command) !== 'renewal')
      throw protocolError('only a lease renewal may have no sequence number');
    if (this.#inFlight.renewals >= MAX_CALLS_PER_LANE)
      throw protocolError(`more than ${MAX_CALLS_PER_LANE} lease renewals are in flight`);
    try {
      this.#rights.authorized('commands', command);
    } catch (error) {
      this.#fail(id, error);
      return;
    }
    if (!this.#tenant.hasCapacity('renewals')) {
      this.#outbox.fail(id, overloaded("the ticket's subject is renewing too many leases at once"));
      return;
    }
    this.#inFlight.renewals++;
    void this.#sendRenewal(withoutText(command as KvCommand), bytes.length)
      .then(
        ({ result, at }) => this.#sendAnswer(id, result, at, 'unknown'),
        (error: unknown) => this.#fail(id, error),
      )
      .then(() => this.#inFlight.renewals--);
  }

  #sendRenewal(command: unknown, bytes: number): Promise<Executed<unknown>> {
    const { renewals, limitedRenewals } = this.#context;
    const tenant = this.#tenant;
    tenant.add('renewals', 1);
    if (tenant.isLimited) tenant.charge(transferMs(bytes) + this.#gateway.estimateMs(command));
    return (tenant.isLimited ? limitedRenewals : renewals)
      .execute(command)
      .finally(() => tenant.add('renewals', -1));
  }

  #startQuery(id: number, read: Read): boolean {
    const { service } = this.#context;
    const [tenant, serviceQueries] = [this.#tenant, this.#serviceQueries];
    const { isLimited } = tenant;
    const maxReads = serviceQueries !== null && isLimited ? MAX_LIMITED_SERVICE_READS : MAX_READS_IN_FLIGHT;
    if (this.#inFlight.reads >= maxReads) return false;
    // A fill (the entry that replaces a refused write) does not go through the handle, so the handle cannot
    // order a read after a fill.
    if (!read.weak && (this.isFilling || this.#handle.hasRoom?.(null) === false)) return false;
    const { maxAgeMs } = read;
    const consistency: Consistency = read.weak ? 'weak' : maxAgeMs == null ? 'strong' : { maxAgeMs };
    let query: unknown;
    try {
      query = acceptQuery(this.#context, this.#rights, read.query, read.given);
      if (!read.paged) this.#views.checkWork(query);
    } catch (error) {
      this.#fail(id, error);
      return true;
    }
    // The time of a ticket holder's query must be measured, so the query runs in the callback, at the same
    // log position.
    const runsInCallback = usesKeyspace(service) && (read.conditions || read.paged || isLimited);
    // Many reads are answered in one event loop turn, so their time is reserved before they start.
    const reservedMs = !isLimited ? 0 : read.paged ? PAGED_READ_MS : this.#gateway.estimateMs(query);
    tenant.charge(reservedMs);
    this.#countInFlight('reads', 1);
    if (serviceQueries !== null) {
      const finish = (outcome: ServiceOutcome): void => this.#finishLimitedQuery(id, reservedMs, outcome);
      const passed = (error: SmaltiError | null): void => {
        if (error !== null || this.#isStopped) finish({ error });
        else serviceQueries.ask(query, read.weak, finish);
      };
      this.#handle.ask(BARRIER_QUERY, passed, { consistency });
      return true;
    }
    if (this.#limitedQueries !== null) {
      const isDecodedAgain =
        read.query.length > MAX_KEPT_QUERY_BYTES && !this.#context.inputChecker?.hasSchemas;
      if (isDecodedAgain) query = null;
      const getQuery = () => (isDecodedAgain ? decodeQuery(service, read.query) : query);
      const passed = this.#limitedQueries.add(getQuery, read, (outcome) =>
        this.#finishLimitedQuery(id, reservedMs, outcome),
      );
      this.#handle.ask(BARRIER_QUERY, passed, { consistency });
      return true;
    }
    this.#handle.ask(
      runsInCallback ? READ_BARRIER : query,
      (error, answer) => {
        this.#countInFlight('reads', -1);
        tenant.charge(-reservedMs);
        if (tenant.isOverrunning)
          this.#outbox.end(overloaded("the ticket's reads take too long: read less at once"));
        // The read may have overtaken a write that the client will resend.
        if (this.#isStopped) return;
        if (answer === null) this.#fail(id, error);
        else if (runsInCallback) tenant.timed(() => this.#views.answerQuery(id, query as KvQuery, read));
        else this.#answer(id, answer.result, answer.at, 'none');
      },
      { consistency },
    );
    return true;
  }

  /**
   * A ticket that overruns its time keeps its connection here, because the client would only take its queries
   * to the next node.
   */
  #finishLimitedQuery(id: number, reservedMs: number, outcome: QueryOutcome | ServiceOutcome): void {
    this.#countInFlight('reads', -1);
    this.#tenant.charge(-reservedMs);
    if (this.#isStopped) return;
    if ('error' in outcome) this.#fail(id, outcome.error);
    else this.#outbox.sendResult(id, outcome.bytes, outcome.at);
  }

  /** The result of a custom machine is a copy, so postponing its encoding would save no memory. */
  #answer(id: number, result: unknown, at: Cursor, outcome: 'unknown' | 'none'): void {
    const { postponed } = this.#outbox;
    if (
      this.#isStopped ||
      !usesKeyspace(this.#context.service) ||
      /* mark: answers-keep-order */ postponed.maySend(result as KvResult)
    )
      this.#sendAnswer(id, result, at, outcome);
    else postponed.add({ result: result as KvResult, send: () => this.#sendAnswer(id, result, at, outcome) });
  }

  #sendAnswer(id: number, result: unknown, at: Cursor, outcome: 'unknown' | 'none'): void {
    let bytes: Uint8Array;
    try {
      const { service } = this.#context;
      bytes = usesKeyspace(service)
        ? encodeKvResult(result as KvResult)
        : service.checkedMachine.results.encode(result);
    } catch (error) {
      const text = `the machine's codec rejected the result: ${toCallError(error).message}`;
      this.#outbox.fail(id, new SmaltiError('ENCODING', text, { outcome, cause: error }));
      return;
    }
    this.#outbox.sendResult(id, bytes, at);
  }

  #fail(id: number, thrown: unknown): void {
    const error = toCallError(thrown);
    if (isNodeFault(error)) this.#outbox.end(error);
    else this.#outbox.fail(id, error);
  }
}

/**
 * Returns true if the error is the result of the write's log entry: a rejection, a skip, an unreadable
 * result, or a fill. The sequence number is then used, and a second request could find that later results
 * have evicted this one. A refusal by the handle can have the same code, but has no `details.refused`.
 */
function isLoggedFailure({ code, outcome, details }: SmaltiError): boolean {
  return 'refused' in details || code === 'OVERTAKEN' || (code === 'ENCODING' && outcome === 'unknown');
}

/** A renewal overtakes all queued writes, so it must be small. The keyspace ignores its note or reason. */
function withoutText(renewal: KvCommand): KvCommand {
  if (renewal.op === 'acquire') return { ...renewal, note: '' };
  return renewal.op === 'settle' ? { ...renewal, reason: '' } : renewal;
}

function bytesOf({ query, given }: Read): number {
  return query.length + (given?.length ?? 0);
}

/** Returns the error for a request that no correct client sends. The error ends the connection. */
export function protocolError(text: string): SmaltiError {
  return new SmaltiError('ENCODING', `invalid request: ${text}`);
}
