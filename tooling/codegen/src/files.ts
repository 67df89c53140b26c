import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { GeneratedCode } from './generate.ts';

const generatedDirectoryOf = (packageDirectory: string) => join(packageDirectory, 'src', 'generated');
const codeFile = 'messages.js';
const declarationsFile = 'messages.d.ts';
const typesFile = 'typed-messages.ts';

/** Reads a package's existing generated code. Returns undefined if there is none. */
export function readGenerated(packageDirectory: string): GeneratedCode | undefined {
  const directory = generatedDirectoryOf(packageDirectory);
  if (!existsSync(join(directory, codeFile)) || !existsSync(join(directory, declarationsFile)))
    return undefined;
  return {
    code: readFileSync(join(directory, codeFile), 'utf8'),
    declarations: readFileSync(join(directory, declarationsFile), 'utf8'),
    types: existsSync(join(directory, typesFile)) ? readFileSync(join(directory, typesFile), 'utf8') : null,
  };
}

/** Rewriting an unchanged file would make the package's build look stale. */
function writeIfChanged(path: string, text: string): void {
  if (!existsSync(path) || readFileSync(path, 'utf8') !== text) writeFileSync(path, text);
}

export function writeGenerated(packageDirectory: string, generated: GeneratedCode): void {
  const directory = generatedDirectoryOf(packageDirectory);
  mkdirSync(directory, { recursive: true });
  writeIfChanged(join(directory, codeFile), generated.code);
  writeIfChanged(join(directory, declarationsFile), generated.declarations);
  if (generated.types !== null) writeIfChanged(join(directory, typesFile), generated.types);
}

/**
 * Copies the generated code beside the compiled code, because the compiler does not copy `.js` and `.d.ts`
 * sources to its output.
 */
export function copyGenerated(packageDirectory: string): void {
  const source = generatedDirectoryOf(packageDirectory);
  if (!existsSync(source)) return;
  const target = join(packageDirectory, 'dist', 'generated');
  mkdirSync(target, { recursive: true });
  for (const file of [codeFile, declarationsFile]) copyFileSync(join(source, file), join(target, file));
}
