import { cursor, type SmaltiError } from '@smalti/core';
import type { CommandId } from '@smalti/core-internal';
import type { CallOptions, Consistency, ExecutedMany, Group } from '@smalti/raft';
import { HistoryRecorder, type OperationHandle, SimRandom } from '@smalti/simulator';
import type { ClientResponse } from '../observe/checker.ts';
import type { KvCommand, KvResult } from '../world/kv-machine.ts';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import { KeyChooser } from './keys.ts';
import type { KvRequest } from './kv-history.ts';

/**
 * The extra time that a client waits after its timeout, in case the node does not even report the timeout.
 */
const GRACE_MS = 500;
const SWEEP_EVERY_MS = 250;
/** The fraction of clients that look up the outcome of a call whose result was unknown. */
const OUTCOME_LOOKUP_SHARE = 0.7;

/** A pending call. */
interface Call {
  readonly node: string;
  readonly process: object;
  readonly until: number;
  settled: boolean;
  readonly forget: () => void;
}

type Write = { readonly op: KvCommand['op'] };

/** The result of a call with one or more commands. */
export type Results = Pick<ExecutedMany<KvResult>, 'results' | 'first' | 'term'> & {
  /** The node that answered, if it was not the one asked first. */
  readonly by?: Member;
};

/** A custom way of submitting commands. */
export type Send = (
  commands: readonly KvCommand[],
  options: CallOptions,
  group: Group<KvCommand, string, KvResult>,
) => Promise<Results>;

/** Describes the commands to send. */
export interface SendOptions {
  readonly member?: Member | null;
  /** The number of commands. Default 1. */
  readonly count?: number;
  /** The operation of the first command; the others are `set`. Default `set`. */
  readonly op?: Write['op'];
  /** Extra characters in each value, beyond those that make it unique. Default 0. */
  readonly size?: number;
  /** The first command, if it is not a plain string operation. */
  readonly first?: Pick<KvCommand, 'op' | 'key' | 'value'>;
}

/** The clients of a cluster. They make any number of concurrent calls, all recorded in one history. */
export class Clients {
  readonly history: HistoryRecorder<KvRequest, KvResult>;
  readonly random: SimRandom;
  readonly world: World;
  /** The counts of calls by outcome. */
  readonly counts = { calls: 0, ok: 0, refused: 0, unknown: 0 };
  /** The counts of membership changes requested and made. */
  readonly memberChanges = { asked: 0, made: 0 };
  /** When a write was last acknowledged. */
  acknowledgedAt = Number.NEGATIVE_INFINITY;
  /** When each node last acknowledged a write. */
  readonly acknowledgedOn = new Map<string, number>();
  stopped = false;
  /** If false, no client sends poison commands. */
  sendsPoison = true;
  /** How long a call waits for its answer, in milliseconds. */
  readonly timeoutMs: number;
  readonly #pendingCalls = new Set<Call>();
  /** The value that any client last saw for each key. */
  readonly #lastSeenValues = new Map<string, string | null>();
  readonly keys: KeyChooser;
  #lastCommandId = 0;

