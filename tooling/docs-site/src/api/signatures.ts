/** Formats TypeDoc's declarations as TypeScript. TypeDoc's own `toString` drops optional and rest markers. */
import {
  type DeclarationReflection,
  ReflectionKind,
  type SignatureReflection,
  type SomeType,
  TypeContext,
  type TypeParameterReflection,
} from 'typedoc';

const MAX_LINE_LENGTH = 110;

/** Formats a declaration without the members that have entries of their own. */
export function formatDeclaration(declaration: DeclarationReflection): string {
  const { name, type, extendedTypes = [] } = declaration;
  const head = `${keywordOf(declaration)} ${name}${formatTypeParameters(declaration.typeParameters)}`;
  if (keywordOf(declaration) === undefined) return breakLine(formatProperty(declaration), type);
  if (type === undefined) {
    const parents = extendedTypes.length === 0 ? '' : ` extends ${formatTypes(extendedTypes)}`;
    return [head + parents, ...formatIndexSignatures(declaration).map((each) => `{ ${each} }`)].join(' ');
  }
  const line = `${head} = ${formatType(type)}`;
  if (line.length <= MAX_LINE_LENGTH || type.type !== 'union') return breakLine(line, type);
  return [`${head} =`, ...type.types.map((each) => formatType(each, TypeContext.unionElement))].join(
    '\n  | ',
  );
}

/**
 * If a line is too long, gives each field of the object types in `type` a line of its own. Nested objects
 * stay on their field's line.
 */
function breakLine(line: string, type: SomeType | undefined): string {
  if (line.length <= MAX_LINE_LENGTH) return line;
  const parts = type?.type === 'union' || type?.type === 'intersection' ? type.types : [type];
  return parts.reduce((text: string, part) => {
    if (part?.type !== 'reflection' || part.declaration.children === undefined) return text;
    return text.replace(formatType(part), () => `{\n  ${formatMembers(part.declaration).join(';\n  ')};\n}`);
  }, line);
}

/** Returns the keyword that declares a type, or undefined for a value or member. */
export function keywordOf({ kind }: DeclarationReflection): string | undefined {
  if (kind === ReflectionKind.Class) return 'class';
  if (kind === ReflectionKind.Interface) return 'interface';
  return kind === ReflectionKind.TypeAlias ? 'type' : undefined;
}

export function formatSignature(signature: SignatureReflection): string {
  const { parent, kind, name } = signature;
  const label = kind === ReflectionKind.ConstructorSignature ? `new ${name}` : formatName(parent);
  const head = label + formatTypeParameters(signature.typeParameters);
  const parameters = formatParameters(signature);
  const result = formatType(signature.type);
  const line = `${head}(${parameters.join(', ')}): ${result}`;
  if (line.length <= MAX_LINE_LENGTH || parameters.length === 0) return line;
  return `${head}(\n  ${parameters.join(',\n  ')},\n): ${result}`;
}

function formatName({ name, flags }: DeclarationReflection): string {
  return `${flags.isStatic ? 'static ' : ''}${name}${flags.isOptional ? '?' : ''}`;
}

function formatProperty(property: DeclarationReflection): string {
  if (property.signatures)
    return property.signatures.map((each) => formatName(property) + formatCall(each, ':')).join('; ');
  return `${formatName(property)}: ${formatType(property.type ?? property.getSignature?.type)}`;
}

