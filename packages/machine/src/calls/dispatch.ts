// These functions decide which handler a call of a service may reach, and with which input. The node that
// receives a call from a client records the caller in it, and refuses internal commands. The node that runs
// the call looks up the handler, checks the input against its schema, and encodes the result.
import { type ByteWriter, compareBytes, RejectCommand, SmaltiError } from '@smalti/core';
import { isThenable } from '@smalti/core/internal';
import { type CallOrigin, type DefinedCall, ServiceReason } from '@smalti/core-internal';
import { type CallKind, outcomeOf, parseInput } from '../declaration/call-input.ts';
import {
  type Handler,
  type HandlerTable,
  HIDDEN_PREFIX,
  type Operation,
} from '../declaration/handler-table.ts';
import type { InputSchema } from '../declaration/types.ts';
import { NEEDS_VERSION_MESSAGE } from '../defined-machine/handler-machine.ts';
import { CallFlag } from '../formats/raw-call.ts';
import {
  asCall,
  describeNonCall,
  markResent,
  NO_INPUT,
  type ServiceCall,
  serviceCall,
} from '../formats/service-codecs.ts';
import { encodeInto, encodeValid, inputCodec } from '../values/value-codec.ts';
import { type Failure, OwnRejection } from './failures.ts';

/** Implements `SenderHooks.fromOutside`. An unknown name passes, because the leader may have newer code. */
export function stampOrigin(
  table: HandlerTable,
  kind: CallKind,
  decoded: DefinedCall,
  origin: CallOrigin,
  given: Uint8Array | null,
  logsWrites: boolean,
): ServiceCall {
  const denied = (text: string) => new SmaltiError('DENIED', text, { outcome: outcomeOf(kind) });
  const call = asCall(decoded);
  if (call === null)
    throw denied('only the leader creates the log entries of a service: call a command instead');
  const { name } = call;
  const operation = operationsOf(table, kind).get(name);
  if (name.startsWith(HIDDEN_PREFIX) || operation?.internal) {
    const advice = name.startsWith(HIDDEN_PREFIX) ? '' : `, and operators with smalti ${kind}`;
    throw denied(`the ${kind} ${name} is internal, so only members may call it${advice}`);
  }
  if (kind === 'command' && table.actions.has(name))
    throw denied(`${name} is an action, so only a handler can schedule it: call a command instead`);
  const lacksSchema = operation !== undefined && operation.schema === undefined;
  const hasMachineForm = !('form' in decoded);
  // Only a schema can repeat the client's conversion of its original input.
  const original = hasMachineForm && !(lacksSchema && given?.length) ? given : null;
  const input = original?.length ? new Uint8Array(original) : call.input;
  const inputFlag = classifyInput(input, operation, origin);
  if (inputFlag === CallFlag.untrustedInput && lacksSchema)
    throw denied(
      `the ${kind} ${name} has no schema, so it takes no input over HTTP or from a ticket holder: declare a schema, or send no input`,
    );
  const isSchemaOutput = hasMachineForm && original === null;
  // No further schema runs for a call that is checked already, so its input needs no flag.
  const flags =
    CallFlag.outside |
    (origin.isLimited ? CallFlag.limited : 0) |
    (isSchemaOutput ? CallFlag.schemaOutput : 0) |
    (isSchemaOutput && !logsWrites ? CallFlag.checked : inputFlag);
  const stamped = serviceCall(name, input, flags, /* mark: verified-caller */ origin.caller ?? '');
  return markResent(stamped, origin.sentAtIndex);
}

/** @throws SmaltiError `ENCODING` for logged writes, and for any other value that is not a call. */
export function requireCall(kind: CallKind, value: unknown): ServiceCall {
  const call = asCall(value);
  if (call === null) throw new SmaltiError('ENCODING', describeNonCall(kind), { outcome: outcomeOf(kind) });
  return call;
}

/**
 * Checks `internal` again, because the node that received the call may have other code.
 * @throws RejectCommand.
 */
