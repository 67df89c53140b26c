import {
  type DeclarationReflection,
  type Reflection,
  ReflectionKind,
  type SignatureReflection,
} from 'typedoc';
import { type Api, type Entry, partsOf, withMembers } from './entries.ts';

/** Types and parameters with these names hold options. */
const OPTIONS_NAME = /(options|settings|limits|timing|plugins|declaration|deps|ports|platform|given)$/i;

/**
 * Lists the functions, methods and options that have no doc comment, as `path: name`. The properties of
 * classes and of interfaces with methods need one too. The fields of plain records, such as results and
 * messages, do not.
 */
export function findMissingComments(api: Api): string[] {
  const options = findOptions(api);
  const missing = api.entries.flatMap((owner) => {
    const hasMethods = owner.members.some(({ reflection }) => reflection.signatures !== undefined);
    return withMembers(owner).flatMap((entry) => {
      const { reflection, path, name } = entry;
      const types = api.typesUsedBy(reflection);
      const needsComment =
        entry === owner
          ? reflection.kindOf(ReflectionKind.Function | ReflectionKind.Class)
          : hasMethods || options.has(entry) || isCallable(reflection);
      const fields = partsOf(reflection).fields.filter((field) => {
        // An overload narrows an option of a named type, as in `Options & { machine: Service }`.
        if (
          types.some((type) =>
            [...type.members, ...api.inheritedBy(type)].some(
              (each) => each.reflection.name === field.reflection.name,
            ),
          )
        )
          return false;
        const parents = field.name.split('.').slice(0, -1);
        if (parents.length > 0) return parents.some((each) => OPTIONS_NAME.test(each));
        // The Standard Schema specification documents the fields of `~standard`.
        return reflection.name !== '~standard' && (options.has(entry) || isCallable(field.reflection));
      });
      const undeclared =
        entry !== owner && options.has(entry)
          ? api.fieldsOf(entry).filter((field) => typeof field === 'string')
          : [];
      return [
        ...undeclared.map((field) => `${name} (${field})`),
        ...(needsComment && !isDocumented(reflection) ? [name] : []),
        ...fields
          .filter((field) => !isDocumented(field.reflection))
          .map((field) => `${name} (${field.name})`),
      ].map((each) => `${path}: ${each}`);
    });
  });
  return [...new Set(missing)].sort();
}

/**
 * Returns the types of options with their members, including inherited members and the members of an option's
 * own type.
 */
function findOptions(api: Api): Set<Entry> {
  const passed = api.entries
    .flatMap(withMembers)
    .flatMap(({ reflection }) => signaturesOf(reflection))
    .flatMap(({ parameters = [] }) => parameters.filter(({ name }) => OPTIONS_NAME.test(name)))
    .flatMap((parameter) => api.typesUsedBy(parameter));
  const expand = (type: Entry): Entry[] => [...withMembers(type), ...api.inheritedBy(type)];
  const options = [...api.entries.filter(({ name }) => OPTIONS_NAME.test(name)), ...passed].flatMap(expand);
  const nested = options.flatMap(({ reflection }) =>
    isCallable(reflection) ? [] : api.typesUsedBy(reflection),
  );
  const mapped = options
    .flatMap((option) => api.fieldsOf(option))
    .filter((field) => typeof field !== 'string');
  return new Set([...options, ...nested.flatMap(({ members }) => members), ...mapped]);
}

function signaturesOf({ signatures, type }: DeclarationReflection): SignatureReflection[] {
  return signatures ?? (type?.type === 'reflection' ? type.declaration.signatures : undefined) ?? [];
}

function isCallable(reflection: DeclarationReflection): boolean {
  return signaturesOf(reflection).length > 0;
}

/** A class's comment covers its constructor, and one comment covers all overloads. */
function isDocumented(reflection: DeclarationReflection): boolean {
  return (
    reflection.kindOf(ReflectionKind.Constructor) ||
    [reflection, ...reflection.getAllSignatures(), ...signaturesOf(reflection)].some(hasDescription)
  );
}

function hasDescription({ comment }: Reflection): boolean {
  if (comment === undefined) return false;
  return comment.summary.length > 0 || comment.blockTags.some(({ tag }) => tag === '@returns');
}
