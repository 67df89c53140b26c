import { type Expression, type IfStatement, parseSync, type Statement, Visitor } from 'oxc-parser';

/** The syntactic kind of a branch, which determines how it is instrumented. */
export type Kind = 'block' | 'statement' | 'value' | 'rest';

/** A part of a source that a run may skip even though it executes the enclosing code. */
export interface Branch {
  /** The branch's range in the source. */
  readonly start: number;
  readonly end: number;
  /** The kind of branch. `rest` means the remaining statements of a statement list. */
  readonly kind: Kind;
  readonly line: number;
  /** The names of the enclosing functions, including the branch itself if it is a function; empty if there are none. */
  readonly within: string;
  /** The branch's code and its condition, on one line. */
  readonly text: string;
  /** The index of the enclosing branch in the list, or null. */
  readonly parent: number | null;
}

/** A range of offsets in a source. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

type Piece = Span & { readonly type: string };
type Found = Span & Pick<Branch, 'kind' | 'text'>;

/**
 * Lists a source's branches in order: function and loop bodies, both arms of `if` and `?:`, the code after an `if` that always
 * exits, the right side of `&&`, `||` and `??`, cases, and catch clauses. The implicit `else` of an `if` does not count if both
 * paths rejoin. Nor does a plain value after `??`, which is only a default and runs no code.
 *
 * @throws Error if the source cannot be parsed.
 */
export function branchesOf(path: string, source: string): readonly Branch[] {
  const { program, errors } = parseSync(path, source);
  if (errors[0] !== undefined) throw new Error(`${path}: ${errors[0].message}`);
  const found: Found[] = [];
  const functions: (Span & { readonly name: string })[] = [];
  /** Function names by start offset. */
  const names = new Map<number, string>();

  const output = ({ start, end }: Span): string => source.slice(start, end);
  const add = ({ start, end, type }: Piece, text: string): void => {
    const kind = type === 'BlockStatement' ? 'block' : type.endsWith('Statement') ? 'statement' : 'value';
    found.push({ start, end, kind, text });
  };
  const rest = (start: number, end: number, text: string): void => {
    found.push({ start, end, kind: 'rest', text });
  };
  const name = (key: Span, value: Span | null): void => {
    if (value !== null) names.set(value.start, output(key));
  };
  const body = (of: Span & { readonly body: Piece | null }): void => {
    if (of.body === null) return;
    const called = names.get(of.start);
    if (called !== undefined) functions.push({ start: of.start, end: of.end, name: called });
    add(of.body, output(of));
  };
  const list = (statements: readonly Statement[], end: number): void => {
    for (const [i, statement] of statements.entries()) {
      const next = statements[i + 1];
      if (next !== undefined && statement.type === 'IfStatement' && isGuard(statement))
        rest(next.start, end, `after ${output(statement)} ${source.slice(next.start, end)}`);
    }
  };
  const loop = (of: Span & { readonly body: Piece }): void => add(of.body, output(of));

  new Visitor({
    MethodDefinition: ({ key, value }) => name(key, value),
    PropertyDefinition: ({ key, value }) => name(key, value),
    Property: ({ key, value }) => name(key, value),
    VariableDeclarator({ id, init }) {
      if (id.type === 'Identifier') name({ start: id.start, end: id.start + id.name.length }, init);
    },
    FunctionDeclaration(node) {
      if (node.id !== null) name(node.id, node);
      body(node);
    },
    FunctionExpression: body,
    ArrowFunctionExpression: body,
    BlockStatement: ({ body: statements, end }) => list(statements, end - 1),
    IfStatement({ start, consequent, alternate }) {
      const head = source.slice(start, consequent.start);
      add(consequent, head + output(consequent));
      if (alternate !== null) add(alternate, `${head}… else ${output(alternate)}`);
    },
    ConditionalExpression({ test, consequent, alternate }) {
      add(consequent, `${output(test)} ? ${output(consequent)}`);
      add(alternate, `${output(test)} ? … : ${output(alternate)}`);
    },
    LogicalExpression(node) {
      if (node.operator !== '??' || !isValue(node.right)) add(node.right, output(node));
    },
    ForStatement: loop,
    ForOfStatement: loop,
    ForInStatement: loop,
    WhileStatement: loop,
    SwitchCase({ start, end, consequent }) {
      const [first] = consequent;
      if (first !== undefined) rest(first.start, end, source.slice(start, end));
      list(consequent, end);
    },
    CatchClause: (node) => add(node.body, output(node)),
  }).visit(program);
  return inOrder(source, found, functions);
}

/** Returns the index of the innermost branch that contains the range, or null if the range may run when its module is loaded. */
export function branchAt(branches: readonly Branch[], { start, end }: Span): number | null {
  const index = branches.findLastIndex((branch) => branch.start <= start && end <= branch.end);
  return index === -1 ? null : index;
}

function inOrder(
  source: string,
  found: readonly Found[],
  functions: readonly (Span & { readonly name: string })[],
): readonly Branch[] {
  const around: number[] = [];
  const sorted = found.toSorted((a, b) => a.start - b.start || b.end - a.end);
  let line = 1;
  let counted = 0;
  return sorted.map(({ start, end, kind, text }, i) => {
    while (around.length > 0 && (sorted[around.at(-1) ?? 0]?.end ?? 0) <= start) around.pop();
    const parent = around.at(-1) ?? null;
    around.push(i);
    for (; counted < start; counted++) if (source[counted] === '\n') line += 1;
    const within = functions
      .filter((each) => each.start <= start && end <= each.end)
      .map((each) => each.name)
      .join(' ');
    return { start, end, kind, line, within, text: text.replace(/\s+/g, ' ').trim(), parent };
  });
}

/** Matches the name of a constant. */
const CONSTANT = /^[A-Z][A-Z0-9_]+$/;

/** True for `0`, `null`, `[]`, `-1`, `(0 as Index)`, `MAX_BYTES` and the like. */
function isValue(expression: Expression): boolean {
  switch (expression.type) {
    case 'Literal':
      return true;
    case 'Identifier':
      return expression.name === 'undefined' || CONSTANT.test(expression.name);
    case 'UnaryExpression':
      return isValue(expression.argument);
    case 'ArrayExpression':
      return expression.elements.length === 0;
    case 'ObjectExpression':
      return expression.properties.length === 0;
    case 'MemberExpression':
      return expression.property.type === 'Identifier' && CONSTANT.test(expression.property.name);
    case 'ParenthesizedExpression':
    case 'TSAsExpression':
      return isValue(expression.expression);
    default:
      return false;
  }
}

/** Returns true for a guard clause, where the following code acts as the `else` branch. */
function isGuard({ consequent, alternate }: IfStatement): boolean {
  if (!leaves(consequent)) return false;
  return alternate === null || (alternate.type === 'IfStatement' && isGuard(alternate));
}

function leaves(statement: Statement | undefined): boolean {
  switch (statement?.type) {
    case 'ReturnStatement':
    case 'ThrowStatement':
    case 'BreakStatement':
    case 'ContinueStatement':
      return true;
    case 'BlockStatement':
      return leaves(statement.body.at(-1));
    case 'IfStatement':
      return leaves(statement.consequent) && statement.alternate !== null && leaves(statement.alternate);
    default:
      return false;
  }
}
