import { ERROR_CATALOGUE, type ErrorDescription } from '@smalti/core-internal';
import { HTTP_ERROR_CATALOGUE } from '@smalti/server/internal/reference';
import { code, table } from '../markdown.ts';

const TABLE_HEADER = ['code', 'it means', 'do'];

const TITLES: Readonly<Record<ErrorDescription['about'], string>> = {
  calls: 'Commands and reads',
  'client sessions': 'Client sessions',
  members: 'Members and operators',
  checkpoints: 'Checkpoints',
  starting: 'Starting',
  storage: 'Storage',
  connections: 'Between nodes',
  'catching up': 'Catching up',
};

/** Lists the codes of `SmaltiError` by category. */
export function errorCodeTables(): string {
  return Object.entries(TITLES)
    .map(([about, title]) => {
      const rows = Object.entries(ERROR_CATALOGUE)
        .filter(([, words]) => words.about === about)
        .map(([name, { meaning, advice }]) => [code(name), meaning, advice]);
      return `### ${title}\n\n${table(TABLE_HEADER, rows)}`;
    })
    .join('\n\n');
}

/** Lists the error codes specific to HTTP. */
export function httpErrorTable(): string {
  const rows = Object.entries(HTTP_ERROR_CATALOGUE).map(([name, { meaning, advice }]) => [
    code(name),
    meaning,
    advice,
  ]);
  return table(TABLE_HEADER, rows);
}
