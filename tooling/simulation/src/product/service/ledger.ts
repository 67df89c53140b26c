import type { ApplyContext } from '@smalti/core';
import type { World } from '../world.ts';
import { type Delivery, INITIAL_RECORDS, type MapName, type Run, type Selection } from './definition.ts';
import { type LoggedKeys, Occurrences } from './occurrences.ts';

const RECORDED_COMMANDS = ['change', 'sweep', 'expire'];

/** A decoded log entry of a service has these fields. Only a rejection has a reason. */
export interface LoggedCommand extends LoggedKeys {
  readonly reason?: string;
  readonly result?: unknown;
}

export interface Call {
  readonly id: number;
  /** The handler must receive this caller. */
  readonly caller: string | null;
  /** True if the call may pass a node that has not switched, which drops its caller. */
  mayLoseCaller: boolean;
  /** True once an error has told the caller that the call has no effect. */
  isRefused: boolean;
  committed?: Outcome;
}

interface Outcome {
  readonly index: number;
  readonly reason: string | null;
  /** The value of the run, if a handler has run. */
  readonly value?: string;
}

/** A leader has offered this call to a round. The entry of a rejection does not identify its call. */
interface Offer {
  /** The number of the call. A task has none. */
  readonly id: unknown;
  /** The leader may reject the call for this reason without a run. */
  readonly refusal: string | null;
}

export interface Task {
  readonly origin: string;
  readonly name: 'expire' | 'notify';
  readonly dueAt: number;
  /** The id that the attempts of an action have received. */
  id?: string;
  /** The index of the last applied command when the action first succeeded. */
  succeededAfter?: number | undefined;
  /** The index of the run that has fired, cancelled or replaced the task. */
  removedBy?: number | undefined;
}

/** The state after a run that has taken effect. */
interface Revision extends Readonly<Record<MapName, Map<string, string>>> {
  readonly index: number;
  /** The virtual time at which a node first applied the entry. */
  readonly appliedAt: number;
  /** Holds the tasks by key. An action stays after its success. */
  readonly tasks: Map<string, Task>;
}

/**
 * Models the state of the service from the steps of the runs that are committed. It never reads the writes in
 * the log.
 */
