import type { PluginDescriptor } from './descriptor.ts';

/**
 * The rights of a ticket's holder. Everything that is not granted is denied.
 *
 * Each list holds patterns. A pattern is a whole name, or a prefix followed by `*`. `issueTicket` takes a
 * prefix as `{ prefix }` instead. Locks, job queues and rate limiters each have their own namespace, whereas
 * collections and topics share one.
 *
 * A node checks every name of a call, including the steps and conditions of a transaction. A call that is not
 * granted fails with `DENIED`. A read also fails with `DENIED` if its result is not split into pages, and the
 * read would exceed the [work limit](docs/reference/redis.md#large-writes) of one command.
 *
 * A schedule `NAME` needs both `put` and `work` on the queue `schedule:NAME`.
 */
export interface TicketGrants {
  /**
   * The collections and keys that the holder may read, watch and mirror, and the topics to which it may
   * subscribe.
   */
  readonly read?: readonly string[];
  /**
   * The collections and keys that the holder may change, and the topics to which it may publish. This grant
   * implies `read`, because writes return data.
   */
  readonly write?: readonly string[];
  /**
   * The locks and elections in which the holder may take part.
   *
   * All ticket holders that may use a lock must trust each other, because each caller chooses the lock's
   * number of permits.
   */
  readonly lock?: readonly string[];
  /**
   * The job queues to which the holder may add jobs.
   *
   * The holder may also read the queue's counters, and the status and the result of the jobs whose ids it
   * knows, but not [why a job has failed](docs/reference/access.md#exceptions). A job id consists of a
   * timestamp and 32 random bits. A node lets one ticket subject look up only 500 unknown ids a second. A
   * subject that knows a job's timestamp therefore needs about 50 days on one node to guess the id. If
   * any visitor can get tickets for new subjects, as with open sign-up, keep `keepResultMs` short, or give
   * each user a queue of their own.
   *
   * A `dedupKey` is private to the ticket's subject and issuer: it deduplicates, finds and cancels only that
   * holder's jobs. Any other caller, also one with the password, reaches such a job by its id.
   */
  readonly put?: readonly string[];
  /**
   * The job queues whose jobs the holder may take, finish and inspect.
   *
   * Like `put`, this grant allows reading the queue's counters, and a job's status and result.
   */
  readonly work?: readonly string[];
  /**
   * The batches of jobs that the holder may add to and wait for. Putting a job also needs `put` on its queue.
   *
   * The holder may also open, read and cancel these batches, whichever queues hold their jobs. A worker needs
   * this grant only to read `job.batch` or `job.after`.
   */
  readonly batch?: readonly string[];
  /**
   * The rate limiters that the holder may use and reset. The holder chooses their rates, so this grant is for
   * trusted programs.
   */
  readonly limit?: readonly string[];
  /** The node ids under which the holder may join the group. */
  readonly join?: readonly string[];
  /**
   * The names of the queries that the holder may send to a service, or to a machine from `defineMachine`.
   */
  readonly query?: readonly string[];
  /**
   * The names of the commands that the holder may send to a service, or to a machine from `defineMachine`. No
   * client can call an internal command or an action, even with `all` or a password.
   *
   * A command or query without a schema takes no input from a ticket holder. The calls of a hand-written
   * machine have no names, so they need the grant `commands` or `queries`.
   *
   * If a service's handler throws, the holder gets `REJECTED` with the reason `exception`, but not the
   * exception's text, which the node logs. The messages of `reject` and of a schema's issues do reach the
   * holder.
   */
  readonly command?: readonly string[];
  /** Allows all queries of a custom state machine. */
  readonly queries?: boolean;
  /** Allows all commands of a custom state machine. */
  readonly commands?: boolean;
  /**
   * Allows every call of a client, including scripts and operations that name no key. It does not include the
   * grant `join`.
   *
   * This grant is required for calls such as `queues()` and `schedules()`, and for the topics of keyspace
   * notifications.
   */
  readonly all?: boolean;
}

/** The content of a valid ticket. */
export interface TicketClaims {
  /**
   * Identifies the holder, such as a user id. It must not be empty. A renewed ticket must have the same
   * subject and issuer as the ticket that it replaces.
   */
  readonly subject: string;
  readonly issuer?: string;
  /**
   * The time from which the ticket is invalid, in milliseconds since the Unix epoch. The node then ends the
   * holder's connections.
   */
  readonly expiresAt: number;
  readonly grants: TicketGrants;
}

/**
 * Verifies tickets, which are scoped, expiring credentials. A node calls `validate` when a client connects or
 * renews its ticket, for each HTTP request with a ticket, and when a process asks to join. The node, not the
 * validator, enforces the claims that `validate` returns.
 */
export interface TicketValidator {
  /** Names the plugin, its version, and the version of the contract that it implements. */
  readonly descriptor: PluginDescriptor;
  /**
   * Resolves with the claims of a ticket that is authentic and has not expired. Calls may overlap, and a
   * ticket may be presented many times.
   *
   * Rejects with a `SmaltiError` of code `DENIED` if the ticket is invalid. The holder receives the error's
   * message, which must not contain the ticket. Any other rejection means that the ticket could not be
   * checked, and the client tries again.
   *
   * A result of the wrong shape denies the ticket.
   *
   * @param ticket comes from an unauthenticated peer, and has at most 8,192 characters.
   * @param now the node's wall clock, in milliseconds since the Unix epoch.
   */
  validate(ticket: string, now: number): Promise<TicketClaims>;
}
