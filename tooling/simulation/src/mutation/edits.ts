import { type Expression, type ExpressionStatement, parseSync, type Statement, Visitor } from 'oxc-parser';

/** A source edit that imitates one of a few dozen common programming mistakes. */
export interface Edit {
  /** The kind of mistake. */
  readonly kind: Kind;
  /** The range of text to replace. */
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

export const KINDS = [
  'a comparison moved',
  'a comparison turned',
  'a condition made true',
  'a condition made false',
  'a condition turned',
  '&& for ||',
  'a part of a condition left out',
  'a statement left out',
  'a jump left out',
  'two steps swapped',
  'a bound moved by one',
  'one more or less forgotten',
  'min for max',
  'some for every',
  'true for false',
  'a default changed',
] as const;
export type Kind = (typeof KINDS)[number];

const OFF_BY_ONE_OPERATORS: Readonly<Record<string, string>> = { '<': '<=', '<=': '<', '>': '>=', '>=': '>' };
const INVERTED_OPERATORS: Readonly<Record<string, string>> = { '===': '!==', '!==': '===' };
const REPLACEMENTS: Readonly<Record<string, readonly [Kind, string]>> = {
  min: ['min for max', 'max'],
  max: ['min for max', 'min'],
  some: ['some for every', 'every'],
  every: ['some for every', 'some'],
};
/** Larger numbers are sizes and durations, for which an off-by-one makes no difference. */
const MAX_MUTATED_NUMBER = 16;

/** Expressions that involve no call. */
const CALL_FREE_EXPRESSIONS: ReadonlySet<string> = new Set(['Literal', 'Identifier', 'MemberExpression']);

interface Span {
  readonly start: number;
  readonly end: number;
}

function mayCall({ expression }: ExpressionStatement): boolean {
  return expression.type !== 'AssignmentExpression' || !CALL_FREE_EXPRESSIONS.has(expression.right.type);
}

/** Returns true for a call that only writes a log message. */
function isLogCall(expression: Expression): boolean {
  if (expression.type !== 'CallExpression') return false;
  const { callee } = expression;
  if (callee.type === 'Identifier') return callee.name === 'note';
  if (callee.type !== 'MemberExpression') return false;
  const { object, property } = callee;
  const isLogger = 'name' in object && object.name === 'logger';
  return isLogger || ('name' in property && property.name === 'note');
}

/**
 * Returns all possible edits of a source, in no particular order. Types and human-readable text are not
 * mutated.
 */
export function listEdits(path: string, source: string): readonly Edit[] {
  const { program, errors } = parseSync(path, source);
  if (errors[0] !== undefined) throw new Error(`${path}: ${errors[0].message}`);
  const edits: Edit[] = [];
  const quiet: Span[] = [];
  /** The start offsets of nested conditions, which must keep their parentheses. */
  const inner = new Set<number>();
  const text = ({ start, end }: Span): string => source.slice(start, end);
  const edit = (kind: Kind, { start, end }: Span, by: string): void => {
    edits.push({ kind, start, end, text: by });
  };
  const beQuiet = (node: Span): void => {
    quiet.push(node);
  };
  const condition = (test: Expression): void => {
    if (test.type === 'Literal') return;
    edit('a condition made true', test, 'true');
    edit('a condition made false', test, 'false');
  };
  const steps = (list: readonly Statement[]): void => {
    for (const [i, second] of list.entries()) {
      const first = list[i - 1];
      if (first?.type !== 'ExpressionStatement' || second.type !== 'ExpressionStatement') continue;
      const between = source.slice(first.end, second.start);
      // Swapping two plain assignments has no effect.
      if (text(first) === text(second) || !(mayCall(first) || mayCall(second))) continue;
      edit(
        'two steps swapped',
        { start: first.start, end: second.end },
        `${text(second)}${between}${text(first)}`,
      );
    }
  };
  const byDefault = (value: Expression): void => {
    if (value.type !== 'Literal' || value.value === null) return;
    if (typeof value.value === 'number' && value.value > MAX_MUTATED_NUMBER)
      edit('a default changed', value, '0');
  };

  new Visitor({
    ThrowStatement: beQuiet,
    TemplateLiteral: beQuiet,
    TSTypeAnnotation: beQuiet,
    TSTypeAliasDeclaration: beQuiet,
    TSInterfaceDeclaration: beQuiet,
    TSTypeParameterInstantiation: beQuiet,
    TSTypeParameterDeclaration: beQuiet,
    TSAsExpression: ({ typeAnnotation }) => beQuiet(typeAnnotation),
    TSSatisfiesExpression: ({ typeAnnotation }) => beQuiet(typeAnnotation),
    IfStatement: ({ test }) => condition(test),
    ConditionalExpression: ({ test }) => condition(test),
    WhileStatement: ({ test }) => {
      if (test.type !== 'Literal') edit('a condition made false', test, 'false');
    },
    BlockStatement: ({ body }) => steps(body),
    SwitchCase: ({ consequent }) => steps(consequent),
    BinaryExpression(node) {
      const { left, right, operator } = node;
      // Do not mutate the literals of a multiplication, because one factor is a size or a duration.
      if (operator === '*') for (const side of [left, right]) if (side.type === 'Literal') beQuiet(side);
      const between = { start: left.end, end: right.start };
      const by = (other: string): string => text(between).replace(operator, other);
      const [moved, turned] = [OFF_BY_ONE_OPERATORS[operator], INVERTED_OPERATORS[operator]];
      if (moved !== undefined) edit('a comparison moved', between, by(moved));
      if (turned !== undefined) edit('a comparison turned', between, by(turned));
      if ((operator === '+' || operator === '-') && right.type === 'Literal' && right.value === 1)
        edit('one more or less forgotten', node, text(left));
    },
    LogicalExpression(node) {
      const { left, right, operator } = node;
      if (operator === '??') {
        byDefault(right);
        return;
      }
      for (const side of [left, right]) if (side.type === 'LogicalExpression') inner.add(side.start);
      const other = operator === '&&' ? '||' : '&&';
      const within = (side: Expression): string =>
        side.type === 'LogicalExpression' ? `(${text(side)})` : text(side);
      const whole = `${within(left)} ${other} ${within(right)}`;
      edit('&& for ||', node, inner.has(node.start) ? `(${whole})` : whole);
      edit('a part of a condition left out', node, text(left));
      edit('a part of a condition left out', node, text(right));
    },
    NewExpression(node) {
      // The argument is only an initial capacity.
      if (node.callee.type === 'Identifier' && node.callee.name === 'ByteWriter') beQuiet(node);
    },
    UnaryExpression(node) {
      if (node.operator === '!') edit('a condition turned', node, text(node.argument));
    },
    ExpressionStatement(node) {
      const { expression } = node;
      const isNothing =
        expression.type === 'Literal' ||
        isLogCall(expression) ||
        (expression.type === 'UnaryExpression' && expression.operator === 'void') ||
        (expression.type === 'CallExpression' && expression.callee.type === 'Super');
      if (isNothing) beQuiet(node);
      else edit('a statement left out', node, ';');
    },
    ReturnStatement(node) {
      if (node.argument === null) edit('a jump left out', node, ';');
    },
    ContinueStatement: (node) => edit('a jump left out', node, ';'),
    BreakStatement: (node) => edit('a jump left out', node, ';'),
    AssignmentPattern: ({ right }) => byDefault(right),
    MemberExpression({ property, object }) {
      if (property.type !== 'Identifier') return;
      const other = Object.hasOwn(REPLACEMENTS, property.name) ? REPLACEMENTS[property.name] : undefined;
      if (other === undefined) return;
      const isMath = object.type === 'Identifier' && object.name === 'Math';
      if (isMath === (other[0] === 'min for max')) edit(other[0], property, other[1]);
    },
    Literal(node) {
      const { value } = node;
      if (typeof value === 'boolean') edit('true for false', node, String(!value));
      if (typeof value !== 'number' || value > MAX_MUTATED_NUMBER || !Number.isInteger(value)) return;
      edit('a bound moved by one', node, String(value + 1));
      if (value > 0) edit('a bound moved by one', node, String(value - 1));
    },
  }).visit(program);
  return edits.filter(({ start, end }) => !quiet.some((span) => span.start <= start && end <= span.end));
}