export function findOperation(table: HandlerTable, kind: CallKind, { name, flags }: ServiceCall): Operation {
  const operation = operationsOf(table, kind).get(name);
  if (operation !== undefined && !(operation.internal && flags & CallFlag.outside)) return operation;
  const reason = kind === 'command' ? ServiceReason.unknownCommand : ServiceReason.unknownQuery;
  const otherKind = kind === 'command' ? 'query' : 'command';
  const advice =
    operationsOf(table, otherKind).get(name)?.internal === false
      ? `${name} is a ${otherKind}, so call it as one`
      : 'check the name, and that all nodes run code that declares it';
  throw new OwnRejection(reason, `${table.name} has no ${kind} ${name}: ${advice}`);
}

/** @throws RejectCommand if all handlers need a newer version. */
export function findHandler({ handlers }: Operation, version: number): Handler {
  for (const { since, run } of handlers) if (since <= version) return run;
  throw new RejectCommand('version', NEEDS_VERSION_MESSAGE);
}

/**
 * Returns the schema that a call still needs. A member runs the schema itself until it has applied the switch
 * from `defineMachine`, so the schema's output can reach a leader that has switched. No member does that once
 * `oldestVersion` has reached `logWritesSince`.
 */
export function pendingSchema(
  table: HandlerTable,
  { flags }: ServiceCall,
  { schema }: Operation,
): Operation['schema'] {
  const isChecked = flags === CallFlag.schemaOutput || (flags & CallFlag.checked) !== 0;
  return isChecked && table.oldestVersion < table.logWritesSince ? undefined : schema;
}

/**
 * Returns the input for the handler.
 * @throws RejectCommand, or whatever the schema throws.
 */
export function checkedInput(
  kind: CallKind,
  { name, input, flags }: ServiceCall,
  schema: InputSchema | undefined,
): unknown {
  if (schema === undefined && flags & (CallFlag.emptyInput | CallFlag.untrustedInput)) {
    if (flags & CallFlag.emptyInput && isEmpty(input)) return undefined;
    throw new RejectCommand(
      ServiceReason.invalidInput,
      `the ${kind} ${name} has no schema on the leader, so it takes no input over HTTP or from a ticket holder: call it when all nodes declare the schema, or send no input`,
    );
  }
  const parsed = parseInput({ kind, name, schema }, input, (flags & CallFlag.schemaOutput) !== 0);
  if ('value' in parsed) return parsed.value;
  throw new OwnRejection(ServiceReason.invalidInput, parsed.message, {
    issues: parsed.details.issues as Failure['issues'],
  });
}

/**
 * Encodes the result of a handler.
 * @param keepsOrder false to sort the keys of objects, which a logged result needs before the activation.
 * @param writer if given, the result is a view that the writer's next use overwrites.
 * @throws TypeError for a promise, and for any other value that cannot be encoded.
 */
export function encodeResult(result: unknown, keepsOrder = false, writer?: ByteWriter): Uint8Array {
  if (!dismissPromise(result))
    return writer === undefined ? encodeValid(result, keepsOrder) : encodeInto(writer, result, keepsOrder);
  throw new TypeError(
    'a handler must be synchronous, but this one returned a promise: do asynchronous work in an action',
  );
}

/** Returns true for a promise, and ignores its rejection, which would otherwise end the process. */
export function dismissPromise(result: unknown): boolean {
  if (!isThenable(result)) return false;
  result.then(undefined, () => {});
  return true;
}

/**
 * Returns the flag for the input of an HTTP call or of a ticket holder, and 0 for any other input. For a
 * schema or a client, `{}` and `null` are inputs like any other.
 */
function classifyInput(
  input: Uint8Array,
  operation: Operation | undefined,
  { via, caller }: CallOrigin,
): number {
  if (via === 'client' && caller === null) return 0;
  const mayBePlaceholder = via === 'http' && operation?.schema === undefined;
  const hasNoInput = mayBePlaceholder ? isEmpty(input) : compareBytes(input, NO_INPUT) === 0;
  return hasNoInput ? CallFlag.emptyInput : CallFlag.untrustedInput;
}

/** Many HTTP clients send `{}` or `null` in place of an empty body. */
function isEmpty(input: Uint8Array): boolean {
  return [undefined, null, {}].some((empty) => compareBytes(input, inputCodec.encode(empty)) === 0);
}

function operationsOf(table: HandlerTable, kind: CallKind): HandlerTable['commands'] {
  return kind === 'command' ? table.commands : table.queries;
}
