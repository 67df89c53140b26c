// This file declares the types with which a user writes and calls a service: its declaration, the contexts of
// its handlers, and its scheduled tasks.
import type { Backoff, Duration, Interval, RateLimit } from '@smalti/collections';
import type {
  CallFunction,
  Checked,
  CommandContext,
  InputOf,
  InputSchema,
  MachineCommand,
  MachineDefinition,
  MachineQuery,
  ReadableState,
  ResultOf,
  WritableState,
} from './types.ts';

/** A query of a service receives this context. */
export interface QueryContext {
  /**
   * Identifies the holder of the ticket, as the JSON text `["issuer","subject"]`. Null means that the caller
   * is unknown, so never treat null as a privileged caller.
   *
   * The node sets `caller` from the ticket, and a client cannot override it. The issuer is `""` if the ticket
   * has none. Compare and store the whole text, because two issuers may use the same subject. A member may
   * pass any text as {@link CallerOptions.caller}.
   *
   * Equal live queries [share a run](docs/reference/services.md#shared-runs), unless that run reads `caller`.
   */
  readonly caller: string | null;
  /**
   * Fails the call and undoes its writes, even if the handler catches the exception. The caller gets
   * `REJECTED`, with `reason` as its `cause.reason`. These reasons are reserved, and fail the call like an
   * exception: `exception`, `time-limit`, `too-large`, `out-of-memory`, `unknown-command`, `unknown-query`
   * and `not-run`. The reason `invalid-input` is treated as if a schema had refused the input.
   *
   * The reason and the message are each cut after 1,000 characters.
   */
  reject(reason: string, message?: string): never;
}

/**
 * A command of a service receives this context. If the handler runs again after a leader change, `time` and
 * `at` can differ from those of its first run.
 */
export interface ServiceContext extends QueryContext, CommandContext {
  /** The time for which this command was scheduled, as in {@link ActionContext}. A direct call has none. */
  readonly scheduledAt?: Date;
  /**
   * Returns a number in [0, 1). In a test cluster, the seed determines the number. Do not use it for secrets.
   */
  random(): number;
  /**
   * Returns a new id of 31 digits and lower-case letters. Ids sort in the order of their creation, and stay
   * unique after a restore. An id reveals its group time and can be guessed, so do not use it as a secret.
   */
  id(): string;
  /**
   * Schedules a command or an action for the group time `time + delayMs`, and replaces any task with this
   * key. The task commits with the handler's writes. If the leader is running an attempt under this key, the
   * new task waits until that attempt ends or times out.
   *
   * A scheduled command takes effect exactly once and never early, with a null `caller`. If it rejects,
   * throws or fails its schema, it stays as a failed task. Tasks can overtake each other. The reference lists
   * the [rare cases in which a task waits or fails](docs/reference/services.md#scheduled-tasks).
   *
   * TypeScript checks neither the name nor the input. The task stores `input` as it was passed, not the
   * output of the command's schema.
   *
   * @param key at most 1,024 bytes.
   * @param delayMs a negative delay counts as 0.
   * @throws RangeError if the delay is a timestamp, which is any number from 1e12 up to 3e12 besides whole
   * years.
   * @throws TypeError if the name is not declared, the delay is no duration, the input is not plain data, or
   *   the command's schema refuses the input. The schema runs again when the task is due.
   * @throws SmaltiError `BAD_OPTION` if the key is too long, or is not a string.
   */
  schedule(key: string, delayMs: Duration, name: string, input?: unknown): void;
  /**
   * Removes a pending or failed task, and returns true if it existed. An attempt of an action that has
   * started keeps running.
   */
  cancel(key: string): boolean;
}

/** This part of a {@link ServiceActionContext} describes the attempt. */
export interface ActionContext {
  /** All attempts of a task have the same id, so it can serve as an idempotency key. */
  readonly id: string;
  /** The number of this attempt, from 1. */
  readonly attempt: number;
  /**
   * The occurrence of a repeating task, and otherwise the task's {@link ScheduledTask.dueAt}. All attempts
   * have the same time, also after a retry by an operator. A node always sets it.
   */
  readonly scheduledAt?: Date;
  /**
   * Aborts after the action's `timeoutMs`, and when the node stops leading. An attempt that ignores it can
   * overlap the next one.
   */
  readonly signal: AbortSignal;
}

