// These functions validate the input of a call with the schema that its command or query declares. For
// `defineMachine`, the schema runs in the caller, and in the node that receives a client's call. For a
// service, it runs just before the handler. No schema runs on a logged command, so a stricter schema cannot
// stop a replay.
import { type Codec, compareBytes, SmaltiError } from '@smalti/core';
import { isBytes } from '@smalti/core/internal';
import { type DefinedCall, GIVEN_INPUT, type InputCheck, TOO_MANY_VALUES } from '@smalti/core-internal';
import { encodeText } from '../values/binary-string.ts';
import { inputCodec, orderedInputCodec } from '../values/value-codec.ts';
import { hasTooManyValues } from '../values/value-count.ts';
import { TOO_DEEP_TEXT } from '../values/value-writer.ts';
import type { Operation } from './handler-table.ts';
import type { InputSchema, SchemaIssue } from './types.ts';

export type CallKind = 'command' | 'query';
/** The encoded output of a schema, or the reason why there is none. */
type SchemaOutput = Uint8Array | SmaltiError;
type Validated = { readonly value: unknown } | SmaltiError;

interface CallTarget {
  readonly kind: CallKind;
  readonly name: string;
  readonly schema: InputSchema | undefined;
  /** If true, keys may have any order, and a promise from the schema causes a {@link SchemaPromiseError}. */
  readonly isService?: boolean;
}

/**
 * Reports that the schema of a service returned a promise. Zod also does so when a synchronous transform or
 * refinement throws.
 */
export class SchemaPromiseError extends TypeError {
  readonly promise: Promise<unknown>;

  constructor({ kind, name }: CallTarget, promise: Promise<unknown>) {
    super(
      `the schema of the ${kind} ${name} returned a promise, because it threw an exception or is asynchronous: see the node's log for an exception, or use a synchronous schema`,
    );
    this.promise = promise;
  }
}

const UNCHANGED = new Uint8Array(0);
/**
 * A node sends a client this many bytes of issues, and cuts their texts to this length, because an issue may
 * quote an input of any size.
 */
const MAX_ISSUES_BYTES = 8 * 1024;
const MAX_ISSUE_LENGTH = 300;

/**
 * Validates and encodes an input in the caller. The result also carries the input before the schema, for a
 * client to send.
 */
export function encodeInput(target: CallTarget, value: unknown): Uint8Array {
  // This comes first, because a schema may change its argument.
  const given = target.schema === undefined ? UNCHANGED : tryEncode(target, value);
  let input: SchemaOutput;
  try {
    input = runSchema(target, value, (issues) => issues);
    if (input instanceof SmaltiError) throw input;
  } catch (error) {
    // A recursive schema fails with a full stack, which Zod reports as a promise.
    throw given instanceof SmaltiError && given.message.includes(TOO_DEEP_TEXT) ? given : error;
  }
  checkValueCount(target.kind, { name: target.name, input }, given instanceof SmaltiError ? null : given);
  if (given instanceof SmaltiError) return input;
  return Object.defineProperty(input, GIVEN_INPUT, { value: equalsBytes(given, input) ? UNCHANGED : given });
}

/**
 * Checks the encoded input of a new call. No logged or stored input may get here.
 *
 * @param given the input before the caller's schema, if it is sent too.
 * @throws SmaltiError `ENCODING` if either has too many values.
 */
export function checkValueCount(
  kind: CallKind,
  { name, input }: DefinedCall,
  given: Uint8Array | null,
): void {
  if (hasTooManyValues(input) || (given !== null && hasTooManyValues(given)))
    throw inputError({ kind, name }, 'ENCODING', TOO_MANY_VALUES);
}

/**
 * Returns a node's check of clients' calls. It never yields what its schema makes of the changed output of a
 * client's schema.
 */
