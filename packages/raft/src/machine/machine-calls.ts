import {
  type AnyStateMachine,
  type ApplyContext,
  PluginMismatch,
  RejectCommand,
  SmaltiError,
  type StateMachine,
} from '@smalti/core';

const SYNCHRONOUS = ['apply', 'applyBatch', 'query', 'tick'] as const;

/**
 * Rejects async state machines, for programs without type checking. Their commands would take effect at a different time on each replica.
 *
 * @throws PluginMismatch `PLUGIN_MISMATCH` if one of the methods is async.
 */
export function checkSynchronous(machine: AnyStateMachine): void {
  const method = SYNCHRONOUS.find((name) => String(machine[name]?.constructor.name) === 'AsyncFunction');
  if (method === undefined) return;
  const text = `${method} of ${machine.descriptor.name} is async, but a state machine must be synchronous: do slow work before sending the command`;
  throw new PluginMismatch('PLUGIN_MISMATCH', text, { details: { method } });
}

/** Throws if a method that is not declared async returns a promise, because the state can then no longer be trusted. */
function atOnce<T>(result: T): T {
  if (typeof result !== 'object' || result === null || !('then' in result)) return result;
  if (typeof result.then !== 'function') return result;
  throw new SmaltiError(
    'MACHINE_FAILED',
    'apply returned a promise, but a state machine must be synchronous',
  );
}

/**
 * Applies commands in order, with `applyBatch` if the state machine has it.
 *
 * @throws any error from the state machine except `RejectCommand`, which is returned as a result.
 */
export function applyAll<Command, Query, Result>(
  machine: StateMachine<Command, Query, Result>,
  commands: readonly Command[],
  contexts: readonly ApplyContext[],
): readonly (Result | RejectCommand)[] {
  if (machine.applyBatch !== undefined) {
    const results = atOnce(machine.applyBatch(commands, contexts));
    const wrong =
      results.length !== commands.length ||
      results.some((r) => r instanceof Error && !(r instanceof RejectCommand));
    if (wrong) {
      throw new SmaltiError(
        'MACHINE_FAILED',
        `applyBatch returned ${results.length} results for ${commands.length} commands, or an error as a result`,
      );
    }
    return results as (Result | RejectCommand)[];
  }
  if (commands.length === 1) return [applyOne(machine, commands[0] as Command, contexts[0] as ApplyContext)];
  return commands.map((command, i) => applyOne(machine, command, contexts[i] as ApplyContext));
}

function applyOne<Command, Query, Result>(
  machine: StateMachine<Command, Query, Result>,
  command: Command,
  context: ApplyContext,
): Result | RejectCommand {
  try {
    return atOnce(machine.apply(command, context));
  } catch (error) {
    if (error instanceof RejectCommand) return error;
    throw error;
  }
}
