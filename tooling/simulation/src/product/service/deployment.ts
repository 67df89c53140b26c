import { type ApplyContext, type ChunkName, RejectCommand } from '@smalti/core';
import { type RoundCall, type ServiceHooks, serviceOf } from '@smalti/core-internal';
import type { MachineCommand } from '@smalti/machine';
import { orderedInputCodec } from '@smalti/machine/internal';
import type { TestNode, TestNodeConfig } from 'smalti/internal';
import { type App, isNotApplied } from '../app.ts';
import type { Cluster } from '../cluster.ts';
import type { Entry } from '../observed-machine.ts';
import type { ServiceShape } from '../plan.ts';
import { hasServiceApi } from './api.ts';
import {
  type Code,
  createPredecessor,
  createService,
  type Delivery,
  EXCEPTION_TEXT,
  type HandlerObserver,
  type NotifyContext,
  type Run,
  type Service,
  type TaskInput,
} from './definition.ts';
import { IndexedReplicas, type Replica } from './indexes/indexed-replicas.ts';
import { Ledger, type LoggedCommand } from './ledger.ts';
import { GiveBacks } from './mails/give-backs.ts';
import { MailLog } from './mails/mail-log.ts';
import { Provider } from './mails/provider.ts';
import { type LimitedCall, SimulatedWatchdog } from './watchdog.ts';

const EDITIONS = [1, 2, 3];
const MISSING_CHUNK_PATTERN = /chunk [0-9a-f]{64}: it is missing/;
const MIN_BACKOFF_MS = 1_000;

/** Gives each process of a node its code and its paging, and connects its replica to the ledger. */
export class Deployment {
  readonly ledger: Ledger;
  /** Null unless the service has indexes. */
  readonly indexes: IndexedReplicas | null;
  /** Null unless the service has the action `mail`. `onClaim` is called when a leader logs a claim of it. */
  readonly mails: {
    readonly provider: Provider;
    readonly log: MailLog;
    onClaim: ((node: TestNode, attempt: number) => void) | null;
  } | null;
  /** This definition has all commands that clients call, and reports to no ledger. */
  readonly unobserved: Service;
  /** The nodes that a fault has made fail a read of a chunk. */
  readonly damagedNodes = new Set<string>();
  /** The nodes that have lost a chunk for good. They stay a minority. */
  readonly corruptedNodes = new Set<string>();
  /** True while starting nodes get the machine from `defineMachine`. */
  startsPredecessor: boolean;
  /** True once the initial records are stored. */
  isReady = false;
  /** Called at the start of each run of a handler. */
  onRun: ((node: TestNode) => void) | null = null;
  /** The run that has started last, on any node. */
  lastRun: Run | null = null;
  /** Called before a paged node reads a chunk. The read fails if it returns true. */
  failsRead: ((node: TestNode, name: ChunkName) => boolean) | null = null;
  /** Called after the writes of a handler. The run exceeds its time limit if it returns true. */
  isSlow: ((call: LimitedCall) => boolean) | null = null;
  /** Returns the part of the time limit that a run of the workload's commands takes. */
  drawCost: (() => number) | null = null;
  /** The time limit of a handler, in milliseconds. */
  timeLimitMs = 0;
  /** The virtual time at which handlers have last stopped exceeding their limit. */
  overrunEndedAt = Number.NEGATIVE_INFINITY;
  readonly version: number;
  readonly #cluster: Cluster;
  readonly #shape: ServiceShape;
  readonly #editions = new Map<string, number>();
  readonly #watchdogs = new Map<string, SimulatedWatchdog>();
  /** The index of the command that each node has applied last. */
  readonly #appliedIndexes = new Map<string, number>();
  #hasSwitched: boolean;

