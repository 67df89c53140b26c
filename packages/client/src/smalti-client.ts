/// <reference lib="esnext.disposable" preserve="true" />
import {
  badOption,
  CALL_OPTIONS,
  type CallOptions,
  type CloseOptions,
  Collections,
  exemptFromProxies,
  READ_OPTIONS,
  type ReadOptions,
  readOptions,
} from '@smalti/collections/internal/backend';
import { type Codec, onAbort, SmaltiError } from '@smalti/core';
import { checkedCodec, givenInputOf } from '@smalti/core-internal';
import type { CallsOf, MachineCommand, MachineDefinition, MachineQuery } from '@smalti/machine';
import type { Connection } from './connection.ts';
import type { ConnectionListener, ConnectionStatus } from './connection-status.ts';
import type { Answer } from './protocol/frames.ts';
import { remoteBackend } from './remote-backend.ts';

/**
 * A process's connection to a cluster, with the typed API. A client stores no data and is not a member of the
 * group.
 */
export class SmaltiClient extends Collections implements AsyncDisposable {
  /**
   * Resolves with the reason when this client gives up. Every call, watch, subscription, worker, election and
   * schedule then throws that reason, and the signals of locks and running jobs abort. To go on, call
   * `connectSmalti` again.
   *
   * A client [gives up](docs/reference/client.md#when-a-client-gives-up) when the nodes keep refusing it, as
   * after a password change or a restore. It keeps trying while the nodes are only unreachable.
   *
   * The promise never settles if the client is closed first.
   */
  readonly failed: Promise<SmaltiError>;
  readonly #connection: Connection;

