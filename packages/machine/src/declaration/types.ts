// This file declares the types with which a user writes a machine for `defineMachine`, and the types of the
// resulting definition. Services share many of them.
import type { Codec, Cursor, SnapshotStateMachine } from '@smalti/core';
import type { MachineMap, ReadonlyMachineMap } from '../maps/machine-map.ts';

/** Declares a map whose values have the type `V`. `mapOf` returns it. */
export interface MapDeclaration<V> {
  /** Distinguishes the result of `mapOf` from other values. */
  readonly kind: 'map';
  /** Carries the type only, and is never set. */
  readonly value?: V;
}

/** The maps of a machine, by name. */
export type StateDeclaration = Readonly<Record<string, MapDeclaration<unknown>>>;

/** Adds the property `by` to a map whose declaration has indexes. */
type WithIndexes<View, Declared> = Declared extends { readonly by?: infer Indexes }
  ? unknown extends Indexes
    ? View
    : View & { readonly by: Indexes }
  : View;

/**
 * The state that a command receives. A helper function declares it as `WritableState<typeof state>`, where
 * `state` holds the results of `mapOf`.
 */
export type WritableState<State> = {
  readonly [Name in keyof State]: State[Name] extends MapDeclaration<infer V>
    ? WithIndexes<MachineMap<V>, State[Name]>
    : never;
};

/**
 * The state that a query receives. A helper function that takes `ReadableState<typeof state>` serves both
 * queries and commands.
 */
export type ReadableState<State> = {
  readonly [Name in keyof State]: State[Name] extends MapDeclaration<infer V>
    ? WithIndexes<ReadonlyMachineMap<V>, State[Name]>
    : never;
};

/** The context of a command. It is the same on every replica, and on every replay. */
export interface CommandContext {
  /**
   * The [group time](docs/reference/words.md#group-time) in milliseconds since 1970. Several commands can
   * have the same time. Use it instead of `Date.now()`.
   */
  readonly time: number;
  /**
   * The log position of the command. A restored group uses indexes again, so `index` alone is no id: combine
   * it with `time`, or call {@link ServiceContext.id} in a service.
   */
  readonly at: Cursor;
  /** The active state machine version. */
  readonly version: number;
  /**
   * Rolls back all writes of the command, even if the handler catches the exception that this throws. The
   * caller gets the error `REJECTED`, whose `cause.reason` is `reason`.
   */
  reject(reason: string, message?: string): never;
}

/**
 * A synchronous validator from any library that implements Standard Schema (https://standardschema.dev): Zod,
 * Valibot, ArkType.
 */
