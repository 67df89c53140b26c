/**
 * Generates the types that programs use instead of protobufjs classes, and the conversions between them. A
 * field becomes a property of the same name, unless a trailing comment on its line specifies otherwise:
 *
 *     uint64 term = 1;             // Term               has this type from core; in a list, each element does
 *     bytes root = 2;              // ChunkName           as hex
 *     uint64 prev_index = 3;       // prev.index: Index  a property of an object built from several fields
 *     uint64 through = 4;          // Index | null       zero or an empty string becomes null
 *     uint64 time = 5;             // time?              zero becomes a missing property
 *     uint64 anchor_index = 6;     // anchor?.index      the whole object is null if this is zero or empty
 *     repeated uint64 firsts = 7;  // rows[].first       a property of list items built from parallel lists
 *
 * A bool with the name of an object determines whether that object is present or null.
 */
import { readFileSync } from 'node:fs';
import protobuf from 'protobufjs';

interface FieldProperty {
  readonly name: string;
  readonly docs: readonly string[];
  readonly field: protobuf.Field;
  /** For a list, the type of its elements. */
  readonly type: string;
  /** The TypeScript value that stands for protobuf's zero value, or null if zero is left as it is. */
  readonly zero: 'null' | 'undefined' | null;
}

interface Composite {
  readonly name: string;
  readonly docs: string[];
  readonly parts: Property[];
  readonly isList: boolean;
  /** The field that marks the object as present. If it is zero or empty, the whole object is null. */
  needs: protobuf.Field | null;
}

type Property = FieldProperty | Composite;

const SCALAR_TYPES = new Map([
  ['bool', 'boolean'],
  ['string', 'string'],
  ['bytes', 'Uint8Array'],
  ['uint32', 'number'],
  ['uint64', 'number'],
  ['fixed32', 'number'],
]);

const ANNOTATION_PATTERN = /^(?:(?<path>[a-z][\w.?[\]]*)(?:: |$))?(?<type>\w+)?(?<orNull> \| null)?$/;

const BYTES_OF_SOURCE = `function bytesOf(hex: string | undefined): Uint8Array | undefined {
  return hex === undefined ? undefined : fromHex(hex);
}
`;

/**
 * Generates the TypeScript module that accompanies `messages.js`. Returns null if no field has a TypeScript
 * annotation.
 */
export function generateTypedMessages(files: readonly string[]): string | null {
  const root = new protobuf.Root();
  for (const file of files) {
    // protobufjs keeps only one comment per field, so turn the trailing comment into an option.
    const source = readFileSync(file, 'utf8').replace(/;[ \t]+\/\/ (.+)$/gm, ' [(typescript) = "$1"];');
    protobuf.parse(source, root, { alternateCommentMode: true });
  }
  root.resolveAll();
  const messages = messagesIn(root);
  if (messages.every(({ fieldsArray }) => fieldsArray.every((field) => trailingComment(field) === '')))
    return null;
  const choices = new Set(messages.flatMap(oneOfFields).map(({ resolvedType }) => resolvedType));
  const code = messages.map((message) => {
    if (oneOfFields(message).length > 0) return emitUnion(message);
    return choices.has(message)
      ? emitInterface(message)
      : `${emitInterface(message)}\n${emitConverters(message)}`;
  });
  const text = code.join('\n').includes('bytesOf(') ? [BYTES_OF_SOURCE, ...code].join('\n') : code.join('\n');
  const types = new Set(messages.flatMap(parseProperties).flatMap(typesIn).sort());
  const functions = ['fromHex', 'toHex'].filter((name) => text.includes(`${name}(`));
  const imports = [...functions, ...[...types].map((type) => `type ${type}`)].join(', ');
  const [, namespace] = messages[0]?.fullName.split('.') ?? [];
  const isWritten = choices.size > 0;
  const writer = isWritten ? `import type { Writer } from 'protobufjs';\n` : '';
  const classes = `import ${isWritten ? '' : 'type '}{ ${namespace} } from './messages.js';`;
  return `import { ${imports} } from '@smalti/core';\n${writer}${classes}\n\n${text}`;
}

function messagesIn(namespace: protobuf.NamespaceBase): protobuf.Type[] {
  return namespace.nestedArray.flatMap((nested) => {
    if (nested instanceof protobuf.Type) return [nested];
    return nested instanceof protobuf.Namespace ? messagesIn(nested) : [];
  });
}

function trailingComment(field: protobuf.Field): string {
  return field.options?.['(typescript)'] ?? '';
}

/** Returns the fields of a message's `oneof` groups. */
function oneOfFields(message: protobuf.Type): protobuf.Field[] {
  return message.oneofsArray.flatMap(({ fieldsArray }) => fieldsArray);
}