  constructor(world: World) {
    this.world = world;
    this.timeoutMs = world.settings.timeoutMs ?? 1_500;
    this.random = new SimRandom(`clients ${world.settings.seed}`);
    this.keys = new KeyChooser(this.random, () => world.sim.now);
    this.history = new HistoryRecorder({ now: () => world.sim.now });
    world.onEnd((member) => this.#abandonCalls((call) => call.node === member.id));
    this.#expireCalls();
  }

  get pendingCalls(): number {
    return this.#pendingCalls.size;
  }

  /** Picks a node that accepts calls, or returns null. */
  pickNode(): Member | null {
    const live = this.world.members.filter((member) => member.live !== null && !member.removed);
    return live.length === 0 ? null : this.random.pick(live);
  }

  /** Sends one write. */
  write(key = this.keys.draw(), op: Write['op'] = this.#drawWriteOp(), member = this.pickNode()): void {
    const group = member?.live;
    if (!group || member === null) return;
    const command = this.#createCommand(key, op);
    const handle = this.#beginOperation(command);
    const call = this.#trackCommands(member, [command], [handle]);
    group.submit(
      command,
      (error, executed) => {
        if (!this.#settle(call, member)) return;
        if (error === null && executed !== null) this.#onAcknowledged(member, command, executed, handle);
        else this.#onFailed(member, [command], error as SmaltiError, [handle]);
      },
      { timeoutMs: this.timeoutMs },
    );
  }

  /** Sends an atomic batch of writes. */
  writeMany(count: number, member = this.pickNode(), op: Write['op'] = 'set'): void {
    this.send((commands, options, group) => group.executeMany(commands, options), { member, count, op });
  }

  /** Sends writes through a custom call. */
  send(how: Send, sending: SendOptions = {}): void {
    const { member = this.pickNode(), count = 1, op = 'set', size = 0, first } = sending;
    const group = member?.live;
    if (!group || member === null) return;
    const commands = Array.from({ length: count }, (_, i) =>
      this.#createCommand(this.keys.draw(), i === 0 ? op : 'set', count - 1 - i, size),
    );
    if (first !== undefined && commands[0] !== undefined) commands[0] = { ...commands[0], ...first };
    const handles = commands.map((command) => this.#beginOperation(command));
    const call = this.#trackCommands(member, commands, handles);
    how(commands, { timeoutMs: this.timeoutMs }, group).then(
      ({ results, first, term, by = member }) => {
        if (this.#settle(call, member))
          this.#onAllAcknowledged(by, commands, results, { index: first, term }, handles);
      },
      (error: SmaltiError) => {
        if (this.#settle(call, member)) this.#onFailed(member, commands, error, handles);
      },
    );
  }

  /** Looks up, on any node, the outcome of a call whose result was unknown. */
  #lookUpOutcome(
    id: CommandId,
    commands: readonly KvCommand[],
    handles: readonly OperationHandle<KvResult>[],
  ): void {
    const member = this.pickNode();
    const group = member?.live;
    const forget = this.#unknownOutcomeHandler(commands, handles);
    if (!group || member === null) {
      forget();
      return;
    }
    const call = this.#trackCall(member, forget);
    group.outcome(id, { timeoutMs: this.timeoutMs }).then(
      (outcome) => {
        if (!this.#settle(call, member)) return;
        // As the operations guide documents, a node that has applied a poison command may report that command
        // and its consequences as applied, even though other nodes skip it.
        if (this.world.oracle.skips.pendingPoisonOf(member.id) !== null) forget();
        else if (outcome.applied) {
          const first = outcome.at.index - commands.length + 1;
          const at = { index: first, term: outcome.at.term };
          this.#onAllAcknowledged(member, commands, outcome.results, at, handles);
        } else {
          this.#onRefused(member, commands, handles);
        }
      },
      (error: SmaltiError) => {
        if (!this.#settle(call, member)) return;
        if (error.code === 'COMMAND_SKIPPED') this.#onRefused(member, commands, handles);
        else forget();
      },
    );
  }

  /** Makes a linearizable read. */
  read(key = this.keys.drawToRead(), member = this.pickNode(), signal?: AbortSignal): void {
    const group = member?.live;
    if (!group || member === null) return;
    this.counts.calls += 1;
    const handle = this.history.begin(member.id, { op: 'get', key });
    const call = this.#trackCommands(member, [], [handle]);
    group.ask(
      key,
      (error, answer) => {
        if (!this.#settle(call, member)) return;
        if (error !== null || answer === null) {
          handle.failed();
          return;
        }
        this.counts.ok += 1;
        this.world.oracle.recordReliance(member.id);
        handle.ok(answer.result);
        this.#lastSeenValues.set(key, answer.result.value);
      },
      signal === undefined ? { timeoutMs: this.timeoutMs } : { timeoutMs: this.timeoutMs, signal },
    );
  }

  /** Makes a stale read of the node's local state. */
  readWeakly(): void {
    this.#readLocal('weak', Number.POSITIVE_INFINITY);
  }

  /** Makes a read with a maximum age. */
  readBounded(maxAgeMs: number): void {
    this.#readLocal({ maxAgeMs }, maxAgeMs);
  }

  #readLocal(consistency: Consistency, maxAgeMs: number): void {
    const key = this.keys.drawToRead();
    const member = this.pickNode();
    const group = member?.live;
    if (!group || member === null) return;
    this.counts.calls += 1;
    const { process } = member.sim;
    const { sim, oracle } = this.world;
    const asked = sim.now;
    group.ask(
      key,
      (_, answer) => {
        if (answer === null || !process.alive) return;
        const { result, at } = answer;
        // Whatever age the answer reports, it must not have been older than `maxAgeMs` at the time of the
        // request.
        const age = Math.min(answer.ageMs ?? Number.POSITIVE_INFINITY, maxAgeMs + (sim.now - asked));
        oracle.staleRead(member.id, key, result.value, at.index, age);
      },
      { timeoutMs: this.timeoutMs, consistency },
    );
  }

  #drawWriteOp(): Write['op'] {
    const draw = this.random.next();
    return draw < 0.6 ? 'set' : draw < 0.75 ? 'cas' : draw < 0.9 ? 'append' : 'delete';
  }

  #createCommand(key: string, op: Write['op'], more = 0, size = 0): KvCommand {
    this.#lastCommandId += 1;
    const id = this.#lastCommandId;
    if (op === 'poison') this.world.programs.lastPoisonId = id;
    const expected = op === 'cas' ? (this.#lastSeenValues.get(key) ?? null) : null;
    return { id, op, key, value: op === 'delete' ? '' : `${id}${'x'.repeat(size)}.`, expected, more };
  }

  #beginOperation(command: KvCommand): OperationHandle<KvResult> {
    this.counts.calls += 1;
    return this.history.begin(command.id, command);
  }

  #trackCommands(
    member: Member,
    commands: readonly KvCommand[],
    handles: readonly OperationHandle<KvResult>[],
  ): Call {
    return this.#trackCall(member, this.#unknownOutcomeHandler(commands, handles));
  }

  #unknownOutcomeHandler(
    commands: readonly KvCommand[],
    handles: readonly OperationHandle<KvResult>[],
  ): () => void {
    return () => {
      for (const handle of handles) handle.unknown();
      for (const { key } of commands) this.keys.retire(key);
      this.counts.unknown += handles.length;
    };
  }

  #trackCall(member: Member, forget: () => void): Call {
    const until = this.world.sim.now + this.timeoutMs + GRACE_MS;
    const call: Call = { node: member.id, process: member.sim.process, until, settled: false, forget };
    this.#pendingCalls.add(call);
    return call;
  }

  /** Settles a call on its response. Returns false if no client is waiting for it any more. */
  #settle(call: Call, member: Member): boolean {
    if (call.settled || member.sim.process !== call.process || !member.sim.running) return false;
    call.settled = true;
    this.#pendingCalls.delete(call);
    return true;
  }

