// This file implements `defineMachine`, which turns a declaration of maps and handlers into a factory of
// replicas, and the public helpers that go with it.
import { encodeInput } from '../declaration/call-input.ts';
import { createHandlerTable } from '../declaration/handler-table.ts';
import type {
  CallsOf,
  MachineCommand,
  MachineDeclaration,
  MachineDefinition,
  MachineQuery,
  StateDeclaration,
} from '../declaration/types.ts';
import { createCodecs, requireOperation } from '../formats/machine-codecs.ts';
import { HandlerMachine } from './handler-machine.ts';

/**
 * Defines a replicated state machine from handlers over sorted maps. Smalti provides the codecs and the
 * snapshots.
 *
 * Every replica runs each command, and runs it again when it replays its log. So a handler must be
 * deterministic, and must not be edited once it has run: add a handler for a new `version` instead. An
 * exception other than a rejection stops the replica.
 *
 * @throws SmaltiError `BAD_OPTION` if the declaration is invalid.
 * @example
 * ```ts
 * import { defineMachine, mapOf } from 'smalti';
 *
 * export const votes = defineMachine({
 *   name: 'example.com/votes',
 *   state: { counts: mapOf<number>() },
 *   commands: { vote: ({ counts }, choice: string) => counts.update(choice, (count = 0) => count + 1) },
 *   queries: { tally: ({ counts }) => [...counts] },
 * });
 * ```
 */
export function defineMachine<State extends StateDeclaration, Commands, Queries = Record<never, never>>(
  declaration: MachineDeclaration<State, Commands, Queries>,
): MachineDefinition<Commands, Queries> {
  const table = createHandlerTable('defineMachine', declaration);
  const codecs = createCodecs(table);
  return Object.assign(() => new HandlerMachine(table, codecs), {
    signature: table.signature,
    codecs,
    commandNames: [...table.commands.keys()] as (keyof Commands & string)[],
    queryNames: [...table.queries.keys()] as (keyof Queries & string)[],
    command(name: string, input: unknown): MachineCommand {
      const { schema, since } = requireOperation(table, 'command', name);
      return { name, input: encodeInput({ kind: 'command', name, schema }, input), since };
    },
    query(name: string, input: unknown): MachineQuery {
      const { schema } = requireOperation(table, 'query', name);
      return { name, input: encodeInput({ kind: 'query', name, schema }, input) };
    },
  });
}

/**
 * Returns true for the result of {@link defineMachine} or `defineService`, and false for a function that
 * creates a hand-written machine.
 */
export function isMachineDefinition(create: unknown): create is MachineDefinition {
  return typeof create === 'function' && 'commandNames' in create && 'codecs' in create;
}

/**
 * Returns one async function for each name. `send` is called synchronously, which preserves the order of
 * calls.
 */
export function callsOf<Declarations, Options>(
  names: readonly (keyof Declarations & string)[],
  send: (name: keyof Declarations & string, input: never, options: Options | undefined) => Promise<unknown>,
): CallsOf<Declarations, Options> {
  const calls = names.map((name) => [
    name,
    async (input: never, options?: Options) => await send(name, input, options),
  ]);
  return Object.freeze(Object.fromEntries(calls));
}