/**
 * An input has the type that its schema accepts. The types of the handlers are not known yet where an action
 * is declared.
 */
type ActionCall<Schema> =
  Schema extends InputSchema<infer Input, unknown>
    ? (...input: undefined extends Input ? [input?: Input] : [input: Input]) => Promise<unknown>
    : {
        /** Takes any input. As a method, it also admits a function with a typed input. */
        call(input?: unknown): Promise<unknown>;
      }['call'];

/**
 * An action receives this context. The commands and queries that the action calls take effect in call order,
 * have a null `caller`, and fail like those of a member. Once `signal` has aborted or the action has
 * returned, new calls fail with `ABORTED`; earlier ones may still commit.
 */
export interface ServiceActionContext<
  CommandSchemas = Record<string, unknown>,
  QuerySchemas = Record<string, unknown>,
> extends ActionContext {
  /**
   * Each function calls its command, which may be internal. An action can run twice, so pass the task's `id`
   * in the input, and let the command ignore an id that it has already handled.
   */
  readonly commands: { readonly [Name in keyof CommandSchemas]: ActionCall<CommandSchemas[Name]> };
  /** Each function runs its query. The read is linearizable. */
  readonly queries: { readonly [Name in keyof QuerySchemas]: ActionCall<QuerySchemas[Name]> };
  /**
   * Makes the task run again `delayMs` after this attempt has ended, without counting the attempt. Use it to
   * honour `Retry-After`. It takes effect whether the action then returns, throws or times out. The reference
   * has [the details](docs/reference/services.md#giving-a-task-back).
   *
   * @param delayMs a delay below 100 counts as 100.
   * @throws TypeError if the delay is not a number.
   * @throws RangeError if the delay is NaN, infinite or a timestamp.
   */
  giveBack(delayMs: Duration): void;
}

/** Declares when a command or an action repeats, in {@link ServiceDeclaration.repeat}. */
export interface Repetition {
  /** A cron expression such as `0 3 * * *`, or an interval such as `@every 90m`. */
  readonly schedule: string | Interval;
  /** Each run receives this plain data. */
  readonly input?: unknown;
  /** The IANA time zone of a cron expression, such as `Europe/Berlin`. Default: `UTC`. */
  readonly timeZone?: string;
  /**
   * After an outage or a hold, `once` runs one task for all missed occurrences, and `skip` runs none.
   * Default: `once`.
   */
  readonly missed?: 'once' | 'skip';
  /**
   * An occurrence counts as missed once it is this many milliseconds late. The minimum is 1,000. Default:
   * 60,000.
   */
  readonly graceMs?: Duration;
}

type ActionHandler<Context> = (input: never, context: Context) => unknown;
type Actions<Context, CommandNames> = Readonly<
  Record<string, ActionHandler<Context> | ActionOptions<Context, CommandNames>>
>;
/** Gives each handler's name its schema, or `unknown`. */
type SchemasOf<Names extends PropertyKey, Schemas> = {
  [Name in Names]: Name extends keyof Schemas ? Schemas[Name] : unknown;
};

interface ActionOptions<Context, CommandNames> {
  /**
   * Runs one attempt with the task's input. The attempt fails if the function throws or rejects. An
   * `UnrecoverableError` fails the task without further attempts. A returned value is ignored.
   */
  readonly run: ActionHandler<Context>;
  /**
   * The task fails after this many attempts, including those that a leader change has interrupted or
   * prevented. Default: 10.
   */
  readonly maxAttempts?: number;
  /**
   * The time limit of one attempt, in milliseconds. If a leader change interrupts an attempt, the next one
   * starts 5 seconds after the interrupted attempt would have timed out. Default: 30,000.
   */
  readonly timeoutMs?: Duration;
  /**
   * The leader runs at most this many attempts at a time, up to 10,000. An attempt that ignores its `signal`
   * stops counting when it times out, or when its node stops leading. Default: 16.
   */
  readonly concurrency?: number;
  /**
   * At most `limit` attempts start within any `windowMs` of group time, including retries, and across leader
   * changes. A task that waits for the rate uses no attempt, and delays no task of another action or command.
   * A longer `windowMs` can begin with a burst, because only the starts of the earlier rate are known.
   * Default: no limit.
   */
  readonly rateLimit?: RateLimit | false;
  /**
   * The delay before a failed attempt is retried: a fixed number of milliseconds, or an exponential backoff.
   * By default, it starts at a second, and doubles with each failure up to five minutes.
   */
  readonly backoff?: Duration | Backoff;
  /**
   * The name of an internal command that receives a {@link TaskFailure} when a task has failed for good:
   * after its last attempt, or after an `UnrecoverableError`. The command takes effect exactly once for each
   * such failure. A cancellation does not call it.
   *
   * After an `UnrecoverableError`, the task is deleted, so that no retry repeats it. After its last attempt,
   * the task stays, and an operator can retry it. The retry starts only after this command has taken effect,
   * so the command can prevent it with `cancel(key)`.
   */
  readonly onFailure?: CommandNames & string;
}