export function createInputCheck(kind: CallKind, operations: ReadonlyMap<string, Operation>): InputCheck {
  return ({ name, input }, given) => {
    // A command that this node lacks has a newer version than the node, and is refused for that reason.
    const operation = operations.get(name);
    if (operation === undefined) return { input, isChecked: true };
    const target = { kind, name, schema: operation.schema };
    if (target.schema === undefined)
      return { input, isChecked: equalsBytes(input, inputCodec.encode(undefined)) };
    if (given === null) {
      // Even a rejection proves nothing: a schema that parses a string into a number rejects its own output.
      const again = runSchemaOnBytes(target, input, input);
      return equalsBytes(again, input)
        ? { input, isChecked: true }
        : { rejection: again instanceof SmaltiError ? again : null };
    }
    const output = runSchemaOnBytes(target, given.length === 0 ? input : given, input);
    if (given.length > 0 && !equalsBytes(output, input)) {
      // The schemas differ. The client's may convert a unit or add a default that this node's only validates.
      const again = runSchemaOnBytes(target, input, input);
      if (equalsBytes(again, input)) return { input, isChecked: true };
      if (again instanceof SmaltiError && equalsBytes(output, given)) throw again;
    }
    if (output instanceof SmaltiError) throw output;
    return { input: output, isChecked: true };
  };
}

/**
 * Returns the input for a handler of a service, or the reason why the bytes are invalid.
 *
 * @param isSchemaOutput true if the caller's schema has transformed the input. It is then valid only if the
 * schema leaves it unchanged.
 * @throws whatever the schema throws, or a {@link SchemaPromiseError}.
 */
export function parseInput(
  { kind, name, schema }: CallTarget,
  bytes: Uint8Array,
  isSchemaOutput: boolean,
): Validated {
  const target = { kind, name, schema, isService: true };
  let value: unknown;
  try {
    value = decodeInput(target, bytes);
  } catch (error) {
    return error as SmaltiError;
  }
  if (target.schema === undefined) return { value };
  if (isSchemaOutput) {
    const again = runSchemaOnBytes(target, bytes, bytes);
    if (equalsBytes(again, bytes)) return { value };
    if (again instanceof SmaltiError && again.cause !== undefined) throw again.cause;
    const why = 'the schema changes it, and the caller did not send its original input: upgrade the caller';
    return again instanceof SmaltiError ? again : inputError(target, 'BAD_OPTION', why);
  }
  let plain: Validated | SchemaPromiseError;
  try {
    plain = validate(target, value, plainIssues);
    if ('value' in plain) return plain;
  } catch (thrown) {
    if (!(thrown instanceof SchemaPromiseError)) throw thrown;
    plain = thrown;
  }
  const holder = { value: decodeInput(target, bytes) };
  if (convertToBuffers(holder)) return validate(target, holder.value, plainIssues);
  if (plain instanceof SchemaPromiseError) throw plain;
  return plain;
}

export function outcomeOf(kind: CallKind) {
  return kind === 'command' ? 'not-applied' : 'none';
}

/**
 * Runs the schema on encoded input. A caller's `Buffer` is decoded as a `Uint8Array`, so both are tried to
 * get the `expected` output.
 */
function runSchemaOnBytes(target: CallTarget, bytes: Uint8Array, expected: Uint8Array): SchemaOutput {
  const plain = tryRunSchema(target, decodeInput(target, bytes));
  if (equalsBytes(plain, expected)) return plain;
  const holder = { value: decodeInput(target, bytes) };
  if (!convertToBuffers(holder)) return plain;
  const buffered = tryRunSchema(target, holder.value);
  return plain instanceof SmaltiError || equalsBytes(buffered, expected) ? buffered : plain;
}

/** Replaces each `Uint8Array` in a decoded value. Returns false if there is none. */
function convertToBuffers(parent: object): boolean {
  const { Buffer: buffers } = globalThis as { Buffer?: { from(bytes: Uint8Array): Uint8Array } };
  let hasBytes = false;
  for (const [key, value] of Object.entries(parent)) {
    if (isBytes(value)) hasBytes = Reflect.set(parent, key, buffers?.from(value) ?? value);
    else if (typeof value === 'object' && value !== null && convertToBuffers(value)) hasBytes = true;
  }
  return hasBytes;
}