function formatParameters({ parameters = [] }: SignatureReflection): string[] {
  return parameters.map(({ name, flags, type, defaultValue }) => {
    const isLiteral = /^(-?\d|'|true$|false$|null$)/.test(defaultValue ?? '');
    const optional = !isLiteral && (flags.isOptional || defaultValue !== undefined) ? '?' : '';
    return `${flags.isRest ? '...' : ''}${name}${optional}: ${formatType(type)}${isLiteral ? ` = ${defaultValue}` : ''}`;
  });
}

function formatCall(signature: SignatureReflection, arrow: string): string {
  const prefix = signature.kind === ReflectionKind.ConstructorSignature ? 'new ' : '';
  return `${prefix}${formatTypeParameters(signature.typeParameters)}(${formatParameters(signature).join(', ')})${arrow} ${formatType(signature.type)}`;
}

function formatIndexSignatures({ indexSignatures = [] }: DeclarationReflection): string[] {
  return indexSignatures.map((each) => `[${formatParameters(each)}]: ${formatType(each.type)}`);
}

function formatTypeParameters(parameters: readonly TypeParameterReflection[] = []): string {
  const texts = parameters.map(
    ({ name, type, default: fallback }) =>
      `${name}${type ? ` extends ${formatType(type)}` : ''}${fallback ? ` = ${formatType(fallback)}` : ''}`,
  );
  return texts.length === 0 ? '' : `<${texts.join(', ')}>`;
}

function formatTypes(types: readonly SomeType[], separator = ', ', context?: TypeContext): string {
  return types.map((each) => formatType(each, context)).join(separator);
}

/**
 * Sorts the variants, with `null` and `undefined` last, because the compiler's order depends on unrelated
 * types.
 */
function formatUnion(types: readonly SomeType[]): string {
  const rank = (text: string): number => ['null', 'undefined'].indexOf(text);
  return types
    .map((each) => formatType(each, TypeContext.unionElement))
    .sort((a, b) => rank(a) - rank(b) || a.localeCompare(b, 'en', { numeric: true }))
    .join(' | ');
}

export function formatType(type: SomeType | undefined, context: TypeContext = TypeContext.none): string {
  if (type === undefined) return 'unknown';
  const text =
    type.visit<string, []>({
      array: ({ elementType }) => `${formatType(elementType, TypeContext.arrayElement)}[]`,
      conditional: ({ checkType, extendsType, trueType, falseType }) =>
        `${formatType(checkType, TypeContext.conditionalCheck)} extends ${formatType(extendsType)} ? ${formatType(trueType)} : ${formatType(falseType)}`,
      intersection: ({ types }) => formatTypes(types, ' & ', TypeContext.intersectionElement),
      mapped: ({ parameter, parameterType, nameType, optionalModifier, templateType }) => {
        const key = `${parameter} in ${formatType(parameterType)}${nameType ? ` as ${formatType(nameType)}` : ''}`;
        const optional = optionalModifier ? `${optionalModifier.replace('+', '')}?` : '';
        return `{ [${key}]${optional}: ${formatType(templateType)} }`;
      },
      reference: ({ name, typeArguments = [] }) =>
        typeArguments.length === 0
          ? name
          : `${name}<${formatTypes(typeArguments)}>`.replace('<ArrayBufferLike>', ''),
      reflection: ({ declaration }) => formatInlineType(declaration, context),
      tuple: ({ elements }) => `[${formatTypes(elements)}]`,
      typeOperator: ({ operator, target }) =>
        `${operator} ${formatType(target, TypeContext.typeOperatorTarget)}`,
      union: ({ types }) => formatUnion(types),
    }) ?? type.toString();
  return type.type !== 'reflection' && type.needsParenthesis(context) ? `(${text})` : text;
}

function formatInlineType(declaration: DeclarationReflection, context: TypeContext): string {
  const { children = [], signatures = [] } = declaration;
  const [first] = signatures;
  if (first !== undefined && signatures.length === 1 && children.length === 0) {
    const text = formatCall(first, ' =>');
    return context === TypeContext.none ? text : `(${text})`;
  }
  const members = formatMembers(declaration);
  return members.length === 0 ? '{}' : `{ ${members.join('; ')} }`;
}

function formatMembers(declaration: DeclarationReflection): string[] {
  const { children = [], signatures = [] } = declaration;
  return [
    ...signatures.map((each) => formatCall(each, ':')),
    ...formatIndexSignatures(declaration),
    ...children.map(formatProperty),
  ];
}
