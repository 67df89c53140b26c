// This file encodes and decodes the commands and queries of a machine from `defineMachine`. Every replica
// must run each logged command, so the codec throws for a command that this code should know, but has no
// handler for.
import { SmaltiError, withoutCopies } from '@smalti/core';
import { INPUT_CHECK } from '@smalti/core-internal';
import { createInputCheck, outcomeOf } from '../declaration/call-input.ts';
import type { HandlerTable, Operation } from '../declaration/handler-table.ts';
import type { MachineCommand, MachineDefinition } from '../declaration/types.ts';
import { validateInput, valueCodec, writeBytes } from '../values/value-codec.ts';
import { ValueReader } from '../values/value-reader.ts';

/**
 * Returns the codecs of a machine. A command is logged as its name, the version that introduced it, and its
 * input.
 */
export function createCodecs(table: HandlerTable): MachineDefinition['codecs'] {
  const codecs: MachineDefinition['codecs'] = {
    commands: withoutCopies({
      encode(command) {
        checkKnown(table, command);
        return writeBytes((writer) => writer.text(command.name).varint(command.since).raw(command.input));
      },
      decode(bytes) {
        const reader = new ValueReader(bytes);
        const command = { name: reader.name(), since: reader.varint(), input: readInput(reader) };
        checkKnown(table, command);
        return command;
      },
    }),
    queries: withoutCopies({
      encode: ({ name, input }) => writeBytes((writer) => writer.text(name).raw(input)),
      decode(bytes) {
        const reader = new ValueReader(bytes);
        const name = reader.name();
        requireOperation(table, 'query', name);
        return { name, input: readInput(reader) };
      },
    }),
    results: valueCodec,
  };
  Object.defineProperty(codecs.commands, INPUT_CHECK, { value: createInputCheck('command', table.commands) });
  Object.defineProperty(codecs.queries, INPUT_CHECK, { value: createInputCheck('query', table.queries) });
  return codecs;
}

/**
 * The input is copied, because the bytes belong to the log, and a machine that wraps this one may keep or
 * change its commands.
 */
function readInput(reader: ValueReader): Uint8Array {
  const input = new Uint8Array(reader.raw(reader.remaining));
  validateInput(input);
  return input;
}

/**
 * A command from a version newer than this code is valid, because every replica rejects it until that version
 * is active. Any other command needs a handler here. Treating a missing handler as an ordinary rejection
 * would let this replica diverge from those that have the handler.
 */
export function checkKnown(table: HandlerTable, { name, since, input }: MachineCommand): void {
  if (typeof name !== 'string' || !ArrayBuffer.isView(input))
    throw new TypeError(
      `a command of ${table.name} must be created by calling command() on the machine definition`,
    );
  const version = Math.max(since, table.oldestVersion);
  if (version > table.version || (table.commands.get(name)?.since ?? Number.POSITIVE_INFINITY) <= version)
    return;
  throw new RangeError(
    `${table.name} has no handler for the command ${name} at version ${version}: keep the handlers of all versions from oldestVersion on, and add a command only in a new version N, as run: { N: handler }`,
  );
}

/** @throws SmaltiError `BAD_OPTION` if the machine has no such command or query. */
export function requireOperation(table: HandlerTable, kind: 'command' | 'query', name: string): Operation {
  const operations = kind === 'command' ? table.commands : table.queries;
  const operation = operations.get(name);
  if (operation !== undefined) return operation;
  const text = `${table.name} has no ${kind} ${name}; it has ${[...operations.keys()].join(', ') || 'none'}`;
  throw new SmaltiError('BAD_OPTION', text, { outcome: outcomeOf(kind) });
}