/** The command that an action names as `onFailure` receives this input. */
export interface TaskFailure<Input = unknown> {
  /** The key of the failed task. */
  readonly key: string;
  /** The id that all attempts of the task had. */
  readonly id: string;
  /** The input of the action. */
  readonly input: Input;
  /** The reason and the message of the last failure, as in {@link ScheduledTask.error}. */
  readonly error: string;
  /**
   * True after an `UnrecoverableError`: the task is deleted, and never runs again. False after its last
   * attempt, which may have succeeded: the task stays, and an operator can retry it unless this command
   * cancels it.
   */
  readonly isUnrecoverable: boolean;
}

/** A task is a scheduled command or action that has not succeeded yet. */
export interface ScheduledTask {
  /** The key that was passed to `schedule`, or `@repeat/NAME/TIME` for an occurrence of a repeating task. */
  readonly key: string;
  /** The id that all attempts of the task share. It is empty for the next occurrence of a repeating task. */
  readonly id: string;
  /** The name of the command or action. */
  readonly name: string;
  /** The input that was passed to `schedule`. */
  readonly input: unknown;
  /**
   * A failed task stays until it is retried, replaced or cancelled. The leader warns of the failure, with the
   * task's key in the field `task`, at most ten times a minute for each name.
   */
  readonly state: 'pending' | 'failed';
  /** The group time before which the task does not run. */
  readonly dueAt: number;
  /** The group time of the next attempt, or null for a failed task. */
  readonly nextAt: number | null;
  /** True if an attempt has started and has no result: it is running, or was lost with its leader. */
  readonly hasOpenAttempt: boolean;
  /** The number of attempts so far. `retry` resets it to 0. */
  readonly attempts: number;
  /**
   * The reason and the message of the last failure; null before the first failure. `retry` or `runNow` on a
   * failed task resets it to null.
   */
  readonly error: string | null;
}

export interface TaskListOptions {
  /** Selects only the failed tasks. */
  readonly state?: 'failed' | undefined;
  /** Starts after this key. */
  readonly after?: string | undefined;
  /** The maximum number of tasks to return, up to 1,000. Default: 100. */
  readonly limit?: number | undefined;
}

/** This part of {@link TaskControls} lists and retries the tasks of a service. */
export interface ScheduledTasks {
  /**
   * Resolves with the pending and failed tasks in the order of their keys, by default the first 100.
   * `list({ state: 'failed' })` selects only the failed tasks, and `after` and `limit` select a page. The
   * read is linearizable.
   * @throws SmaltiError `BAD_OPTION` if an option is invalid.
   */
  list(options?: TaskListOptions): Promise<ScheduledTask[]>;
  /**
   * Runs a failed task again, with the same id and a new count of attempts. Resolves with true once the task
   * is pending, or with false if no failed task has this key.
   * @throws SmaltiError `REJECTED` until the machine version that `logWritesSince` names is active.
   */
  retry(key: string): Promise<boolean>;
}

/**
 * Members manage the tasks of a service through this interface, which is {@link ServiceMember.scheduled}.
 */
export interface TaskControls extends ScheduledTasks {
  /**
   * Removes a pending or failed task, and resolves with true if it existed. An attempt that has started keeps
   * running. For a repeating task, only the occurrence that has this key is cancelled.
   * @throws SmaltiError `REJECTED` for the key `@repeat/NAME` of a repetition that is still declared.
   */
  cancel(key: string): Promise<boolean>;
  /**
   * Makes a pending or failed task due now, and resolves with true if it exists. The task does not run again
   * at its original time.
   * @throws SmaltiError `REJECTED` while {@link hold} is in effect, and while the current leader is running
   * an attempt of this task.
   */
  runNow(key: string): Promise<boolean>;
  /**
   * Keeps all tasks from starting until {@link release}, across restarts and leader changes. Running actions
   * finish, and `schedule` still adds tasks.
   */
  hold(): Promise<void>;
  /** Ends a hold, so that the due tasks start. */
  release(): Promise<void>;
}

