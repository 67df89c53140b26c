import { Declarations } from '../declarations.ts';
import { code, table } from '../markdown.ts';
import { readSource } from '../read-source.ts';

const FIELD_PATTERN = /readonly ([a-zA-Z]+)\??:/g;

/** Lists the variants of a discriminated union, each with its other fields. */
export function eventsTable(path: string, name: string, key: string): string {
  const variants = new Declarations(path, readSource(path)).variants(name);
  return table(
    [key, 'when', 'fields'],
    variants.map(({ type, text }) => {
      const literals = new RegExp(`readonly ${key}: ((?:'[a-z-]+'(?: \\| )?)+)`).exec(type)?.[1] ?? '';
      const names = [...literals.matchAll(/'([a-z-]+)'/g)].map(([, word = '']) => code(word));
      const fields = [...type.matchAll(FIELD_PATTERN)].flatMap(([, field = '']) =>
        field === key ? [] : [code(field)],
      );
      return [names.join(', '), text, fields.join(', ')];
    }),
  );
}
