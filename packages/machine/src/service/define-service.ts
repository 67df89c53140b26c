import { SmaltiError } from '@smalti/core';
import { type CallKind, checkValueCount, outcomeOf, tryEncode } from '../declaration/call-input.ts';
import { createHandlerTable } from '../declaration/handler-table.ts';
import type { CallerOptions, ServiceDeclaration, ServiceDefinition } from '../declaration/service-types.ts';
import type { StateDeclaration } from '../declaration/types.ts';
import { requireOperation } from '../formats/machine-codecs.ts';
import { createServiceCodecs, type ServiceCall, serviceCall } from '../formats/service-codecs.ts';
import { withRepetitions } from '../tasks/repetitions.ts';
import { scheduledTasks } from '../tasks/task-calls.ts';
import { orderedInputCodec } from '../values/value-codec.ts';
import { ServiceMachine } from './service-machine.ts';

/**
 * Defines a replicated service from handlers over sorted maps. Pass the result to `openSmalti` as the option
 * `machine`.
 *
 * - Only the leader runs a command's handler, and the log carries the handler's writes. So a handler may
 *   throw or use random numbers, and you may edit it in a later deploy.
 * - A command takes effect once, but its handler can run again, for example after a leader change. So a
 *   handler must have no effects outside the state. Put such effects into an action.
 * - Commands and queries are synchronous, and block their node while they run. Each call has a
 *   [time limit](docs/reference/services.md#limits), 250 ms by default.
 *
 * The reference describes [calls that time out](docs/reference/services.md#calls-that-time-out) and
 * [calls that crash a node](docs/reference/services.md#fatal-calls).
 *
 * @throws SmaltiError `BAD_OPTION` if the declaration is invalid.
 * @example
 * ```ts
 * import { defineService, mapOf } from 'smalti';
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
      const input = tryEncode({ kind, name, schema }, value, orderedInputCodec);
      if (!ArrayBuffer.isView(input)) throw input;
      const call = serviceCall(name, input, 0, caller);
      checkValueCount(kind, call, null);
      return call;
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
