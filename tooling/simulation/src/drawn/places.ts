import { type Expression, parseSync, type Statement, Visitor } from 'oxc-parser';
import { type Insertion, withInsertions } from '../insertions.ts';
import { counterOf } from './counters.ts';

/** A basic block: once it starts, it runs to its end unless something throws. */
export interface Place {
  readonly start: number;
  readonly end: number;
}

/** The blocks of a source, and the source instrumented to count their executions. */
export interface Counted {
  readonly places: readonly Place[];
  readonly source: string;
}

type Jump = { readonly start: number };

/**
 * Splits a source into blocks: function bodies, branches, code after a jump, and short-circuited operands. Line numbers
 * are preserved.
 */
export function counted(path: string, source: string): Counted {
  const { program, errors } = parseSync(path, source);
  if (errors[0] !== undefined) throw new Error(`${path}: ${errors[0].message}`);
  const places: Place[] = [];
  const insertions: Insertion[] = [];
  const jumps = jumpsOf(program);
  const count = (place: Place): string => `__n[${places.push(place) - 1}]++`;

  const list = (statements: readonly Statement[], end: number): void => {
    let isNew = true;
    for (const statement of statements) {
      const { start } = statement;
      if (isNew) insertions.push({ start, opening: `${count({ start, end })};`, end, closing: '' });
      isNew = jumps.some((jump) => start <= jump.start && jump.start < statement.end);
    }
  };
  const branch = (statement: Statement | null): void => {
    if (statement === null || statement.type === 'BlockStatement') return;
    const { start, end } = statement;
    insertions.push({ start, opening: `{${count(statement)};`, end, closing: '}' });
  };
  const value = (expression: Expression): void => {
    const { start, end } = expression;
    insertions.push({ start, opening: `(${count(expression)},`, end, closing: ')' });
  };

  new Visitor({
    BlockStatement: ({ body, end }) => list(body, end),
    SwitchCase: ({ consequent, end }) => list(consequent, end),
    IfStatement({ consequent, alternate }) {
      branch(consequent);
      branch(alternate);
    },
    ForStatement: ({ body }) => branch(body),
    ForOfStatement: ({ body }) => branch(body),
    ForInStatement: ({ body }) => branch(body),
    WhileStatement: ({ body }) => branch(body),
    DoWhileStatement: ({ body }) => branch(body),
    ArrowFunctionExpression({ body }) {
      if (body.type !== 'BlockStatement') value(body as Expression);
    },
    ConditionalExpression({ consequent, alternate }) {
      value(consequent);
      value(alternate);
    },
    LogicalExpression: ({ right }) => value(right),
  }).visit(program);

  return { places, source: counterOf(path, places.length) + withInsertions(source, insertions) };
}

function jumpsOf(program: Parameters<Visitor['visit']>[0]): readonly Jump[] {
  const jumps: Jump[] = [];
  const jump = (node: Jump): void => {
    jumps.push(node);
  };
  new Visitor({
    ReturnStatement: jump,
    ThrowStatement: jump,
    BreakStatement: jump,
    ContinueStatement: jump,
  }).visit(program);
  return jumps;
}

/** Returns the smallest block that contains the range, or null if the range may run at module load. */
export function placeOf(places: readonly Place[], { start, end }: Place): number | null {
  let found: number | null = null;
  let size = Number.POSITIVE_INFINITY;
  for (const [i, place] of places.entries()) {
    if (place.start > start || end > place.end || place.end - place.start > size) continue;
    found = i;
    size = place.end - place.start;
  }
  return found;
}
