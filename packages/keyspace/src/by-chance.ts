import type { Content } from './entries/types.ts';
import type { Database } from './machine/database.ts';
import { Draw } from './sets/draw.ts';

/**
 * Members by chance, which the seed decides: so many different ones, in byte order; with a number below 0 so many times any of them. Null if the
 * entry may not answer with so many.
 */
export function byChance(
  database: Database,
  found: Content,
  seed: number,
  count: number,
): Iterable<string> | null {
  const draw = new Draw(seed);
  // Looked at one by one, until there are too many.
  if (count < 0) return any(found, draw, -count);
  const most = Math.min(count, found.size);
  return database.mayAnswer(most, 0) ? different(found, draw, most) : null;
}

function different(found: Content, draw: Draw, count: number): readonly string[] {
  if (count >= found.size) return [...found.walk()].map(([member]) => member);
  return draw.several(count, found.size).map((rank) => found.at(rank)?.[0] ?? '');
}

function* any(found: Content, draw: Draw, count: number): Iterable<string> {
  for (let left = count; left > 0; left--) yield found.at(draw.below(found.size))?.[0] ?? '';
}
