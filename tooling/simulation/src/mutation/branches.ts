import { type ConditionalExpression, type IfStatement, parseSync, type Statement, Visitor } from 'oxc-parser';

/** The syntactic kind of a branch, which determines how it is instrumented. */
export type BranchKind = 'block' | 'statement' | 'value' | 'rest';

/** A part of a source that a run may skip even though it executes the enclosing code. */
export interface Branch {
  /** The branch's range in the source. */
  readonly start: number;
  readonly end: number;
  /** The kind of branch. `rest` means the remaining statements of a statement list. */
  readonly kind: BranchKind;
}

/** A range of offsets in a source. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

type SyntaxNode = Span & { readonly type: string };

/**
 * Lists a source's branches in order: function and loop bodies, both arms of `if` and `?:`, the code after an
 * `if` that always exits, the right side of `&&`, `||` and `??`, cases, and catch clauses. The implicit
 * `else` of an `if` does not count if both paths rejoin.
 *
 * @throws Error if the source cannot be parsed.
 */
export function findBranches(path: string, source: string): readonly Branch[] {
  const { program, errors } = parseSync(path, source);
  if (errors[0] !== undefined) throw new Error(`${path}: ${errors[0].message}`);
  const found: Branch[] = [];

  const add = ({ start, end, type }: SyntaxNode): void => {
    const kind = type === 'BlockStatement' ? 'block' : type.endsWith('Statement') ? 'statement' : 'value';
    found.push({ start, end, kind });
  };
  const addBody = ({ body }: { readonly body: SyntaxNode | null }): void => {
    if (body !== null) add(body);
  };
  const addArms = ({ consequent, alternate }: IfStatement | ConditionalExpression): void => {
    add(consequent);
    if (alternate !== null) add(alternate);
  };
  const addAfterGuards = (statements: readonly Statement[], end: number): void => {
    for (const [i, statement] of statements.entries()) {
      const next = statements[i + 1];
      if (next !== undefined && statement.type === 'IfStatement' && isGuard(statement))
        found.push({ start: next.start, end, kind: 'rest' });
    }
  };

  new Visitor({
    FunctionDeclaration: addBody,
    FunctionExpression: addBody,
    ArrowFunctionExpression: addBody,
    BlockStatement: ({ body, end }) => addAfterGuards(body, end - 1),
    IfStatement: addArms,
    ConditionalExpression: addArms,
    LogicalExpression: ({ right }) => add(right),
    ForStatement: addBody,
    ForOfStatement: addBody,
    ForInStatement: addBody,
    WhileStatement: addBody,
    SwitchCase({ end, consequent }) {
      const [first] = consequent;
      if (first !== undefined) found.push({ start: first.start, end, kind: 'rest' });
      addAfterGuards(consequent, end);
    },
    CatchClause: addBody,
  }).visit(program);
  return found.sort((a, b) => a.start - b.start || b.end - a.end);
}

/**
 * Returns the index of the innermost branch that contains the range, or null if the range may run when its
 * module is loaded.
 */
export function branchAt(branches: readonly Branch[], { start, end }: Span): number | null {
  const index = branches.findLastIndex((branch) => branch.start <= start && end <= branch.end);
  return index === -1 ? null : index;
}

/** Returns true for a guard clause, where the following code acts as the `else` branch. */
function isGuard({ consequent, alternate }: IfStatement): boolean {
  if (!exitsBlock(consequent)) return false;
  return alternate === null || (alternate.type === 'IfStatement' && isGuard(alternate));
}

function exitsBlock(statement: Statement | undefined): boolean {
  switch (statement?.type) {
    case 'ReturnStatement':
    case 'ThrowStatement':
    case 'BreakStatement':
    case 'ContinueStatement':
      return true;
    case 'BlockStatement':
      return exitsBlock(statement.body.at(-1));
    case 'IfStatement':
      return (
        exitsBlock(statement.consequent) && statement.alternate !== null && exitsBlock(statement.alternate)
      );
    default:
      return false;
  }
}
