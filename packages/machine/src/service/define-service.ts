import { SmaltiError } from '@smalti/core';
import { requireOperation } from '../call-codecs.ts';
import { type CallKind, outcomeOf, tryEncode } from '../call-input.ts';
import { createHandlerTable } from '../handler-table.ts';
import type { StateDeclaration } from '../types.ts';
import { createServiceCodecs, type ServiceCall, serviceCall } from './codecs.ts';
import { withRepetitions } from './repetitions.ts';
import { ServiceMachine } from './service-machine.ts';
import { scheduledTasks } from './task-calls.ts';
import type { CallerOptions, ServiceDeclaration, ServiceDefinition } from './types.ts';

/**
 * Defines a replicated service from handlers over sorted maps. Only the leader runs a command's handler, and the log carries its writes. So
 * a handler may throw, use random numbers, and be edited. One run of a call takes effect, but the handler can run again after a leader
 * change, so it must have no effects outside the state.
 *
 * The result is the definition that you pass as the option `machine`.
 *
 * A call that exceeds its [time limit](docs/reference/services.md#limits) runs once more, alone, before it fails. Each run blocks its
 * node. With paging, a call that the disk slows gets three more runs, each with a warmer cache. A terminated handler runs
 * no `finally` block.
 *
 * For the next 10 seconds, that caller's calls of the handler fail without a run, and its live queries wait. Calls without a caller count
 * as one caller's if their input is equal. [Slow calls](docs/reference/services.md#slow-calls) take turns, so that quick ones can pass.
 *
 * On Node.js, `process.exit()` throws in a command or a query. If a handler leaves a rejected promise unhandled, the node only logs that,
 * for the first 50,000 promises of a call. Smalti cannot contain an exhausted heap, an `exit` that was imported by name, an exception in a
 * timer, or a loop after an `await`.
 *
 * To stop such a command from ending node after node, every uncommitted command fails with `OVERTAKEN` after two lost leaders, and a node
 * logs its name. A leadership transfer counts as a loss. If a client must resend a command, so do the changes that it had missed on a dead
 * connection, or on a node that was cut off or behind. Queries have no such bound: a client resends a query until its timeout, and a live
 * query until it is closed. A client of release 0.5.0 also resends a command until its timeout.
 *
 * @throws SmaltiError `BAD_OPTION` if the declaration is invalid.
 * @example
 * ```ts
 * import { defineService, mapOf } from '@smalti/machine';
 *
 * export const shop = defineService({
 *   name: 'example.com/shop',
 *   state: { holds: mapOf<string>() },
 *   commands: {
 *     hold({ holds }, seat: string, { caller, reject }) {
 *       if (holds.has(seat)) reject('TAKEN');
 *       holds.set(seat, caller ?? reject('ANONYMOUS'));
 *     },
 *   },
 *   queries: { taken: ({ holds }) => [...holds.keys()] },
 * });
 * ```
 */
export function defineService<
  State extends StateDeclaration,
  Commands,
  CommandSchemas,
  QuerySchemas,
  Queries = Record<never, never>,
  CommandNames extends PropertyKey = never,
  QueryNames extends PropertyKey = never,
>(
  declaration: ServiceDeclaration<
    State,
    Commands,
    Queries,
    CommandSchemas,
    QuerySchemas,
    CommandNames,
    QueryNames
  >,
): ServiceDefinition<Commands, Queries> {
  const table = withRepetitions(createHandlerTable('defineService', declaration), declaration.repeat);
  const codecs = createServiceCodecs(table);
  const encoderFor =
    (kind: CallKind) =>
    (name: string, value: unknown, options?: CallerOptions): ServiceCall => {
      const { schema } = requireOperation(table, kind, name);
      const caller = options?.caller ?? '';
      if (typeof caller !== 'string') {
        const text = `the caller of the ${kind} ${name} must be a string or null, but its type is ${typeof caller}`;
        throw new SmaltiError('BAD_OPTION', text, { outcome: outcomeOf(kind) });
      }
      const input = tryEncode({ kind, name, schema }, value);
      if (!ArrayBuffer.isView(input)) throw input;
      return serviceCall(name, input, 0, caller);
    };
  return Object.assign(() => new ServiceMachine(table, codecs), {
    signature: table.signature,
    logWritesSince: table.logWritesSince,
    codecs,
    commandNames: [...table.commands.keys()] as (keyof Commands & string)[],
    queryNames: [...table.queries.keys()] as (keyof Queries & string)[],
    command: encoderFor('command'),
    query: encoderFor('query'),
    scheduled: scheduledTasks,
  });
}
