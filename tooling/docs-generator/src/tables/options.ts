import { settingNames } from '@smalti/server/internal/reference';
import { Declarations } from '../declarations.ts';
import { code, table } from '../markdown.ts';
import { readSource } from '../read-source.ts';

/** Formats an options interface as a table, in source order. */
export function optionsTable(path: string, name: string, without: readonly string[] = []): string {
  const properties = new Declarations(path, readSource(path)).properties(name);
  return table(
    ['option', 'type', 'what it does'],
    properties
      .filter((each) => !without.includes(each.name))
      .map((each) => [code(each.name), code(simplifyType(each.type)), each.text]),
  );
}

/** Lists each node setting with all the names by which it can be set. */
export function settingNamesTable(): string {
  const rows = settingNames().map(({ flag, variable, fileKey, option }) =>
    [flag, variable, fileKey, option].map((name) => (name === undefined ? '' : code(name))),
  );
  return table(['flag', 'variable', 'key in the file', 'option'], rows);
}

/**
 * Lists the fields of an interface without their types. It is used for the tables of status fields and of
 * limits.
 */
export function fieldsTable(path: string, name: string, head: readonly [string, string]): string {
  const properties = new Declarations(path, readSource(path)).properties(name);
  return table(
    head,
    properties.map((each) => [code(each.name), each.text]),
  );
}

/** Lists the literals of a union with their meanings. */
export function literalsTable(path: string, name: string, head: readonly [string, string]): string {
  const variants = new Declarations(path, readSource(path)).variants(name);
  return table(
    head,
    variants.map(({ type, text }) => [code(type.replaceAll("'", '')), text]),
  );
}

/** Simplifies an option's type by removing `readonly` and `undefined`, which the table does not need. */
function simplifyType(type: string): string {
  return type.replaceAll('readonly ', '').replace(/ \| undefined$/, '');
}
