/** Replaces the import of protobufjs in generated code by a small reader and writer, for code that is bundled for browsers. */
import { readFileSync } from 'node:fs';

const runtime = readFileSync(new URL('../templates/inline-runtime.js', import.meta.url), 'utf8');

/** A schema asks for the inline runtime with this line. */
const REQUEST = /^\/\/ smalti-codegen: inline runtime$/m;
const IMPORT = /^import .*\$protobuf from "protobufjs\/minimal\.js";$/m;
/** The generated code calls these only for unknown fields, which the inline reader discards. */
const UNREACHED = new Set(['makeProp', 'raw']);

const DECLARATIONS = `export class Reader {
    static create(bytes: Uint8Array): Reader;
    readonly pos: number;
    readonly len: number;
    uint32(): number;
}

export class Writer {
    static create(): Writer;
    finish(): Uint8Array;
    reset(): void;
}`;

export function wantsInlineRuntime(files: readonly string[]): boolean {
  return files.some((file) => REQUEST.test(readFileSync(file, 'utf8')));
}

/** @throws Error if a field has a type that the inline runtime cannot read. */
export function withInlineRuntime(code: string): string {
  for (const [, member = ''] of code.matchAll(/(?:\breader|\$util)\.(\w+)/g)) {
    if (!UNREACHED.has(member) && !new RegExp(`(?:^ +|this\\.)${member}\\b`, 'm').test(runtime))
      throw new Error(`the inline runtime lacks ${member}: add it to templates/inline-runtime.js`);
  }
  return code.replace(IMPORT, () => `\n${runtime.trimEnd()}`);
}

export function withInlineRuntimeTypes(declarations: string): string {
  return declarations
    .replace(IMPORT, `\n${DECLARATIONS}`)
    .replaceAll(/\$protobuf\.util\.ProtocolError/g, 'Error')
    .replaceAll('$protobuf.', '');
}