  #onAcknowledged(
    member: Member,
    command: KvCommand,
    { result, at }: Omit<ClientResponse, 'command'>,
    handle: OperationHandle<KvResult>,
  ): void {
    this.counts.ok += 1;
    this.acknowledgedAt = this.world.sim.now;
    this.acknowledgedOn.set(member.id, this.acknowledgedAt);
    this.#lastSeenValues.set(command.key, result.value);
    handle.ok(result);
    this.world.oracle.acknowledged(member.id, { command, result, at });
  }

  #onAllAcknowledged(
    member: Member,
    commands: readonly KvCommand[],
    results: readonly KvResult[],
    first: { readonly index: number; readonly term: number },
    handles: readonly OperationHandle<KvResult>[],
  ): void {
    for (const [i, command] of commands.entries()) {
      const [result, handle] = [results[i], handles[i]];
      if (result === undefined || handle === undefined) continue;
      this.#onAcknowledged(member, command, { result, at: cursor(first.term, first.index + i) }, handle);
    }
  }

  #onRefused(
    member: Member,
    commands: readonly KvCommand[],
    handles: readonly OperationHandle<KvResult>[],
  ): void {
    for (const [i, command] of commands.entries()) {
      this.counts.refused += 1;
      handles[i]?.failed();
      this.world.oracle.refused(member.id, command);
    }
  }

  #onFailed(
    member: Member,
    commands: readonly KvCommand[],
    error: SmaltiError,
    handles: readonly OperationHandle<KvResult>[],
  ): void {
    const id = error.details.id as CommandId | undefined;
    if (error.outcome === 'not-applied') this.#onRefused(member, commands, handles);
    else if (id !== undefined && this.random.chance(OUTCOME_LOOKUP_SHARE))
      this.#lookUpOutcome(id, commands, handles);
    else this.#unknownOutcomeHandler(commands, handles)();
  }

  #expireCalls(): void {
    const { now } = this.world.sim;
    this.#abandonCalls((call) => call.until <= now);
    this.world.sim.schedule(SWEEP_EVERY_MS, 'impatience', () => this.#expireCalls());
  }

  #abandonCalls(which: (call: Call) => boolean): void {
    for (const call of this.#pendingCalls) {
      if (!which(call)) continue;
      call.settled = true;
      this.#pendingCalls.delete(call);
      call.forget();
    }
  }
}
