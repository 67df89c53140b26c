import { ByteReader, ByteWriter, SmaltiError } from '@smalti/core';
import type { HandlerTable, Operation } from './handler-table.ts';
import type { MachineCommand, MachineDefinition, MachineQuery } from './types.ts';
import { inputCodec, valueCodec } from './value-codec.ts';

/** Returns the codecs of a machine. A command is logged as its name, the version that introduced it, and its input. */
export function codecsOf(table: HandlerTable): MachineDefinition['codecs'] {
  return {
    commands: {
      encode(command) {
        checkKnown(table, command);
        return new ByteWriter().text(command.name).varint(command.since).raw(command.input).finish();
      },
      decode(bytes) {
        const reader = new ByteReader(bytes);
        const command = { name: reader.text(), since: reader.varint(), input: readInput(reader) };
        checkKnown(table, command);
        return command;
      },
    },
    queries: {
      encode: ({ name, input }) => new ByteWriter().text(name).raw(input).finish(),
      decode(bytes) {
        const reader = new ByteReader(bytes);
        const name = reader.text();
        operationNamed(table, 'query', name);
        return { name, input: readInput(reader) };
      },
    },
    results: valueCodec,
  };
}

function readInput(reader: ByteReader): Uint8Array {
  const input = reader.raw(reader.remaining);
  inputCodec.decode(input);
  return input;
}

/**
 * A command from a version newer than this code is valid, because every replica rejects it until that version is active. Any other
 * command needs a handler here. Treating a missing handler as an ordinary rejection would let this replica diverge from those that have
 * the handler.
 */
function checkKnown(table: HandlerTable, { name, since, input }: MachineCommand): void {
  if (typeof name !== 'string' || !ArrayBuffer.isView(input))
    throw new TypeError(
      `a command of ${table.name} must be created by calling command() on the machine definition`,
    );
  const version = Math.max(since, table.oldestVersion);
  if (version > table.version || (table.commands.get(name)?.since ?? Number.POSITIVE_INFINITY) <= version)
    return;
  throw new RangeError(
    `${table.name} has no handler for the command ${name} at version ${version}: keep the handlers of all versions from oldestVersion on, and add a command only in a new version`,
  );
}

/** @throws SmaltiError `BAD_OPTION` if the machine has no such command or query. */
export function operationNamed(table: HandlerTable, kind: 'command' | 'query', name: string): Operation {
  const operations = kind === 'command' ? table.commands : table.queries;
  const operation = operations.get(name);
  if (operation !== undefined) return operation;
  const text = `${table.name} has no ${kind} ${name}; it has ${[...operations.keys()].join(', ') || 'none'}`;
  throw new SmaltiError('BAD_OPTION', text, { outcome: outcomeOf(kind) });
}

/** Validates and encodes the input of a call. The schema never runs on logged commands, so a stricter schema cannot stop a replay. */
export function encodeCall(
  table: HandlerTable,
  kind: 'command' | 'query',
  name: string,
  given: unknown,
): MachineQuery {
  const { schema } = operationNamed(table, kind, name);
  const outcome = outcomeOf(kind);
  const validation = schema?.['~standard'].validate(given) ?? { value: given };
  if ('then' in validation) {
    validation.then(undefined, () => {});
    const text = `the schema of the ${kind} ${name} is asynchronous, which would reorder calls: use a synchronous schema`;
    throw new SmaltiError('BAD_OPTION', text, { outcome });
  }
  if (validation.issues !== undefined) {
    const { issues } = validation;
    const texts = issues.map(({ message, path = [] }) => {
      const place = path.map((part) => String(typeof part === 'object' ? part.key : part)).join('.');
      return place === '' ? message : `${place}: ${message}`;
    });
    const text = `invalid input for the ${kind} ${name}: ${texts.join('; ')}`;
    throw new SmaltiError('BAD_OPTION', text, { outcome, details: { issues } });
  }
  try {
    return { name, input: inputCodec.encode(validation.value) };
  } catch (cause) {
    const text = `invalid input for the ${kind} ${name}: ${(cause as Error).message}`;
    throw new SmaltiError('ENCODING', text, { outcome, cause });
  }
}

function outcomeOf(kind: 'command' | 'query') {
  return kind === 'command' ? 'not-applied' : 'none';
}
