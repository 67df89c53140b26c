// This file implements `mapOf`, and validates the indexes that its result declares.
import { SmaltiError } from '@smalti/core';
import type { IndexableMap } from './index-types.ts';

/** An index whose declaration has been validated. */
export interface IndexDeclaration {
  readonly map: string;
  readonly name: string;
  readonly fields: readonly string[];
  readonly isUnique: boolean;
}

type GivenIndex = Omit<IndexDeclaration, 'map'>;

/** No property name in a path is empty. */
const FIELD_PATTERN = /^-?[^.-][^.]*(\.[^.]+)*$/;

/**
 * Declares a sorted map from strings to values of the type `V`, for the `state` of `defineService` or
 * `defineMachine`. In a service, the result's methods add indexes.
 */
export function mapOf<V>(): IndexableMap<V>;
export function mapOf(extra?: unknown): object {
  if (extra !== undefined)
    throw invalid(
      'mapOf takes no argument, because a map has no options or schema, starts empty, and its rows never expire: remove the argument',
    );
  return withIndexMethods({ kind: 'map' });
}

function withIndexMethods(declared: { readonly indexes?: readonly GivenIndex[] } & Record<string, unknown>) {
  const method = (isUnique: boolean): PropertyDescriptor => ({
    value: (name: string, fields: readonly string[], ...extra: unknown[]) => {
      if (extra.length > 0)
        throw invalid(`the index ${name} takes its fields as one array, and has no options`);
      return withIndexMethods({
        ...declared,
        indexes: [...(declared.indexes ?? []), { name, fields, isUnique }],
      });
    },
  });
  return Object.defineProperties(declared, { index: method(false), unique: method(true) });
}

/**
 * Returns the indexes of one result of {@link mapOf}.
 * @throws SmaltiError `BAD_OPTION`.
 */
export function parseIndexes(map: string, declared: object, namePattern: RegExp): IndexDeclaration[] {
  const { indexes = [] } = declared as { readonly indexes?: readonly GivenIndex[] };
  return indexes.map(({ name, fields, isUnique }, at) => {
    if (typeof name !== 'string' || !namePattern.test(name))
      throw invalid(
        `state.${map} has an index with the invalid name ${JSON.stringify(name)}: pass a JavaScript identifier, and then the fields`,
      );
    const subject = `the index ${name} of state.${map}`;
    if (indexes.findIndex((each) => each.name === name) < at)
      throw invalid(`${subject} is declared twice: rename one`);
    if (!Array.isArray(fields) || fields.length === 0)
      throw invalid(`${subject} needs an array of fields, such as ['board', '-rank']`);
    const paths = new Set<string>();
    for (const field of fields) {
      if (!isField(field))
        throw invalid(
          `${subject} has the invalid field ${JSON.stringify(field) ?? typeof field}: use the name of a property, or a path such as owner.id, with a leading - for descending order`,
        );
      if (paths.has(pathOf(field))) throw invalid(`${subject} has the field ${pathOf(field)} twice`);
      paths.add(pathOf(field));
    }
    return { map, name, fields: [...fields], isUnique };
  });
}

export function isField(field: unknown): field is string {
  return typeof field === 'string' && FIELD_PATTERN.test(field);
}

/** Returns a field without its direction. */
export function pathOf(field: string): string {
  return field.startsWith('-') ? field.slice(1) : field;
}

function invalid(text: string): SmaltiError {
  return new SmaltiError('BAD_OPTION', text);
}
