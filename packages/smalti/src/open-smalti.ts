import { resolve } from 'node:path';
import type { CloseOptions } from '@smalti/collections';
import { type AnyStateMachine, type Logger, SmaltiError } from '@smalti/core';
import { isMachineDefinition, type MachineDefinition, type ServiceDefinition } from '@smalti/machine';
import type { HandWrittenMachine } from '@smalti/node';
import { openMember } from '@smalti/node/internal';
import type { Member, MemberOptions } from '@smalti/node/internal/types';
import { toLogger } from '@smalti/platform-node';
import { DefinedMember, MachineMember } from './machine-member.ts';
import { isServiceDefinition, ServiceMember } from './service-member.ts';
import { Smalti } from './smalti.ts';

/** The import is dynamic, so a program that opens no client port loads no server code. */
const loadProtocols = async () => (await import('@smalti/server')).protocols;

// This overload comes first, because TypeScript picks the first overload for options of the type `any`.
/**
 * Starts this process as a member of a Raft group, and resolves when it can read and write. That needs a
 * running majority of the group's voters. The options decide whether the process uses the disk and the
 * network:
 *
 * - `openSmalti()` keeps its own data in memory. It opens no port, and needs no key.
 * - `openSmalti({ data })` also opens no port, and keeps the data in a directory, whose initial size is below
 *   1 MB.
 * - `openSmalti({ data, listen, key })` can replicate to other processes. With `peers` it forms a group with
 *   them, and with `join` it enters an existing one. With neither, it is a group of one.
 *
 * A `data`, `listen` or `password` that is present but `undefined`, such as `data: process.env.DATA`, is
 * refused with `BAD_OPTION`. So an unset variable cannot turn off the disk, the port or authentication.
 * For the same reason, a new directory is refused if it would become a group of one although `peers`, `join`
 * or `discover` is present, but undefined or empty. With
 * `http`, `redis` or an archive, a missing `data` is refused too, unless `inMemory` is true.
 * `archive: undefined` means no backups, so that you can set the archive only in production.
 *
 * @throws SmaltiError `BAD_OPTION` if an option is invalid, `ADDRESS_IN_USE` if a port is taken, a
 *   `STORAGE_*` code if the data directory cannot be used, `ALREADY_BORN` or `ARCHIVE_FAILED` if a new
 *   cluster would start beside backups or an unreadable archive, or `ABORTED` if `signal` aborts. After an
 *   error, nothing is left open. As an exception, an aborted start keeps its directory and ports until a
 *   pending `open` of the state machine has settled.
 * @example
 * ```ts
 * import { openSmalti } from 'smalti';
 *
 * const smalti = await openSmalti({ data: './data' });
 * await smalti.map<number>('hits').increment('home', 1);
 * await smalti.close();
 * ```
 */
export function openSmalti(options?: Partial<MemberOptions> & { readonly machine?: never }): Promise<Smalti>;
/**
 * Starts this process as a member of a group that runs a service from `defineService`, with typed commands
 * and queries.
 */
export function openSmalti<Commands, Queries>(
  options: Partial<MemberOptions> & { readonly machine: ServiceDefinition<Commands, Queries> },
): Promise<ServiceMember<Commands, Queries>>;
/**
 * Starts this process as a member of a group that runs a state machine from `defineMachine`, with typed
 * commands and queries.
 */
export function openSmalti<Commands, Queries>(
  options: Partial<MemberOptions> & { readonly machine: MachineDefinition<Commands, Queries> },
): Promise<DefinedMember<Commands, Queries>>;
/** Starts this process as a member of a group that runs a hand-written `StateMachine`. */
export function openSmalti<Command, Query, Result>(
  options: Partial<MemberOptions> & { readonly machine: HandWrittenMachine<Command, Query, Result> },
): Promise<MachineMember<Command, Query, Result>>;
/**
 * This overload takes options of the type `SmaltiOptions`, and assumes that they specify no state machine.
 */
export function openSmalti(options: Partial<MemberOptions>): Promise<Smalti>;
export async function openSmalti(options: Partial<MemberOptions> = {}): Promise<AsyncDisposable> {
  return (await open(options)).api;
}

/** The properties and methods that every member has, whichever state machine it runs. */
export interface MemberApi extends AsyncDisposable {
  close(options?: CloseOptions): Promise<void>;
}

