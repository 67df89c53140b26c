// These functions serve a group that is migrating from `defineMachine` to `defineService`. Until the group
// switches to logging the writes of handlers, any member may still run the old definition. So a command is
// sent and logged in the encoding of `defineMachine`, and every replica runs its handler.
import { RejectCommand } from '@smalti/core';
import { checkedInput, findOperation, pendingSchema } from '../calls/dispatch.ts';
import { toError } from '../calls/failures.ts';
import type { HandlerTable } from '../declaration/handler-table.ts';
import type { ServiceContext } from '../declaration/service-types.ts';
import type { CommandContext, MachineCommand } from '../declaration/types.ts';
import { checkKnown } from '../formats/machine-codecs.ts';
import { decodeCommand, encodeCommand, NO_INPUT, type ServiceCall } from '../formats/service-codecs.ts';
import type { LimitedRuns } from '../time-limits/limited-runs.ts';
import { inputCodec, validateInput, valueCodec } from '../values/value-codec.ts';

/** No machine reaches this version, so all replicas reject this command alike, whatever their code. */
const REFUSED_COMMAND: MachineCommand = { name: '@refused', since: 2 ** 31 - 1, input: NO_INPUT };

/**
 * Checks a call, and returns it in the form of `defineMachine`, which has no caller.
 * @throws SmaltiError `REJECTED`.
 */
export function toMachineCommand(table: HandlerTable, runs: LimitedRuns, call: ServiceCall): MachineCommand {
  try {
    const operation = findOperation(table, 'command', call);
    const schema = pendingSchema(table, call, operation);
    const run = () => inputCodec.encode(checkedInput('command', call, schema));
    const input = schema === undefined ? run() : runs.runOnce('command', call, run);
    if ('reason' in input) throw toError('command', input);
    return { name: call.name, since: operation.since, input };
  } catch (error) {
    throw error instanceof RejectCommand ? toError('command', error) : error;
  }
}

/**
 * Returns the command itself if `defineMachine` can apply it, and otherwise one that every replica rejects.
 */
export function loggableCommand(table: HandlerTable, bytes: Uint8Array): Uint8Array {
  try {
    const command = decodeCommand(bytes);
    checkKnown(table, command);
    validateInput(command.input);
    if (command.form === undefined) return bytes;
  } catch {
    // This command would stop the replicas.
  }
  return encodeCommand(REFUSED_COMMAND);
}

/**
 * Returns a result with sorted keys, so that its client session stores the same bytes as under
 * `defineMachine`. A result that cannot be encoded stays as it is, and fails only its caller.
 */
export function toMachineResult(result: unknown): unknown {
  try {
    return valueCodec.decode(valueCodec.encode(result));
  } catch {
    return result;
  }
}

/** Returns the context of a handler that runs on every replica. */
export function replicatedContext(context: CommandContext): ServiceContext {
  return {
    ...context,
    caller: null,
    random: refuseBeforeSwitch,
    id: refuseBeforeSwitch,
    schedule: refuseBeforeSwitch,
    cancel: refuseBeforeSwitch,
  };
}

/** Makes the property `by` of each indexed map throw, and returns the state. */
export function withoutIndexes(state: object, { indexes }: HandlerTable): object {
  for (const map of new Set(indexes.map((each) => each.map)))
    Object.defineProperty(Reflect.get(state, map), 'by', { get: refuseIndexBeforeSwitch });
  return state;
}

function refuseIndexBeforeSwitch(): never {
  throw new TypeError(
    'every replica runs this command, because it was logged before logWritesSince, so it cannot read an index: keep the handlers unchanged until oldestVersion has reached logWritesSince',
  );
}

function refuseBeforeSwitch(): never {
  throw new TypeError(
    'every replica runs this command, because it was logged before logWritesSince, so its context has only the functions of defineMachine: keep the handlers unchanged until oldestVersion has reached logWritesSince',
  );
}
