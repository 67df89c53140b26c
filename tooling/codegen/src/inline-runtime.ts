/** Replaces the import of protobufjs in generated code by a small reader and writer, for code that is bundled for browsers. */
import { readFileSync } from 'node:fs';

const runtime = readFileSync(new URL('../templates/inline-runtime.js', import.meta.url), 'utf8');

/** A schema asks for the inline runtime with this line. */
const OPT_IN_LINE = /^\/\/ smalti-codegen: inline runtime$/m;
const IMPORT = /^import .*\$protobuf from "protobufjs\/minimal\.js";$/m;
/** Match the statements that keep and write unknown fields. The inline runtime discards those fields. */
const KEEP_UNKNOWN = /^ +if \(!reader\.discardUnknown\) \{\n.*\n.*\n +\}\n|^ +let start = reader\.pos;\n/gm;
const WRITE_UNKNOWN = /^ +if \(message\.\$unknowns != null.*\n.*\n.*\n/gm;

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
  return files.some((file) => OPT_IN_LINE.test(readFileSync(file, 'utf8')));
}

/** @throws Error if a field has a type that the inline runtime cannot read. */
export function withInlineRuntime(generated: string): string {
  const code = generated.replace(KEEP_UNKNOWN, '').replace(WRITE_UNKNOWN, '');
  for (const [, member = ''] of code.matchAll(/(?:\breader|\$util)\.(\w+)/g)) {
    if (!new RegExp(`(?:^ +|this\\.)${member}\\b`, 'm').test(runtime))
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