  /** `connectSmalti` creates it. */
  constructor(connection: object) {
    super(remoteBackend(connection as Connection));
    this.#connection = connection as Connection;
    this.failed = waitForFailure(this.#connection);
  }

  /** The current state of the connection, for a health check or a banner. */
  get connection(): ConnectionStatus {
    return this.#connection.status.current;
  }

  /**
   * Calls `listener` after each change of {@link connection}, and returns a function that removes the
   * listener. This method works unbound.
   */
  readonly onConnectionChange = (listener: (status: ConnectionStatus) => void): (() => void) =>
    addConnectionListener(this.#connection, listener);

  /**
   * Replaces the ticket without reconnecting. While the client is offline, the ticket may
   * [change the subject](docs/reference/access.md#a-change-of-subject).
   *
   * @throws SmaltiError `DENIED` if the new ticket is invalid or has another issuer or subject, or if the
   *   client connected without a ticket.
   */
  renew(ticket: string, options: CallOptions = {}): Promise<void> {
    return renewTicket(this.#connection, ticket, options);
  }

  /**
   * Drains locks and jobs as {@link Collections.close} describes, waits for pending writes, and disconnects.
   */
  override async close(options?: CloseOptions): Promise<void> {
    await super.close(options);
    await this.#connection.close();
  }

  /** Calls {@link close} at the end of an `await using` block. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}

/** The part of a state machine that a client needs. */
export interface MachineCodecs<Command, Query, Result> {
  /**
   * The signature identifies the machine, and must equal that of the nodes' machine, or connecting fails with
   * `VERSION_MISMATCH`.
   */
  readonly signature: string;
  /** The client encodes its commands with this codec. */
  readonly commands: Codec<Command>;
  /** The client encodes its queries with this codec. */
  readonly queries: Codec<Query>;
  /** The client decodes the results of commands and queries with this codec. */
  readonly results: Codec<Result>;
}

/** A connection to a cluster that runs a custom state machine. */
export class MachineClient<Command, Query, Result> implements AsyncDisposable {
  /** Resolves with the reason when this client gives up, as {@link SmaltiClient.failed} describes. */
  readonly failed: Promise<SmaltiError>;
  readonly #connection: Connection;
  readonly #codecs: MachineCodecs<Command, Query, Result>;

  /** `connectSmalti` creates it. */
  constructor(connection: object, codecs: MachineCodecs<Command, Query, Result>) {
    this.#connection = connection as Connection;
    const { signature } = codecs;
    this.#codecs = {
      signature,
      commands: checkedCodec(codecs.commands, 'commands', signature),
      queries: checkedCodec(codecs.queries, 'queries', signature),
      results: checkedCodec(codecs.results, 'results', signature),
    };
    this.failed = waitForFailure(this.#connection);
  }

  /**
   * Applies a command exactly once, and resolves with its result. Calls take effect in call order.
   * @throws SmaltiError `REJECTED` if the state machine rejects the command. For any error, `outcome` says
   * whether the command was applied.
   */
  async execute(command: Command, options: CallOptions = {}): Promise<Result> {
    const call = readOptions('a command', options, CALL_OPTIONS);
    const payload = encode(this.#codecs.commands, command);
    const spec = { kind: 'write', payload, given: givenInputOf(command), operation: null } as const;
    return this.#decodeResult(await this.#connection.call(spec, call));
  }

  /**
   * Runs a query on a node. By default the read is linearizable.
   * @throws SmaltiError `TIMEOUT` with `details.reason` `query-limit` if the query runs longer than the
   *   node's `clientQueryTimeoutMs`, or than a service's time limit.
   */
  async query(query: Query, options: ReadOptions = {}): Promise<Result> {
    const { consistency = 'strong', ...call } = readOptions('a query', options, READ_OPTIONS);
    const read = { query: encode(this.#codecs.queries, query) };
    const spec = { given: givenInputOf(query), operation: null };
    return this.#decodeResult(await this.#connection.read(read, consistency, spec, call));
  }

  /** The current state of the connection, for a health check or a banner. */
  get connection(): ConnectionStatus {
    return this.#connection.status.current;
  }

  /**
   * Calls `listener` after each change of {@link connection}, and returns a function that removes the
   * listener. This method works unbound.
   */
  readonly onConnectionChange = (listener: (status: ConnectionStatus) => void): (() => void) =>
    addConnectionListener(this.#connection, listener);

  /**
   * Replaces the ticket without reconnecting. While the client is offline, the ticket may
   * [change the subject](docs/reference/access.md#a-change-of-subject).
   *
   * @throws SmaltiError `DENIED` if the new ticket is invalid or has another issuer or subject, or if the
   *   client connected without a ticket.
   */
  renew(ticket: string, options: CallOptions = {}): Promise<void> {
    return renewTicket(this.#connection, ticket, options);
  }

  /** Waits for the commands in flight, and disconnects. */
  close(): Promise<void> {
    return this.#connection.close();
  }

  /** Calls {@link close} at the end of an `await using` block. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #decodeResult({ answer }: { readonly answer: Answer }): Result {
    return this.#codecs.results.decode(answer.results[0]?.slice() ?? new Uint8Array(0));
  }
}

exemptFromProxies(MachineClient);

/** A client of a state machine from `defineMachine`. It has one typed function for each command and query. */
export class DefinedClient<Commands, Queries> extends MachineClient<MachineCommand, MachineQuery, unknown> {
  /** Each function validates its input, and then behaves like {@link execute}. */
  readonly commands: CallsOf<Commands, CallOptions>;
  /** Each function validates its input, and then behaves like {@link query}. */
  readonly queries: CallsOf<Queries, ReadOptions>;

  /** `connectSmalti` creates it. */
  constructor(connection: object, machine: MachineDefinition<Commands, Queries>) {
    super(connection, { signature: machine.signature, ...machine.codecs });
    const commands = machine.commandNames.map((name) => [
      name,
      async (input: never, options?: CallOptions) => this.execute(machine.command(name, input), options),
    ]);
    const queries = machine.queryNames.map((name) => [
      name,
      async (input: never, options?: ReadOptions) => this.query(machine.query(name, input), options),
    ]);
    this.commands = Object.freeze(Object.fromEntries(commands));
    this.queries = Object.freeze(Object.fromEntries(queries));
  }
}

function encode<T>(codec: Codec<T>, value: T): Uint8Array {
  try {
    return codec.encode(value);
  } catch (cause) {
    const text = `the machine's codec rejected the call: ${(cause as Error).message}`;
    throw new SmaltiError('ENCODING', text, { outcome: 'not-applied', cause });
  }
}

async function renewTicket(connection: Connection, ticket: string, options: CallOptions): Promise<void> {
  if (typeof ticket !== 'string') throw new SmaltiError('BAD_OPTION', 'renew: the ticket must be a string');
  await connection.renew(ticket, readOptions('renew', options, CALL_OPTIONS));
}

function addConnectionListener({ status }: Connection, listener: ConnectionListener): () => void {
  if (typeof listener !== 'function')
    throw badOption('onConnectionChange', 'the listener', listener, 'a function');
  return status.listen(listener);
}

function waitForFailure({ link }: Connection): Promise<SmaltiError> {
  return new Promise((resolve) => {
    onAbort([link.ended], (reason) => {
      if ((reason as SmaltiError).code !== 'GROUP_CLOSED') resolve(reason as SmaltiError);
    });
  });
}
