import type { CallOrigin, DefinedCall } from '@smalti/core-internal';
import { checkValueCount } from '@smalti/machine/internal';
import { decodeCommand, decodeQuery } from './call-codec.ts';
import type { ClientContext } from './client-context.ts';
import type { ClientRights } from './client-rights.ts';

/** An accepted command is authorized and checked. `bytes` is its encoded size. */
export interface AcceptedCommand {
  readonly command: unknown;
  readonly bytes: number;
}

/**
 * Turns the bytes of a client's command into the command to submit.
 *
 * @param given the input before the client's schema, if the client has sent it.
 * @throws SmaltiError if the command is refused.
 */
export function acceptCommand(
  context: ClientContext,
  rights: ClientRights,
  bytes: Uint8Array,
  given: Uint8Array | null = null,
  sentAtIndex = 0,
): AcceptedCommand {
  const { service, serviceHooks } = context;
  const sent = rights.authorized('commands', decodeCommand(service, bytes));
  const origin = sentAtIndex === 0 ? rights.origin : { ...rights.origin, sentAtIndex };
  const checked = checkCall(context, origin, 'command', rights.scoped(sent), bytes, given);
  // The handle would report a refusal by `outgoing` only after the client's next write had overtaken this
  // one.
  const command = serviceHooks === null ? checked : serviceHooks.outgoing(checked);
  const { length } = command === sent ? bytes : service.checkedMachine.commands.encode(command);
  return { command, bytes: length };
}

/** Turns the bytes of a client's query into the query to run, like {@link acceptCommand}. */
export function acceptQuery(
  context: ClientContext,
  rights: ClientRights,
  bytes: Uint8Array,
  given: Uint8Array | null = null,
): unknown {
  const sent = rights.authorized('queries', decodeQuery(context.service, bytes));
  return checkCall(context, rights.origin, 'query', rights.scoped(sent), bytes, given);
}

/**
 * Runs the schema of a defined machine, or records the caller for a service, which runs its schemas together
 * with the handlers.
 */
function checkCall(
  { inputChecker, serviceHooks }: ClientContext,
  origin: CallOrigin,
  kind: 'command' | 'query',
  sent: unknown,
  bytes: Uint8Array,
  given: Uint8Array | null,
): unknown {
  if (inputChecker === null) return sent;
  if (serviceHooks === null) return inputChecker.checked(kind, sent, origin, given);
  checkValueCount(kind, sent as DefinedCall, given);
  // This comes first, so that no schema runs for a call that only members may make.
  const call = serviceHooks.fromOutside(kind, sent as DefinedCall, origin, given);
  const hasServiceForm = bytes[0] === 0;
  if (hasServiceForm || serviceHooks.logsWrites) return call;
  // Until the switch, the clients of a defined machine keep its rules. The checker returns the schema's
  // output, so `given` is dropped.
  return serviceHooks.fromOutside(
    kind,
    inputChecker.checked(kind, sent, origin, given) as DefinedCall,
    origin,
    null,
  );
}