type ServiceCommandHandler<State, Input> = (
  state: WritableState<State>,
  input: Input,
  context: ServiceContext,
) => unknown;
type ServiceQueryHandler<State, Input> = (
  state: ReadableState<State>,
  input: Input,
  context: QueryContext,
) => unknown;
/** Without a schema, a handler declares the type of its input itself. */
type OutputOf<Schema> = Schema extends InputSchema<unknown, infer Output> ? Output : never;

/** TypeScript infers `Schemas` from the `schema` of each command, before it types the handlers. */
type ServiceCommands<State, Schemas> = {
  readonly [Name in keyof Schemas]:
    | ServiceCommandHandler<State, never>
    | {
        /**
         * Validates the input on the leader. The handler receives the schema's output, and needs no type
         * annotation for it.
         */
        readonly schema?: Schemas[Name] & InputSchema;
        /**
         * The handler, or one handler for each machine version. The newest handler at or below the active
         * version runs.
         */
        readonly run:
          | ServiceCommandHandler<State, OutputOf<Schemas[Name]>>
          | { readonly [version: number]: ServiceCommandHandler<State, OutputOf<Schemas[Name]>> };
        /** Set this to true to refuse calls from clients and over HTTP. Default: false. */
        readonly internal?: boolean;
        /**
         * This option of `defineMachine` applies only until the version `logWritesSince` is active. From then
         * on, the leader measures how much each command enlarges the state.
         */
        readonly grows?: boolean;
      };
};

type ServiceQueries<State, Schemas> = {
  readonly [Name in keyof Schemas]:
    | ServiceQueryHandler<State, never>
    | {
        readonly schema?: Schemas[Name] & InputSchema;
        readonly run: ServiceQueryHandler<State, OutputOf<Schemas[Name]>>;
        /**
         * Set this to true to refuse calls from clients and over HTTP. A node whose code lacks it still
         * serves the query. Default: false.
         */
        readonly internal?: boolean;
      };
};

/** `defineService` takes this argument. */
export interface ServiceDeclaration<
  State,
  Commands,
  Queries,
  CommandSchemas,
  QuerySchemas,
  CommandNames extends PropertyKey = never,
  QueryNames extends PropertyKey = never,
> {
  /**
   * Identifies the service, such as `example.com/shop`. It is part of the group id, so it can never change.
   */
  readonly name: string;
  /**
   * The newest machine version that this code supports. Raise it only to store values that older code cannot
   * read. Default: 1.
   */
  readonly version?: number;
  /** The oldest machine version that this code supports. Default: 1. */
  readonly oldestVersion?: number;
  /**
   * From this machine version on, only the leader runs the handlers of commands, and logs their writes. Until
   * that version is active, every replica runs those handlers. Default: 1.
   *
   * To switch a group from `defineMachine` to `defineService`, raise `version`, set this option to the same
   * number, and never change it.
   *
   * [Switch an existing group](docs/services/changing.md#switch-an-existing-group) has the steps. The
   * reference lists
   * [what changes for callers](docs/reference/services.md#groups-that-have-switched-from-definemachine).
   */
  readonly logWritesSince?: number;
  /** The maps of the state. Each starts empty. */
  readonly state: State;
  /**
   * Handlers that change the state. They must be synchronous, and must have no effects outside the state.
   * `defineService` throws `BAD_OPTION` for an `async` handler.
   */
  readonly commands: Commands &
    ServiceCommands<State, CommandSchemas> &
    Checked<Commands> &
    Record<CommandNames, unknown>;
  /**
   * Handlers that read the state. They must be synchronous. `defineService` throws `BAD_OPTION` for an
   * `async` handler.
   */
  readonly queries?: Queries &
    ServiceQueries<State, QuerySchemas> &
    Checked<Queries> &
    Record<QueryNames, unknown>;
  /**
   * Asynchronous functions that may have effects outside the state. `schedule` or `repeat` creates a *task*
   * for each call of an action. The leader runs a task at least once. By default, it runs up to 16 tasks of
   * each action at a time, and retries a failed attempt with a backoff. Code before the first `await` has a
   * [time limit](docs/reference/services.md#limits). Smalti cannot interrupt an endless loop that comes after
   * an `await`.
   *
   * An action with options is `{ run, maxAttempts, timeoutMs, concurrency, rateLimit, backoff, onFailure }`.
   * No command may share the name of an action.
   */
  readonly actions?: Actions<
    NoInfer<
      ServiceActionContext<SchemasOf<CommandNames, CommandSchemas>, SchemasOf<QueryNames, QuerySchemas>>
    >,
    NoInfer<CommandNames>
  >;
  /**
   * Runs commands or actions by a cron expression or an interval, such as
   * `{ purge: '0 3 * * *', poll: '@every 90s' }`. Each occurrence becomes a task, even if the task of the
   * previous occurrence has failed. The reference has the
   * [rules](docs/reference/services.md#repeating-tasks).
   */
  readonly repeat?: Readonly<Record<string, string | Repetition>>;
}

