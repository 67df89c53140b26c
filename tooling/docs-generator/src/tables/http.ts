import { HTTP_ROUTES } from '@smalti/server/internal/reference';
import { code, table } from '../markdown.ts';

export function httpRoutesTable(): string {
  const rows = HTTP_ROUTES.map(({ method, path, needs, answer }) => [
    code(`${method} ${path}`),
    needs,
    answer,
  ]);
  return table(['request', 'needs', 'answer'], rows);
}