export interface InputSchema<Input = unknown, Output = Input> {
  /** The property through which a library implements Standard Schema. */
  readonly '~standard': {
    readonly version: 1;
    readonly validate: (value: unknown) => Validation<Output> | Promise<Validation<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

type Validation<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | {
      readonly issues: readonly {
        readonly message: string;
        readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
      }[];
    };

export type SchemaIssue = NonNullable<Validation<unknown>['issues']>[number];

type CommandHandler<State> = (state: WritableState<State>, input: never, context: CommandContext) => unknown;
type QueryHandler<State> = (state: ReadableState<State>, input: never) => unknown;

/** A command: its handler, or an object with the handler and options. */
export type CommandDeclaration<State> =
  | CommandHandler<State>
  | {
      /**
       * The handler, or one handler for each machine version that changed the command. The newest handler at
       * or below the active version runs, so all of the handlers must accept the same input. The command does
       * not exist before the lowest version.
       */
      readonly run: CommandHandler<State> | { readonly [version: number]: CommandHandler<State> };
      /**
       * Validates the input before it is logged: in the caller, and in the node that receives a client's
       * call. The handler receives the schema's output, in which the schema's transforms have been applied
       * only once. The schema may run several times for one call, so it must have no side effects.
       *
       * A replay never runs the schema, so you may change it at any time.
       */
      readonly schema?: InputSchema;
      /**
       * Set this to false if the command never enlarges the state. It is then accepted while memory is full.
       * Default: true.
       */
      readonly grows?: boolean;
    };

/** A query: its handler, or an object with the handler and a schema for its input. */
export type QueryDeclaration<State> =
  | QueryHandler<State>
  | {
      /** The handler, which receives the read-only maps and the input. */
      readonly run: QueryHandler<State>;
      /** Validates the input. The handler receives the schema's output. */
      readonly schema?: InputSchema;
    };

/** The argument of `defineMachine`. */
export interface MachineDeclaration<State, Commands, Queries> {
  /**
   * Identifies the machine, such as `example.com/bank`. It is part of the group id, so it can never change.
   */
  readonly name: string;
  /**
   * The newest machine version that this code supports. Raise it whenever you add or change a command.
   * Default: 1.
   *
   * Declare a new command under its version, as `run: { 2: handler }`. A call of the new command waits for
   * that version to become active. The call is rejected if that takes more than ten seconds on a member, or
   * two seconds on a client.
   *
   * Do not add a command as a plain function, which counts as version 1. During the deploy, a leader with the
   * old code would refuse the call with `ENCODING`. A leader with the new code would append the call to the
   * log, and the members with the old code would stop applying entries.
   */
  readonly version?: number;
  /**
   * The oldest machine version that this code supports. Default: 1.
   *
   * Once no log, checkpoint or backup needs a version, raise this number and delete the handlers that were
   * replaced. A new group of several members also starts at this version, and moves to `version` moments
   * later.
   */
  readonly oldestVersion?: number;
  /**
   * The maps of the state. Each starts empty.
   *
   * A checkpoint stores keys under the name of their map. To rename or remove a map, keep it declared, copy
   * and clear it in a new command, and drop its name once no handler uses it. A node warns when it loads a
   * checkpoint with keys of an undeclared map, and keeps those keys.
   */
  readonly state: State;
  /**
   * Handlers that change the state. They must be synchronous and deterministic. `defineMachine` throws
   * `BAD_OPTION` for an `async` handler.
   */
  readonly commands: Commands & Readonly<Record<string, CommandDeclaration<State>>> & Checked<Commands>;
  /**
   * Handlers that read the state. They must be synchronous. `defineMachine` throws `BAD_OPTION` for an
   * `async` handler.
   */
  readonly queries?: Queries & Readonly<Record<string, QueryDeclaration<State>>> & Checked<Queries>;
}

type AnyHandler = (...parameters: never) => unknown;
type HandlerOf<Declared> = Declared extends AnyHandler
  ? Declared
  : Declared extends { readonly run: infer Run }
    ? Run extends AnyHandler
      ? Run
      : Run[keyof Run]
    : never;
type DeclaredInput<Declared> =
  HandlerOf<Declared> extends (state: never, input: infer Input, context: never) => unknown ? Input : never;

/**
 * A handler of a service that needs only its context gives its input no type, or `undefined`. A handler of
 * `defineMachine` keeps its type.
 */
type HandlerInput<Declared, Input = DeclaredInput<Declared>> = unknown extends Input
  ? Input
  : [Input] extends [undefined]
    ? HandlerOf<Declared> extends (state: never, input: never, context: CommandContext) => unknown
      ? Input
      : // biome-ignore lint/suspicious/noConfusingVoidType: only `void` lets a caller omit the argument
        void
    : Input;

/** The result of a declared command or query. */
export type ResultOf<Declared> = HandlerOf<Declared> extends (...parameters: never) => infer R ? R : never;

/** The input that a caller passes to a declared command or query. It is `void` if the handler takes none. */
export type InputOf<Declared> = Declared extends { readonly schema: InputSchema<infer Input, unknown> }
  ? Input
  : unknown extends HandlerInput<Declared>
    ? HandlerOf<Declared> extends (state: never) => unknown
      ? // biome-ignore lint/suspicious/noConfusingVoidType: only `void` lets a caller omit the argument
        void
      : unknown
    : HandlerInput<Declared>;

/**
 * Selects the promises in a result type. The type `any` counts as synchronous, and the tuples extend that to
 * an expression with a type error.
 */
type PromisesOf<Result> = [0] extends [1 & Result] ? never : Extract<Result, PromiseLike<unknown>>;

/** Causes a type error for an async handler, and for a schema whose output does not fit the handler. */
export type Checked<Declarations> = NoInfer<{
  readonly [Name in keyof Declarations]: [PromisesOf<ResultOf<Declarations[Name]>>] extends [never]
    ? Declarations[Name] extends { readonly schema: InputSchema<unknown, infer Output> }
      ? [Output] extends [DeclaredInput<Declarations[Name]>]
        ? unknown
        : 'the output of the schema must fit the input of the handler'
      : unknown
    : 'a handler must be synchronous';
}>;

/** A call of a query, with its input validated and encoded. */
export interface MachineQuery {
  /** The name under which the handler is declared. */
  readonly name: string;
  /** The encoded input of the call. */
  readonly input: Uint8Array;
}

/** A call of a command, with its input validated and encoded. */
export interface MachineCommand extends MachineQuery {
  /**
   * The machine version that introduced the command. The log entry includes this number, so that every
   * replica can reject a call from before that version was active, even a replica whose code lacks the
   * command.
   */
  readonly since: number;
}

/** One replica of a defined machine. */
export interface DefinedMachine extends SnapshotStateMachine<MachineCommand, MachineQuery, unknown> {
  readonly version: number;
  readonly oldestVersion: number;
  /** An estimate of the memory of the state, in bytes. */
  readonly memory: number;
  /** Returns the machine version that a command needs. */
  versionFor(command: MachineCommand): number;
  /** Returns false if the command is declared with `grows: false`. */
  grows(command: MachineCommand): boolean;
}

/** The result of `defineMachine`. Calling it creates an empty replica; each node needs its own. */
export interface MachineDefinition<Commands = unknown, Queries = unknown> {
  (): DefinedMachine;
  /** The {@link StateMachine.signature} of every replica, which follows from the declared `name`. */
  readonly signature: string;
  /** The names of the declared commands. */
  readonly commandNames: readonly (keyof Commands & string)[];
  /** The names of the declared queries. */
  readonly queryNames: readonly (keyof Queries & string)[];
  /** The codecs of every replica. They need no Node.js built-ins. */
  readonly codecs: {
    /** Encodes the calls of commands. */
    readonly commands: Codec<MachineCommand>;
    /** Encodes queries, so that clients can send them to a node. */
    readonly queries: Codec<MachineQuery>;
    /** Encodes the results of commands and queries. */
    readonly results: Codec<unknown>;
  };
  /** Carries the types only, and is never set. */
  readonly types?: {
    /** The type of the declared commands. */
    readonly commands: Commands;
    /** The type of the declared queries. */
    readonly queries: Queries;
  };
  /**
   * Validates and encodes a call of a command, for `group.execute`.
   * @throws SmaltiError `BAD_OPTION` for an unknown name or an invalid input; `ENCODING` if the input cannot
   * be encoded.
   */
  command<Name extends keyof Commands & string>(name: Name, input: InputOf<Commands[Name]>): MachineCommand;
  /** This equivalent overload lets TypeScript compare definitions from two copies of this package. */
  command<Name extends keyof Commands & string>(
    name: Name,
    input: { [Each in keyof Commands]: InputOf<Commands[Each]> }[Name],
  ): MachineCommand;
  /** Validates and encodes a call of a query, for `group.query`. It throws like {@link command}. */
  query<Name extends keyof Queries & string>(name: Name, input: InputOf<Queries[Name]>): MachineQuery;
  /** This equivalent overload lets TypeScript compare definitions from two copies of this package. */
  query<Name extends keyof Queries & string>(
    name: Name,
    input: { [Each in keyof Queries]: InputOf<Queries[Each]> }[Name],
  ): MachineQuery;
}

/** An input of the type `void` is optional already. */
// biome-ignore lint/suspicious/noConfusingVoidType: this is the type of an unused input
type WithoutVoid<Input> = unknown extends Input ? Input : void extends Input ? never : Input;

/** Calls a command or query. A caller may omit an input that admits `undefined`. */
export type CallFunction<Input, Options, Result> = {
  /** This signature serves a required input, and any input in generic code. */
  required: (input: Input, options?: Options) => Result;
  [optional: number]: (input?: Input, options?: Options) => Result;
  // Generic code needs one plain signature, which overloads, a rest tuple and a conditional type lack. `any`
  // selects the index signature, and TypeScript ignores that branch for as long as it cannot resolve the
  // condition.
  // biome-ignore lint/suspicious/noExplicitAny: see above
}[undefined extends WithoutVoid<Input> ? any : 'required'];

/** One async function for each declared command or query. */
export type CallsOf<Declarations, Options> = {
  readonly [Name in keyof Declarations]: CallFunction<
    InputOf<Declarations[Name]>,
    Options,
    Promise<ResultOf<Declarations[Name]>>
  >;
};