function tryRunSchema(target: CallTarget, value: unknown): SchemaOutput {
  try {
    return runSchema(target, value, plainIssues);
  } catch (cause) {
    return inputError(target, 'BAD_OPTION', "its schema threw an exception: see the node's log", { cause });
  }
}

/**
 * @param shown selects what an error shows of the issues.
 * @throws whatever the schema throws.
 */
function runSchema(target: CallTarget, value: unknown, shown: typeof plainIssues): SchemaOutput {
  const validated = validate(target, value, shown);
  return 'value' in validated ? tryEncode(target, validated.value) : validated;
}

function validate(target: CallTarget, value: unknown, shown: typeof plainIssues): Validated {
  const { kind, name, schema } = target;
  const validation = schema?.['~standard'].validate(value) ?? { value };
  if ('then' in validation) {
    const promise = Promise.resolve(validation);
    promise.catch(() => {});
    if (target.isService) throw new SchemaPromiseError(target, promise);
    const text = `the schema of the ${kind} ${name} is asynchronous, which would reorder calls: use a synchronous schema`;
    return new SmaltiError('BAD_OPTION', text, { outcome: outcomeOf(kind) });
  }
  if (!validation.issues) return { value: validation.value };
  const issues = shown(validation.issues);
  const texts = issues.map((issue) => {
    const place = pathKeys(issue).map(String).join('.');
    return place === '' ? issue.message : `${place}: ${issue.message}`;
  });
  return inputError(target, 'BAD_OPTION', texts.join('; '), { details: { issues } });
}

/** Keeps only the standard fields, because the issues of a library can be circular. */
function plainIssues(issues: readonly SchemaIssue[]): readonly SchemaIssue[] {
  const cut = (text: unknown): string => String(text).slice(0, MAX_ISSUE_LENGTH);
  const kept: SchemaIssue[] = [];
  let bytes = 0;
  for (const issue of issues) {
    const message = cut(issue.message);
    const path = pathKeys(issue).map((key) => (typeof key === 'number' ? key : cut(key)));
    bytes += encodeText(JSON.stringify({ message, path })).length + 1;
    if (bytes >= MAX_ISSUES_BYTES) return kept.length > 0 ? kept : [{ message, path: path.slice(0, 1) }];
    kept.push({ message, path });
  }
  return kept;
}

function pathKeys({ path }: SchemaIssue): PropertyKey[] {
  return Array.from(path ?? [], (part) => (typeof part === 'object' ? part.key : part));
}

/** By default, keys are sorted, so that a schema's output can be compared with its input. */
export function tryEncode(
  target: CallTarget,
  value: unknown,
  codec: Codec<unknown> = inputCodec,
): SchemaOutput {
  try {
    return codec.encode(value);
  } catch (cause) {
    return inputError(target, 'ENCODING', (cause as Error).message, { cause });
  }
}

function decodeInput(target: CallTarget, bytes: Uint8Array): unknown {
  try {
    return (target.isService ? orderedInputCodec : inputCodec).decode(bytes);
  } catch (error) {
    throw inputError(target, 'ENCODING', (error as Error).message);
  }
}

function equalsBytes(output: SchemaOutput, bytes: Uint8Array): boolean {
  return ArrayBuffer.isView(output) && compareBytes(output, bytes) === 0;
}

function inputError(
  { kind, name }: Pick<CallTarget, 'kind' | 'name'>,
  code: 'BAD_OPTION' | 'ENCODING',
  why: string,
  more: { readonly cause?: unknown; readonly details?: Record<string, unknown> } = {},
): SmaltiError {
  return new SmaltiError(code, `invalid input for the ${kind} ${name}: ${why}`, {
    outcome: outcomeOf(kind),
    ...more,
  });
}