  constructor(cluster: Cluster, shape: ServiceShape) {
    this.#cluster = cluster;
    this.#shape = shape;
    this.ledger = new Ledger(cluster.world);
    this.indexes = shape.indexLimits ? new IndexedReplicas(cluster, shape.indexLimits) : null;
    const giveBacks = new GiveBacks(cluster.world);
    const log = new MailLog(cluster.world, giveBacks);
    this.mails = shape.hasMails
      ? { provider: new Provider(cluster.world, giveBacks, log.failures), log, onClaim: null }
      : null;
    this.version = shape.origin === 'rolling switch' ? 2 : 1;
    this.unobserved = createService({ edition: 2, version: this.version });
    this.startsPredecessor = shape.origin !== 'new' && cluster.prefix === '';
    this.#hasSwitched = this.version === 1;
  }

  /** True once all nodes have been seen to log writes. */
  get hasSwitched(): boolean {
    this.#hasSwitched ||= this.#cluster.nodes.every(
      ({ process }) => process?.member.group.status().machineVersion.inForce === this.version,
    );
    return this.#hasSwitched;
  }

  /** The members that have never started with the service. */
  get oldNodes(): TestNode[] {
    return this.#cluster.nodes.filter(({ id }) => !this.#editions.has(id));
  }

  /** False while the code of the leader lacks the repetition. */
  get leaderRepeats(): boolean {
    return this.#editions.get(this.#cluster.leader?.id ?? '') !== 1;
  }

  /** A client that starts before the switch keeps the old definition for its lifetime. */
  get clientDefinition() {
    return this.hasSwitched ? this.unobserved : createPredecessor();
  }

  /**
   * Returns true if a process may use the commands and functions that the machine from `defineMachine` lacks.
   */
  offersServiceTo(app: App): boolean {
    return this.hasSwitched && hasServiceApi(app);
  }

  /** Lets {@link failsRead} intercept the reads of a new node. */
  interceptReads(node: TestNode): void {
    const openStores = node.openStores.bind(node);
    node.openStores = (platform) => {
      const stores = openStores(platform);
      const getNow = stores.checkpoints.getNow.bind(stores.checkpoints);
      stores.checkpoints.getNow = (name) => (this.failsRead?.(node, name) ? null : getNow(name));
      return stores;
    };
  }

  /** Returns the options for the next process of a node, whose code differs from that of its last process. */
  drawOptions(node: TestNode, observe: (entry: Entry) => void): TestNodeConfig['options'] {
    const { world } = this.#cluster;
    const { random } = world;
    const paging = this.#shape.isPaged && {
      cacheBytes: random.pick([32_768, 32_768, 65_536, 1_048_576]),
      overlayBytes: random.pick([16_384, 65_536]),
    };
    if (this.startsPredecessor) {
      const predecessor = createPredecessor(this.#createObserver(node));
      const createReplica = () => this.#observeReplica(node, predecessor(), observe);
      return { paging, machine: Object.assign(createReplica, predecessor) };
    }
    const edition = random.pick(EDITIONS.filter((each) => each !== this.#editions.get(node.id)));
    if (this.#editions.has(node.id)) world.count('service restart with edited code');
    this.#editions.set(node.id, edition);
    world.note(node.id, `has edition ${edition}, and the paging ${JSON.stringify(paging)}`);
    const code = {
      edition,
      version: this.version,
      cards: this.indexes?.drawCode(node),
      sendMail: this.mails?.provider.connect(node),
    };
    return { paging, machine: this.#createObserved(node, code, observe) };
  }

  /**
   * Returns true for an error that a node must log because of a handler, a declaration or a fault of this
   * run.
   */
  expectsError(id: string, message: string, { reason, handler }: Record<string, unknown>): boolean {
    if (reason === 'version') return this.#shape.origin === 'unversioned switch';
    if (reason === 'time-limit')
      return (
        handler === 'notify' || handler === 'mail' || this.#watchdogs.get(id)?.hasTimedOut(handler) === true
      );
    if (reason === 'exception' && message.includes(EXCEPTION_TEXT)) return true;
    return this.damagedNodes.has(id) && MISSING_CHUNK_PATTERN.test(message);
  }

  #createObserver(node: TestNode): HandlerObserver {
    return {
      onRun: (run) => {
        this.ledger.recordRun(run);
        this.lastRun = run;
        this.onRun?.(node);
      },
      onReplicatedRun: (run) => {
        this.ledger.recordReplicatedRun(run);
        this.onRun?.(node);
        if (this.#editions.has(node.id)) this.#cluster.world.count('service logged call on an upgraded node');
      },
      isSlow: (call) => this.isSlow?.(call) === true,
      overrun: (call) => (this.#watchdogs.get(node.id) as SimulatedWatchdog).overrun(call),
      spend: (cost = this.drawCost?.() ?? 0) => this.#watchdogs.get(node.id)?.spend(cost),
      notify: (task, context) => this.#notify(node, task, context),
    };
  }

  /**
   * The replica gets the members `time` and `followers`, which the shared faults and checks read from an
   * `ObservedMachine`.
   */
  #observeReplica(node: TestNode, replica: ReturnType<Service>, observe: (entry: Entry) => void) {
    const machine = Object.assign(replica, { time: 0, followers: new Set<{ key: string }>() });
    const apply = machine.apply.bind(machine);
    let observedIndex = 0;
    const report = (command: LoggedCommand, context: ApplyContext): void => {
      const [{ at, time, version }, { result, reason }] = [context, command];
      machine.time = time;
      this.#appliedIndexes.set(node.id, at.index);
      this.ledger.commit(command, context);
      this.mails?.log.commit(command, context);
      // After a repair, a replica may repeat its last entry, which the cluster would take for a second
      // command of that entry.
      if (at.index === observedIndex) return;
      observedIndex = at.index;
      // The cluster records these fields for a restore. Only the workloads of the keyspace read the others.
      observe({ index: at.index, time, version, result: reason ?? result } as unknown as Entry);
    };
    machine.apply = (command, context: ApplyContext) => {
      const { name } = command;
      if ('form' in command) {
        report(command, context);
        return apply(command, context);
      }
      // A logged call has an outcome only after its run.
      try {
        const result = apply(command, context);
        report({ name, result }, context);
        return result;
      } catch (error) {
        if (error instanceof RejectCommand) report({ name, reason: error.reason }, context);
        throw error;
      }
    };
    return machine;
  }

  #recordOffer(
    node: TestNode,
    { command, context }: RoundCall,
    { edition }: Code,
    watchdog: SimulatedWatchdog,
  ): void {
    const { name, input, caller }: MachineCommand & { caller?: string } =
      this.unobserved.codecs.commands.decode(command);
    const id = name === 'change' || name === 'sweep' ? orderedInputCodec.decode(input) : undefined;
    const isTask = name === '@fire';
    let refusal: string | null = null;
    if (name === 'sweep' && edition === 1) refusal = 'unknown-command';
    else if (watchdog.mayBar({ name: isTask ? 'expire' : name, caller: caller || null, id }))
      refusal = isTask ? 'not-run' : 'time-limit';
    this.ledger.recordOffer(context.at, { id, refusal });
    if (name !== '@claim') return;
    const [task] = orderedInputCodec.decode(input) as [{ name: string; attempts: number }];
    if (task.name === 'mail') this.mails?.onClaim?.(node, task.attempts + 1);
  }

  #createObserved(node: TestNode, code: Code, observe: (entry: Entry) => void): Service {
    const service = createService(code, this.#createObserver(node));
    const createReplica = () => {
      const machine = this.#observeReplica(node, service(), observe);
      const hooks = serviceOf(machine) as ServiceHooks;
      const [attach, outgoing, prepare, track] = [
        hooks.attach.bind(hooks),
        hooks.outgoing.bind(hooks),
        hooks.prepare.bind(hooks),
        hooks.track.bind(hooks),
      ];
      const watchdog = new SimulatedWatchdog(this.#cluster.world, node.host.process);
      let appliedVersion = (): number => 1;
      hooks.attach = (host) => {
        appliedVersion = () => host.version();
        this.#watchdogs.set(node.id, watchdog);
        this.timeLimitMs = host.maxMs;
        attach(watchdog.install(host));
      };
      // Without `oldestVersion`, a restarted node is before the switch again until it has replayed its log.
      hooks.outgoing = (command) => {
        const sent = outgoing(command);
        const { name, input } = command as MachineCommand;
        if (appliedVersion() < code.version && (name === 'change' || name === 'sweep'))
          this.ledger.allowLostCaller(orderedInputCodec.decode(input));
        return sent;
      };
      hooks.prepare = (calls, maxBytes, onProvisional) => {
        for (const call of calls) if (call.mayRun) this.#recordOffer(node, call, code, watchdog);
        const commands = prepare(calls, maxBytes);
        // A handler that creates a promise keeps its round open for a turn, in which any fault can strike.
        if (this.mails === null && commands.length > 0 && (calls[0]?.context.at.index ?? 0) % 3 === 0)
          onProvisional?.(() => commands);
        return commands;
      };
      hooks.track = (query, onStale) => {
        const [follower, tracked] = [{ key: query.name }, track(query, onStale)];
        machine.followers.add(follower);
        const close = (): void => {
          machine.followers.delete(follower);
          tracked.close();
        };
        return { ...tracked, close };
      };
      this.indexes?.observe(node, hooks as Replica);
      return machine;
    };
    return Object.assign(createReplica, service);
  }

  /**
   * Checks the start of an action, which may hang until it is aborted. It then calls a command, and succeeds
   * or throws.
   */
  async #notify(node: TestNode, { origin }: TaskInput, context: NotifyContext): Promise<void> {
    const { id, attempt, signal } = context;
    const { world, machines } = this.#cluster;
    const fail = (text: string) =>
      world.fail('actions-run', `attempt ${attempt} of the action ${id} ${text}`);
    const task = this.ledger.tasks.get(origin);
    if (task === undefined) return fail('runs, although no committed run has scheduled it');
    task.id ??= id;
    if (task.id !== id) fail(`follows one with the id ${task.id}`);
    // The node's own state counts, because a deposed leader may have applied the claim but not the
    // cancellation.
    if (task.removedBy !== undefined && task.removedBy <= (this.#appliedIndexes.get(node.id) ?? 0))
      fail(`starts although entry ${task.removedBy} has cancelled or replaced it`);
    const time = machines.get(node.id)?.time ?? 0;
    const earlyMs = task.dueAt + MIN_BACKOFF_MS * (2 ** (attempt - 1) - 1) - time;
    if (earlyMs > 0) fail(`starts ${earlyMs} ms early`);
    world.count(attempt === 1 ? 'service action' : 'service action that runs again');
    const hangs = world.random.chance(0.1);
    await new Promise<void>((resolve) => {
      if (hangs) signal.addEventListener('abort', () => resolve());
      else node.host.process.post(world.random.between(0, 1_500), 'action', resolve);
    });
    if (!(await this.#deliver(context)) || world.random.chance(0.3)) throw new Error(EXCEPTION_TEXT);
    this.ledger.recordSuccess(task);
  }

  /** Sends a command and a query at once, and returns true if the command has succeeded. */
  async #deliver({ commands, queries, signal }: NotifyContext): Promise<boolean> {
    const { world } = this.#cluster;
    const call = this.ledger.beginCall(null, false);
    const fail = (text: string) => world.fail('actions-call', `call ${call.id} of an action ${text}`);
    call.isRefused = signal.aborted;
    const [sent, read] = await Promise.allSettled([commands.deliver(call.id), queries.delivered()]);
    if (sent.status === 'rejected') {
      if (call.isRefused) world.count('service call of an aborted action');
      call.isRefused ||= isNotApplied(sent.reason);
      if (call.isRefused && call.committed !== undefined)
        fail(`was refused after it took effect: ${sent.reason}`);
      return false;
    }
    const { index } = sent.value as Delivery;
    if (call.committed?.index !== index) fail('has returned a result that is not committed');
    if (read.status === 'fulfilled' && !(Number(read.value) >= index)) fail('was overtaken by its query');
    world.count('service call of an action');
    return true;
  }
}
