/** The remaining number of steps for glob matching. It is negative once the budget is used up. */
export interface GlobBudget {
  steps: number;
}

/**
 * Matches a Redis glob: `*` is any text, `?` one character, `[a-c]` one of a class and `[^a-c]` one outside
 * it; `\` escapes the next character. An unclosed class ends with the pattern. The worst-case time is
 * proportional to the product of both lengths.
 *
 * @param budget is charged for the work. The result is false if the budget runs out.
 */
export function matchesGlob(pattern: string, text: string, budget?: GlobBudget): boolean {
  let p = 0;
  let t = 0;
  /** The position of the last star in the pattern, and the end of the text that this star matches. */
  let star = -1;
  let covered = 0;
  while (t < text.length) {
    if (budget !== undefined) {
      budget.steps -= pattern.charAt(p) === '[' ? pattern.length - p : 1;
      if (budget.steps < 0) return false;
    }
    if (pattern.charAt(p) === '*') {
      star = p++;
      covered = t;
      continue;
    }
    const next = matchOne(pattern, p, text.charAt(t));
    if (next > 0) {
      p = next;
      t++;
    } else if (star >= 0) {
      p = star + 1;
      t = ++covered;
    } else {
      return false;
    }
  }
  while (pattern.charAt(p) === '*') p++;
  return p === pattern.length;
}

/** Returns the position after the pattern element at `at` if it matches `char`, or -1. */
function matchOne(pattern: string, at: number, char: string): number {
  if (at >= pattern.length) return -1;
  const first = pattern.charAt(at);
  if (first === '?') return at + 1;
  if (first === '[') return matchClass(pattern, at + 1, char);
  const escaped = first === '\\' && at + 1 < pattern.length;
  const plain = escaped ? pattern.charAt(at + 1) : first;
  return plain === char ? at + (escaped ? 2 : 1) : -1;
}

/** Like {@link matchOne}, for a character class. `at` is the position after its opening bracket. */
function matchClass(pattern: string, at: number, char: string): number {
  const not = pattern.charAt(at) === '^';
  let matches = false;
  let p = not ? at + 1 : at;
  for (; p < pattern.length && pattern.charAt(p) !== ']'; p++) {
    const left = pattern.length - p;
    if (left >= 2 && pattern.charAt(p) === '\\') {
      p++;
      if (pattern.charAt(p) === char) matches = true;
    } else if (left >= 3 && pattern.charAt(p + 1) === '-') {
      if (isBetween(char, pattern.charAt(p), pattern.charAt(p + 2))) matches = true;
      p += 2;
    } else if (pattern.charAt(p) === char) {
      matches = true;
    }
  }
  return matches === not ? -1 : Math.min(p + 1, pattern.length);
}

/** The bounds can be in either order. */
function isBetween(char: string, a: string, b: string): boolean {
  return a <= b ? a <= char && char <= b : b <= char && char <= a;
}