function parseProperties(message: protobuf.Type): Property[] {
  const properties: Property[] = [];
  for (const field of message.fieldsArray) {
    const comment = trailingComment(field);
    const declared = ANNOTATION_PATTERN.exec(comment)?.groups;
    const type = declared?.type ?? SCALAR_TYPES.get(field.type) ?? field.resolvedType?.name;
    if (declared === undefined || type === undefined) {
      throw new Error(`${field.fullName}: no TypeScript type for ${field.type} with '${comment}'`);
    }
    const docs = field.comment?.split('\n') ?? [];
    const path = (declared.path ?? field.name).split('.');
    const name = path.pop() ?? '';
    let among = properties;
    for (const step of path) {
      const whole = ensureComposite(among, step);
      if (step.endsWith('?')) whole.needs = field;
      whole.docs.push(...docs);
      among = whole.parts;
    }
    const zero = name.endsWith('?') ? 'undefined' : declared.orNull === undefined ? null : 'null';
    among.push({ name: name.replace('?', ''), docs: path.length === 0 ? docs : [], field, type, zero });
  }
  return properties;
}

/**
 * Finds or creates an object property. If a bool property has the same name, the object replaces it at the
 * same position.
 */
function ensureComposite(among: Property[], step: string): Composite {
  const name = step.replace(/\W+/, '');
  const at = among.findIndex((property) => property.name === name);
  const known = among[at];
  if (known !== undefined && 'parts' in known) return known;
  const whole = {
    name,
    docs: [...(known?.docs ?? [])],
    parts: [],
    isList: step.endsWith('[]'),
    needs: known?.field ?? null,
  };
  among.splice(at === -1 ? among.length : at, 1, whole);
  return whole;
}

function typesIn(property: Property): string[] {
  if ('parts' in property) return property.parts.flatMap(typesIn);
  const isOwn =
    property.field.resolvedType !== null || property.type === SCALAR_TYPES.get(property.field.type);
  return isOwn || property.type === 'string' ? [] : [property.type];
}

/** @param inList whether the property belongs to a list element instead of the list itself. */
function emitMember(property: Property, inList = false): string {
  const optional = 'zero' in property && property.zero === 'undefined' ? '?' : '';
  return `readonly ${property.name}${optional}: ${emitType(property, inList)}`;
}

function emitType(property: Property, inList: boolean): string {
  if ('parts' in property) {
    const { parts, isList, needs } = property;
    const whole = `{ ${parts.map((part) => emitMember(part, isList)).join('; ')} }`;
    return isList ? `readonly ${whole}[]` : needs === null ? whole : `${whole} | null`;
  }
  const { field, type, zero } = property;
  return `${field.repeated && !inList ? `readonly ${type}[]` : type}${zero === null ? '' : ` | ${zero}`}`;
}

function emitInterface(message: protobuf.Type): string {
  const members = parseProperties(message).map(
    (each) => `${emitDocs(each.docs, '  ')}  ${emitMember(each)};\n`,
  );
  return `${emitDocs(message.comment?.split('\n') ?? [])}export interface ${message.name} {\n${members.join('')}}\n`;
}

function emitDocs(lines: readonly string[], indent = ''): string {
  if (lines.length <= 1) return lines.map((line) => `${indent}/** ${line} */\n`).join('');
  return `${indent}/**\n${lines.map((line) => `${indent} * ${line}\n`).join('')}${indent} */\n`;
}

/**
 * Generates the expression that reads a property from the decoded message `raw`.
 * @param at `[i]` for a list element.
 */
function emitRead(property: Property, at = ''): string {
  if ('parts' in property) {
    const { parts, isList, needs } = property;
    const whole = `{ ${parts.map((part) => `${part.name}: ${emitRead(part, isList ? '[i]' : at)}`).join(', ')} }`;
    if (isList) return `raw.${fieldsIn(property)[0]?.name}.map((_, i) => (${whole}))`;
    return needs === null ? whole : `${emitIsSet(needs)} ? ${whole} : null`;
  }
  const { field, type, zero } = property;
  const value = `raw.${field.name}${at}`;
  if (field.resolvedType !== null)
    return `${value}.map((each) => read${type}(each as ${className(field.resolvedType)}))`;
  if (type === SCALAR_TYPES.get(field.type) && at === '')
    return zero === null ? value : `${value} || ${zero}`;
  if (field.type === 'bytes') return `toHex(${value}) as ${type}`;
  const cast = field.repeated && at === '' ? `unknown as readonly ${type}[]` : type;
  return zero === null ? `${value} as ${cast}` : `(${value} || ${zero}) as ${cast} | ${zero}`;
}

function emitIsSet(field: protobuf.Field): string {
  if (field.type === 'bool') return `raw.${field.name}`;
  return `raw.${field.name}${field.type === 'bytes' || field.type === 'string' ? '.length' : ''} > 0`;
}

