import type { AnyStateMachine } from '@smalti/core';
import { isMachineDefinition, type MachineDefinition } from '@smalti/machine';
import { type Member, type MemberOptions, type NodeMachine, openMember } from '@smalti/node';
import { toLogger } from '@smalti/platform-node';
import { DefinedMember, MachineMember } from './machine-member.ts';
import { Smalti } from './smalti.ts';

/** The import is dynamic, so a program that opens no client port loads no server code. */
const loadProtocols = async () => (await import('@smalti/server')).protocols;

// This overload comes first, because TypeScript picks the first one for options of the type `any`.
/**
 * Starts this process as a member of a Raft group, and resolves when it can read and write. That needs a majority of the group's
 * processes.
 *
 * @throws SmaltiError `BAD_OPTION`, `ADDRESS_IN_USE`, `STORAGE_*`, `ABORTED`. Nothing is left open then.
 */
export function openSmalti(options: MemberOptions & { readonly machine?: never }): Promise<Smalti>;
/** Starts this process as a member of a group that runs a machine from `defineMachine`, with typed commands and queries. */
export function openSmalti<Commands, Queries>(
  options: MemberOptions & { readonly machine: MachineDefinition<Commands, Queries> },
): Promise<DefinedMember<Commands, Queries>>;
/** Starts this process as a member of a group that runs a hand-written `StateMachine`. */
export function openSmalti<Command, Query, Result>(
  options: MemberOptions & { readonly machine: () => NodeMachine<Command, Query, Result> },
): Promise<MachineMember<Command, Query, Result>>;
/** Takes options of the type `SmaltiOptions`, which are assumed to name no machine. */
export function openSmalti(options: MemberOptions): Promise<Smalti>;
export async function openSmalti(options: MemberOptions): Promise<AsyncDisposable> {
  const member = await openMember<AnyStateMachine>(options, { loadProtocols });
  const { machine } = options;
  if (!machine) return new Smalti(member as Member, toLogger(options.logger));
  return isMachineDefinition(machine) ? new DefinedMember(member, machine) : new MachineMember(member);
}
