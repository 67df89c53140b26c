import { createHash } from 'node:crypto';

/** A static file of the dashboard. */
export interface PageFile {
  readonly type: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly tag: string;
}

const TYPES: ReadonlyMap<string, string> = new Map([
  ['html', 'text/html; charset=utf-8'],
  ['css', 'text/css; charset=utf-8'],
  ['js', 'text/javascript; charset=utf-8'],
  ['svg', 'image/svg+xml'],
]);

const files = new Map<string, PageFile>();

/** Returns a file of the dashboard, or null if there is none. The files are loaded on the first request. */
export async function pageFile(name: string): Promise<PageFile | null> {
  const known = files.get(name);
  if (known !== undefined) return known;
  const text = (await import('#dashboard-files')).FILES.get(name);
  const type = TYPES.get(name.slice(name.lastIndexOf('.') + 1));
  if (text === undefined || type === undefined) return null;
  const bytes = new TextEncoder().encode(text);
  const file = { type, bytes, tag: `"${createHash('sha256').update(bytes).digest('hex').slice(0, 16)}"` };
  files.set(name, file);
  return file;
}