interface OpenedMember {
  readonly member: Member<AnyStateMachine>;
  readonly api: MemberApi;
  readonly machine: MemberOptions['machine'];
  /** `sharedSmalti` has warned of these machines. */
  ignored?: WeakSet<object>;
}

async function open(options: Partial<MemberOptions>): Promise<OpenedMember> {
  const member = await openMember<AnyStateMachine>(options, { loadProtocols });
  return { member, api: createApi(member, options, toLogger(options.logger)), machine: options.machine };
}

/** Returns the API of the state machine that the member runs. */
export function createApi(
  member: Member<AnyStateMachine>,
  { machine }: Pick<MemberOptions, 'machine'>,
  logger: Logger,
): MemberApi {
  if (!machine) return new Smalti(member as Member, logger);
  if (isServiceDefinition(machine)) return new ServiceMember(member, machine);
  return isMachineDefinition(machine) ? new DefinedMember(member, machine) : new MachineMember(member);
}

/**
 * The instances of `sharedSmalti`, by directory. They are kept in a global, because a hot reload may
 * re-evaluate this module as well as the application's.
 */
const SHARED_INSTANCES = Symbol.for('smalti.shared');

/**
 * Works like `openSmalti`, but reuses instances. If an earlier call in this process opened the same `data`,
 * that instance is returned and the other options are ignored. Use it in a module that a development server
 * evaluates again on each change. Once the instance has been closed, or has failed to open, the next call
 * opens a new one.
 *
 * The instance keeps the handlers with which it was opened. A call with a new copy of its `machine` logs a
 * warning that an edit needs a restart, except if `NODE_ENV` is `production`. A call with a machine of
 * another name is refused with `BAD_OPTION`.
 * @example
 * ```ts
 * import { sharedSmalti } from 'smalti';
 *
 * export async function countVisit(page: string): Promise<void> {
 *   const smalti = await sharedSmalti({ data: '/var/lib/my-app' }); // outside the folders that a build deletes
 *   await smalti.map<number>('hits').increment(page, 1);
 * }
 * ```
 */
export const sharedSmalti = openShared as typeof openSmalti;

async function openShared(options: Partial<MemberOptions> = {}): Promise<AsyncDisposable> {
  const global = globalThis as { [SHARED_INSTANCES]?: Map<string | null, Promise<OpenedMember>> };
  global[SHARED_INSTANCES] ??= new Map();
  const data: unknown = Reflect.get(Object(options), 'data');
  // An unset variable must be refused, and not select the instance in memory.
  const isInMemory = data === undefined && (!('data' in Object(options)) || options.inMemory === true);
  if (typeof data !== 'string' && !isInMemory) return (await open(options)).api;
  const name = typeof data === 'string' ? resolve(data) : null;
  const again = () => open(options);
  const earlier = global[SHARED_INSTANCES].get(name);
  const current =
    earlier?.then((opened) => opened.member.closing?.then(again, again) ?? opened, again) ?? again();
  global[SHARED_INSTANCES].set(name, current);
  const opened = await current;
  checkIgnoredMachine(opened, Object(options));
  return opened.api;
}

function checkIgnoredMachine(opened: OpenedMember, { machine, logger }: Partial<MemberOptions>): void {
  if (!machine || machine === opened.machine) return;
  if (nameOf(opened.machine) !== nameOf(machine)) {
    const text = `sharedSmalti was called with ${nameOf(machine)}, but the open instance runs ${nameOf(opened.machine)}: pass the same machine in every call, give each machine its own data directory, or restart the process after a rename`;
    throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
  }
  // A production server reloads no code, but each of its bundles evaluates its own copy of a module. The
  // handlers' source cannot tell a copy from an edit: bundles are minified differently, and an edit may be in
  // a function that a handler calls.
  if (process.env.NODE_ENV === 'production') return;
  // The factory of a hand-written machine is often a new closure in each call, so all of them share one
  // warning.
  const subject = isMachineDefinition(machine) ? machine : opened;
  opened.ignored ??= new WeakSet();
  if (opened.ignored.has(subject)) return;
  opened.ignored.add(subject);
  const warning =
    'sharedSmalti was called with another machine, but the open instance keeps its old handlers: if you have edited them, restart the process';
  toLogger(logger).warn(warning, {});
}

/** A definition and an opener have a signature. The factory of a hand-written machine has none. */
function nameOf(machine: MemberOptions['machine']): string {
  if (!machine) return 'the built-in keyspace';
  return Reflect.get(machine, 'signature') ?? 'a hand-written machine';
}