function fieldsIn(property: Property): protobuf.Field[] {
  return 'parts' in property ? property.parts.flatMap(fieldsIn) : [property.field];
}

/**
 * Generates the protobufjs fields for a property of an object.
 * @param of the object, with `?` if it may be null.
 */
function emitWrite(property: Property, of: string): string[] {
  const value = `${of}.${property.name}`;
  if ('parts' in property) {
    const { parts, isList, needs } = property;
    if (isList)
      return parts.map((part) => `${fieldsIn(part)[0]?.name}: ${value}.map((each) => each.${part.name})`);
    const flag = needs?.type === 'bool' ? [`${needs.name}: ${value} !== null`] : [];
    return [...flag, ...parts.flatMap((part) => emitWrite(part, needs === null ? value : `${value}?`))];
  }
  const { field, type } = property;
  if (field.resolvedType instanceof protobuf.Type && emitEncodable(field.resolvedType) !== 'body')
    return [`${field.name}: ${value}.map(write${type})`];
  const isHex = field.type === 'bytes' && type !== 'Uint8Array';
  return [`${field.name}: ${isHex ? `bytesOf(${value})` : value}`];
}

/**
 * Generates the value that protobufjs encodes for `body`. If the properties already match the schema's
 * fields, the value is `body` itself.
 */
function emitEncodable(message: protobuf.Type): string {
  const fields = parseProperties(message).flatMap((property) => emitWrite(property, 'body'));
  const isSame = fields.every((field) => /^(\w+): body\.\1$/.test(field));
  return isSame ? 'body' : `{ ${fields.join(', ')} }`;
}

function className(message: protobuf.ReflectionObject): string {
  return message.fullName.slice(1);
}

/** Generates the conversions of a message that is nested in others. */
function emitConverters(message: protobuf.Type): string {
  const { name } = message;
  const properties = parseProperties(message).map((each) => `${each.name}: ${emitRead(each)}`);
  const reading = `function read${name}(raw: ${className(message)}): ${name} {\n  return { ${properties.join(', ')} };\n}\n`;
  const object = emitEncodable(message);
  if (object === 'body') return reading;
  return `${reading}\nfunction write${name}(body: ${name}): object {\n  return ${object};\n}\n`;
}

/** Protobuf's wire type for length-prefixed fields. */
const LENGTH_DELIMITED = 2;

/** Returns a field's tag: its number and wire type. */
function tagOf({ id }: protobuf.Field, wireType: number): number {
  return (id << 3) | wireType;
}

/** Generates the code for a message that holds one of several other messages (a `oneof`). */
function emitUnion(message: protobuf.Type): string {
  const { name } = message;
  const choices = oneOfFields(message).map((field) => {
    const type = field.name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    return { field, type, body: field.resolvedType as protobuf.Type };
  });
  const choice = message.oneofsArray[0]?.name;
  const others = message.fieldsArray.filter((field) => field.partOf === null);
  const members = choices.map(({ type, body }) => `\n  | ({ readonly type: '${type}' } & ${body.name})`);
  const reading = choices.map(({ field, type, body }) => {
    const properties = parseProperties(body).map((each) => `        ${each.name}: ${emitRead(each)},\n`);
    return `    case '${field.name}': {
      const raw = message.${field.name} as ${className(body)};
      return {
        type: '${type}',
${properties.join('')}      };
    }
`;
  });
  const writing = choices.map(({ field, type, body }) => {
    const fork = `writer.uint32(${tagOf(field, LENGTH_DELIMITED)}).fork()`;
    return `    case '${type}':\n      return ${className(body)}.encode(${emitEncodable(body)} as object, ${fork}).ldelim();\n`;
  });
  const parameters = others.map((other) => `${other.name}: ${SCALAR_TYPES.get(other.type)}`);
  const before = others.map((other) => {
    const tag = tagOf(other, protobuf.types.basic[other.type as keyof typeof protobuf.types.basic]);
    return `  if (${other.name} !== 0) writer.uint32(${tag}).${other.type}(${other.name});\n`;
  });
  return `${emitDocs(message.comment?.split('\n') ?? [])}export type ${name} =${members.join('')};

/**
 * What a decoded message holds.
 * @param ${choice} which of its fields that is.
 */
export function read${name}(message: ${className(message)}, ${choice}: NonNullable<${className(message)}['${choice}']>): ${name} {
  switch (${choice}) {
${reading.join('')}  }
}

/** Writes what the class of protobufjs would, and looks at none of the fields that are not there. */
export function write${name}(${[`body: ${name}`, ...parameters, 'writer: Writer'].join(', ')}): Writer {
${before.join('')}  switch (body.type) {
${writing.join('')}  }
}
`;
}
