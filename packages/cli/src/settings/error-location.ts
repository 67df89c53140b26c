/** Finds the file and the line of an error in the application that a config module imports. */
import { readFileSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { runInNewContext } from 'node:vm';
import { isInstalled } from '../local-cluster/import-reports.ts';

/** A location lists this many frames, since the mistake is often in a caller of the throwing function. */
const MAX_FRAMES = 3;
/**
 * Matches the start that this file's frame shares with Smalti's other code, which can lie outside
 * `node_modules`. A linked checkout has all packages in one folder, and a built package has its files in
 * `dist`. In any other bundle, only this file is known to be Smalti's.
 */
const OWN_PATH_PATTERN =
  /^.*[\\/]packages[\\/](?=(?:cli|server)[\\/](?:src|dist)[\\/])|^.*[\\/]dist[\\/]|^.*:(?=\d+:\d+$)/;
const OWN_PATH = OWN_PATH_PATTERN.exec(framesOf(new Error())[0] ?? '')?.[0];
/** Node.js starts the stack of an error in compiling or linking a module with its file and line. */
const STACK_HEADING_PATTERN = /^(.+):(\d+)\n/;

/**
 * Returns the application's frames in the stack of an error or of its causes, as `file:line:column`, or null
 * if there are none.
 */
export function stackLocation(error: unknown, seen = new Set<unknown>()): string | null {
  if (!(error instanceof Error) || seen.has(error)) return null;
  const frames = framesOf(error).filter((frame) => !isLibrary(frame));
  if (frames.length > 0) return frames.slice(0, MAX_FRAMES).join(', called from ');
  return stackLocation(error.cause, seen.add(error));
}

/**
 * Returns the place at which the import of the module `entry` has failed, or null if it is unknown. It only
 * examines the error and the files, so a successful import costs nothing, and no module runs twice.
 */
export function importErrorLocation(error: Error, entry: string): string | null {
  const location =
    error.name === 'SyntaxError' ? syntaxErrorLocation(error) : importStatementLocation(error, entry);
  return location ?? stackLocation(error);
}

/** Returns true if the file or frame belongs to a library, or to Smalti and the script that runs it. */
function isLibrary(path: string): boolean {
  if (OWN_PATH !== undefined && path.startsWith(OWN_PATH)) return true;
  return isInstalled(path) || path.startsWith(`${process.argv[1]}:`);
}

function framesOf({ stack }: Error): string[] {
  return [...String(stack).matchAll(/^ +at (?:async )?(?:.*? \((.+)(:\d+:\d+)\)|(.+)(:\d+:\d+))$/gm)]
    .map((match) => toPath(match[1] ?? match[3] ?? '') + (match[2] ?? match[4]))
    .filter((frame) => isAbsolute(frame));
}

function toPath(file: string): string {
  return file.startsWith('file:///') ? fileURLToPath(file) : file;
}

function syntaxErrorLocation(error: Error): string | null {
  const json = /^(.+\.json): /.exec(error.message)?.[1];
  if (json !== undefined) {
    const line = headingOfFailure('JSON.parse(text)', { text: readSource(json) })?.[2];
    return line === undefined ? json : `${json}:${line}`;
  }
  // Node.js records the heading for an ES module too, but adds it only to an error that ends a script.
  const heading =
    STACK_HEADING_PATTERN.exec(String(error.stack)) ?? headingOfFailure('throw error', { error });
  const file = toPath(heading?.[1] ?? '');
  return isAbsolute(file) ? `${file}:${heading?.[2]}` : null;
}

/** Runs a script that throws, and returns the heading that `node:vm` adds to the stack. */
function headingOfFailure(script: string, globals: object): RegExpExecArray | null {
  try {
    runInNewContext(script, globals, { displayErrors: true });
    return null;
  } catch (error) {
    return STACK_HEADING_PATTERN.exec(String(Object(error).stack));
  }
}

/**
 * Finds the `import` of a module that Node.js could not find or load. Its error names no line. If it names no
 * importer either, the search follows the imports from `entry`.
 */
function importStatementLocation(
  error: Error & { code?: unknown; url?: string },
  entry: string,
): string | null {
  if (!/^ERR_.*(MODULE|IMPORT|PACKAGE|EXTENSION|URL_SCHEME)/.test(String(error.code))) return null;
  const [problem = '', importer] = (error.message.split('\n')[0] ?? '').split(' imported from ');
  const description = `${problem} ${error.url ?? ''}`;
  const files = new Set([toPath(importer ?? entry)]);
  for (const file of files) {
    for (const { specifier, line } of importsOf(file)) {
      if (isDescribed(specifier, file, description)) return `${file}:${line}`;
      const imported = importer === undefined ? resolveApplicationFile(specifier, file) : null;
      if (imported !== null) files.add(imported);
    }
  }
  return null;
}

function importsOf(file: string): { specifier: string; line: number }[] {
  // A comment keeps its line breaks, so that the lines keep their numbers.
  const code = readSource(file).replace(/^[ \t]*(?:\/\/.*|\/\*[\s\S]*?\*\/)/gm, (text) =>
    text.replace(/./g, ''),
  );
  return [...code.matchAll(/\b(?:from|import|require)[\s(]*(['"`])(.+?)\1/g)].map((match) => ({
    specifier: match[2] ?? '',
    line: code.slice(0, match.index + match[0].length).split('\n').length,
  }));
}

function resolveApplicationFile(specifier: string, importer: string): string | null {
  try {
    const file = process.getBuiltinModule('node:module').createRequire(importer).resolve(specifier);
    return isAbsolute(file) && !isLibrary(file) ? file : null;
  } catch {
    return null;
  }
}

/** Returns true if the text of an error is about the module that this specifier names. */
function isDescribed(specifier: string, importer: string, description: string): boolean {
  const text = `${description.replaceAll('\\', '/').replace(/['"]/g, ' ')} `;
  const mentions = (name: string): boolean => text.includes(` ${name} `);
  if (/^[./]/.test(specifier)) {
    const url = URL.parse(specifier, pathToFileURL(importer).href);
    return url !== null && (mentions(url.href) || mentions(toPath(url.href).replaceAll('\\', '/')));
  }
  const [, name = specifier, subpath] = /^((?:@[^/]+\/)?[^/]+)(\/.*)?$/.exec(specifier) ?? [];
  if (mentions(specifier) || mentions(name)) return true;
  return subpath === undefined
    ? text.includes(`/${name}/`) && !/ subpath /.test(text)
    : text.includes(`/${specifier} `) || mentions(`.${subpath}`);
}

function readSource(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