export class Ledger {
  /** Holds each task that was ever committed, by its origin. */
  readonly tasks = new Map<string, Task>();
  readonly occurrences: Occurrences;
  readonly #world: World;
  readonly #calls: Call[] = [];
  /** Holds the last run for each position in the log. */
  readonly #runs = new Map<string, Run>();
  readonly #offers = new Map<string, Offer>();
  readonly #callsWithRuns = new Set<Run['input']>();
  #revisions: Revision[] = [
    { index: 0, appliedAt: 0, records: new Map(INITIAL_RECORDS), recent: new Map(), tasks: new Map() },
  ];
  #lastIndex = 0;

  constructor(world: World) {
    this.#world = world;
    this.occurrences = new Occurrences(world);
  }

  /** The number of the newest revision. */
  get newest(): number {
    return this.#revisions.length - 1;
  }

  get unfinishedTasks(): Task[] {
    return [...this.#current.tasks.values()].filter(({ succeededAfter }) => succeededAfter === undefined);
  }

  get #current(): Revision {
    return this.#revisions.at(-1) as Revision;
  }

  /**
   * Continues from the state that another cluster had at `index`. An action that succeeded later must run
   * again.
   */
  restore(original: Ledger, index: number): void {
    this.#revisions = original.#revisions.filter((each) => each.index <= index);
    this.#lastIndex = index;
    this.occurrences.restore(original.occurrences, index);
    const tasks = new Map<string, Task>();
    for (const [key, task] of this.#current.tasks) {
      const copy: Task = { ...task, removedBy: undefined };
      if ((task.succeededAfter ?? index) >= index) copy.succeededAfter = undefined;
      tasks.set(key, copy);
      this.tasks.set(copy.origin, copy);
    }
    this.#revisions[this.newest] = { ...this.#current, tasks };
  }

  beginCall(caller: string | null, mayLoseCaller: boolean): Call {
    const call = { id: this.#calls.length, caller, mayLoseCaller, isRefused: false };
    this.#calls.push(call);
    return call;
  }

  /** Must be called when a node that has not applied the switch sends the call with this input. */
  allowLostCaller(input: unknown): void {
    const call = typeof input === 'number' ? this.#calls[input] : undefined;
    if (call !== undefined) call.mayLoseCaller = true;
  }

  /** Forgets any run that an earlier round has left at the same position. */
  recordOffer(at: Run['at'], offer: Offer): void {
    this.#offers.set(keyOf(at), offer);
    this.#runs.delete(keyOf(at));
  }

  recordReplicatedRun(run: Run): void {
    this.#runs.set(keyOf(run.at), run);
  }

  recordRun(run: Run): void {
    if (this.#callsWithRuns.has(run.input)) this.#world.count('service handler that runs again');
    this.#callsWithRuns.add(run.input);
    this.#runs.set(keyOf(run.at), run);
  }

  recordSuccess(task: Task): void {
    task.succeededAfter ??= this.#lastIndex;
  }

  /** Receives each command that any replica applies. */
  commit(command: LoggedCommand, { at, time }: ApplyContext): void {
    const { name, reason } = command;
    if (at.index <= this.#lastIndex) return;
    this.#lastIndex = at.index;
    this.occurrences.commit(command, { at, time });
    if (name === 'deliver' && reason === undefined) {
      const { call, caller } = command.result as Delivery;
      if (this.#calls[call]?.isRefused)
        this.#world.fail(
          'actions-call',
          `call ${call} took effect after its attempt was aborted, or it was refused`,
        );
      if (caller !== null) this.#world.fail('actions-call', `call ${call} of an action ran as ${caller}`);
      this.#commitCall(call, { index: at.index, reason: null });
    }
    if (!RECORDED_COMMANDS.includes(name) || reason === 'invalid-input') return;
    const [run, offer] = [this.#runs.get(keyOf(at)), this.#offers.get(keyOf(at))];
    if (run?.time === time) this.#commitRun(run, reason ?? null);
    else if (reason !== undefined && reason === offer?.refusal) {
      if (typeof offer.id === 'number') this.#commitCall(offer.id, { index: at.index, reason });
      this.#world.count(`service outcome ${reason} without a run`);
    } else
      this.#world.fail(
        'one-run-takes-effect',
        `no handler has run for entry ${at.index} (${name}: ${reason ?? 'success'}) at its time`,
      );
  }

  /** Returns the number of the revision that was the newest at a virtual time. */
  revisionAt(time: number): number {
    return Math.max(
      0,
      this.#revisions.findLastIndex(({ appliedAt }) => appliedAt <= time),
    );
  }

  /** Returns the first revision from `first` on in which a query has this result, or null. */
  findRevision(selection: Selection, text: string, first: number): number | null {
    for (let number = first; number <= this.newest; number++)
      if (select(this.#revisions[number] as Revision, selection) === text) return number;
    return null;
  }

  #commitRun(run: Run, reason: string | null): void {
    const [world, { index }] = [this.#world, run.at];
    const { records, recent, tasks } = this.#current;
    const next = {
      index,
      appliedAt: world.sim.now,
      records: new Map(records),
      recent: new Map(recent),
      tasks: new Map(tasks),
    };
    this.#checkCause(run, reason, next);
    this.#replaySteps(run, next);
    const lacksMemory = run.reason === null && reason === 'out-of-memory' && world.mayLackMemory;
    if (reason !== run.reason && !lacksMemory)
      world.fail(
        'failed-calls-store-nothing',
        `the run of entry ${index} ended with ${run.reason ?? 'success'}, but was logged with ${reason ?? 'success'}`,
      );
    world.count(`service outcome ${reason ?? 'success'}`);
    if (reason !== null) return;
    this.#revisions.push(next);
    for (const [key, task] of tasks) if (next.tasks.get(key) !== task) task.removedBy = index;
    for (const task of next.tasks.values()) this.tasks.set(task.origin, task);
  }

  #commitCall(id: number, outcome: Outcome): Call {
    const [world, call] = [this.#world, this.#calls[id] as Call];
    if (call.committed !== undefined) world.fail('one-run-takes-effect', `call ${id} was committed twice`);
    if (call.isRefused && outcome.reason === null)
      world.fail('linearizable', `call ${id} took effect after it was refused`);
    call.committed = outcome;
    return call;
  }

  /** Checks that a call or a due task has caused the run, and has caused no other. */
  #checkCause(run: Run, reason: string | null, { tasks }: Revision): void {
    const [world, { input, time, at }] = [this.#world, run];
    let caller: string | null = null;
    if (typeof input === 'number') {
      const call = this.#commitCall(input, { index: at.index, reason, value: run.value });
      caller = call.mayLoseCaller && run.caller === null ? null : call.caller;
    } else {
      const task = tasks.get(input.key);
      if (task?.origin !== input.origin)
        world.fail(
          'scheduled-commands-run-once',
          `entry ${at.index} runs a task that has already run, or was cancelled`,
        );
      else if (time < task.dueAt)
        world.fail(
          'scheduled-commands-run-once',
          `entry ${at.index} runs a task ${task.dueAt - time} ms early`,
        );
      tasks.delete(input.key);
      world.count('service scheduled command');
    }
    if (run.caller !== caller)
      world.fail(
        'callers-are-verified',
        `entry ${at.index} ran as ${run.caller}, but its caller is ${caller}`,
      );
  }

  #replaySteps({ steps, value: origin, at }: Run, state: Revision): void {
    for (const step of steps) {
      if (step.op === 'schedule') state.tasks.set(step.key, { origin, name: step.name, dueAt: step.dueAt });
      else if (step.op === 'cancel') state.tasks.delete(step.key);
      else if (step.op === 'clear') state[step.map].clear();
      else if (step.op === 'read') this.#checkRead(at.index, step.value, state[step.map].get(step.key));
      else if (step.value === undefined) state[step.map].delete(step.key);
      else state[step.map].set(step.key, step.value);
    }
  }

  #checkRead(index: number, actual: string | undefined, expected: string | undefined): void {
    if (actual === expected) return;
    const [read, stored] = [actual?.trim() ?? 'nothing', expected?.trim() ?? 'nothing'];
    const writer = [...this.#runs.values()].find(({ value }) => value === read);
    this.#world.fail(
      writer?.reason == null ? 'one-run-takes-effect' : 'failed-calls-store-nothing',
      `entry ${index} has read "${read}", but the committed runs have left "${stored}"`,
    );
  }
}

function keyOf({ term, index }: Run['at']): string {
  return `${term} ${index}`;
}

function select(revision: Revision, { map, key, range }: Selection): string {
  if (key !== undefined) return revision[map].get(key) ?? '';
  if (range === undefined) return `${revision[map].size}`;
  return [...revision[map]]
    .filter(([each]) => each >= range.from && each < range.to)
    .sort()
    .join();
}