/** Members are trusted, so they may name the caller of their calls. */
export interface CallerOptions {
  /**
   * The handler receives this text as `caller`. `JSON.stringify([issuer, subject])` names the holder of a
   * ticket. Default: null.
   */
  readonly caller?: string | null | undefined;
}

/**
 * `defineService` returns this function, which creates an empty replica.
 *
 * On a node from `composeNode`, encode calls with {@link command} and {@link query}. Live queries need a
 * member or a client, and the group refuses `feed`, `feedMany` and `executeMany`. Only a platform with a
 * `watchdog`, such as `nodePlatform()`, can terminate a handler that loops endlessly without reading a map.
 */
export interface ServiceDefinition<Commands = unknown, Queries = unknown>
  extends MachineDefinition<Commands, Queries> {
  /** From this machine version on, only the leader runs handlers. */
  readonly logWritesSince: number;
  /**
   * Encodes a call of a command, for `group.execute`. The leader runs the schema.
   * @throws SmaltiError `BAD_OPTION` for an unknown name; `ENCODING` if the input cannot be encoded.
   */
  command<Name extends keyof Commands & string>(
    name: Name,
    input: InputOf<Commands[Name]>,
    options?: CallerOptions,
  ): MachineCommand;
  /** This equivalent overload lets TypeScript compare definitions from two copies of this package. */
  command<Name extends keyof Commands & string>(
    name: Name,
    input: { [Each in keyof Commands]: InputOf<Commands[Each]> }[Name],
    options?: CallerOptions,
  ): MachineCommand;
  /** Encodes a call of a query, for `group.query`. It throws like {@link command}. */
  query<Name extends keyof Queries & string>(
    name: Name,
    input: InputOf<Queries[Name]>,
    options?: CallerOptions,
  ): MachineQuery;
  /** This equivalent overload lets TypeScript compare definitions from two copies of this package. */
  query<Name extends keyof Queries & string>(
    name: Name,
    input: { [Each in keyof Queries]: InputOf<Queries[Each]> }[Name],
    options?: CallerOptions,
  ): MachineQuery;
  /** Returns the scheduled tasks of a group that runs this service. */
  scheduled(group: {
    execute(command: MachineCommand): Promise<{ readonly result: unknown }>;
    query(query: MachineQuery, consistency: 'strong'): Promise<{ readonly result: unknown }>;
  }): TaskControls;
}

/**
 * Each function yields the linearizable result of a query, and then the newest result whenever the result
 * changes. The query runs again only after a write to a key or range that it has read. Reading `size` counts
 * as reading the whole map. A [large read set](docs/reference/services.md#live-queries) counts as fewer,
 * wider ranges. The iterator starts at its first `next`, waits through outages, and throws if the query
 * fails.
 *
 * A read of a missing key counts as a read. Each result is sent whole.
 */
export type LiveQueriesOf<Queries, Options> = {
  readonly [Name in keyof Queries]: CallFunction<
    InputOf<Queries[Name]>,
    Options,
    AsyncIterableIterator<ResultOf<Queries[Name]>>
  >;
};

/** Selects the commands, or the queries, that clients may call. */
export type PublicCommands<Commands> = {
  [Name in keyof Commands as Commands[Name] extends { readonly internal: true }
    ? never
    : Name]: Commands[Name];
};
