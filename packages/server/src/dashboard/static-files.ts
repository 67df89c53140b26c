import { createHash } from 'node:crypto';
import type { Context } from 'hono';
import { isNotModified } from '../http-requests/preconditions.ts';
import type { HttpEnv } from '../http-requests/raw-path.ts';
import { noSuchPath } from '../http-routes/route-catalogue.ts';

/** A static file of the dashboard. */
interface StaticFile {
  readonly type: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly tag: string;
}

const CONTENT_TYPES: ReadonlyMap<string, string> = new Map([
  ['html', 'text/html; charset=utf-8'],
  ['css', 'text/css; charset=utf-8'],
  ['js', 'text/javascript; charset=utf-8'],
  ['svg', 'image/svg+xml'],
]);

/** The content security policy: load only from this server, and forbid framing. */
const SECURITY_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

const fileCache = new Map<string, StaticFile>();

/** Responds with a file of the dashboard. */
export async function sendFile(context: Context<HttpEnv>, name: string): Promise<Response> {
  const found = await loadFile(name);
  if (found === null) throw noSuchPath();
  const { type, bytes, tag } = found;
  context.header('content-security-policy', SECURITY_POLICY);
  context.header('x-content-type-options', 'nosniff');
  context.header('referrer-policy', 'no-referrer');
  context.header('cache-control', 'no-cache');
  if (isNotModified(context, tag)) return context.body(null, 304);
  context.header('content-type', type);
  return context.body(bytes);
}

/** Returns a file of the dashboard, or null if there is none. The files are loaded on the first request. */
async function loadFile(name: string): Promise<StaticFile | null> {
  const known = fileCache.get(name);
  if (known !== undefined) return known;
  const text = (await import('#dashboard-files')).FILES.get(name);
  const type = CONTENT_TYPES.get(name.slice(name.lastIndexOf('.') + 1));
  if (text === undefined || type === undefined) return null;
  const bytes = new TextEncoder().encode(text);
  const file = { type, bytes, tag: `"${createHash('sha256').update(bytes).digest('hex').slice(0, 16)}"` };
  fileCache.set(name, file);
  return file;
}
