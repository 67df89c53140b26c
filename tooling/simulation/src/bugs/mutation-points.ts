/**
 * A comment of the form `mark: NAME` in the product's source names the operand that follows it, so that a
 * planted bug can replace that operand. A mutation point costs nothing at run time, and survives renaming and
 * moving the code around it.
 */
import { globSync } from 'node:fs';
import { parseSync } from 'oxc-parser';
import { ROOT, readSource } from '../files.ts';

const POINT_COMMENT = /\/\* mark: ([a-z-]+) \*\/\s*/g;
/** A mutation point covers one operand of these expressions, not the whole expression. */
const COMPOUND_EXPRESSIONS = new Set(['LogicalExpression', 'BinaryExpression', 'ConditionalExpression']);

let filesByPoint: ReadonlyMap<string, string> | undefined;

/**
 * Returns the file of each mutation point in the product's source, relative to the repository root.
 * @throws Error if a name occurs twice.
 */
export function findMutationPoints(): ReadonlyMap<string, string> {
  if (filesByPoint !== undefined) return filesByPoint;
  const files = new Map<string, string>();
  for (const file of globSync('packages/*/src/**/*.ts', { cwd: ROOT })) {
    for (const [, name = ''] of readSource(file).matchAll(POINT_COMMENT)) {
      if (files.has(name)) throw new Error(`the mark ${name} is in ${files.get(name)} and in ${file}`);
      files.set(name, file.replaceAll('\\', '/'));
    }
  }
  filesByPoint = files;
  return files;
}

/**
 * Returns the source with the operand at a mutation point replaced.
 * @throws Error if the point precedes no expression.
 */
export function replaceAtPoint(source: string, name: string, replacement: string): string {
  const mark = [...source.matchAll(POINT_COMMENT)].find((match) => match[1] === name);
  const start = (mark?.index ?? 0) + (mark?.[0].length ?? 0);
  const end = operandEnd(parseSync('marked.ts', source).program, start);
  if (end === null) throw new Error(`the mark ${name} must precede an expression`);
  return source.slice(0, start) + replacement + source.slice(end);
}

/** Returns the end of the largest operand that begins at `start`. */
function operandEnd(node: unknown, start: number): number | null {
  if (typeof node !== 'object' || node === null) return null;
  const span = node as { readonly type?: string; readonly start?: number; readonly end?: number };
  const isOperand =
    /Expression$|^Identifier$|^Literal$/.test(span.type ?? '') && !COMPOUND_EXPRESSIONS.has(span.type ?? '');
  if (isOperand && span.start === start) return span.end ?? null;
  for (const child of Object.values(node)) {
    const end = operandEnd(child, start);
    if (end !== null) return end;
  }
  return null;
}
