/**
 * Replaces the import of protobufjs in generated code by a small reader and writer, for code that is bundled
 * for browsers. The codecs become functions of the module, such as `encodeHello`, so that a bundle has only
 * the directions that it uses.
 */
import { readFileSync } from 'node:fs';

const runtimeSource = readFileSync(new URL('../templates/inline-runtime.js', import.meta.url), 'utf8');

/** A schema asks for the inline runtime with this line. */
const OPT_IN_LINE = /^\/\/ smalti-codegen: inline runtime$/m;
const PROTOBUF_IMPORT = /^import .*\$protobuf from "protobufjs\/minimal\.js";$/m;
/** Match the statements that keep and write unknown fields. The inline runtime discards those fields. */
const KEEP_UNKNOWN_PATTERN =
  /^ +if \(!reader\.discardUnknown\) \{\n.*\n.*\n +\}\n|^ +let start = reader\.pos;\n/gm;
const WRITE_UNKNOWN_PATTERN = /^ +if \(message\.\$unknowns != null.*\n.*\n.*\n/gm;

const CODEC_PATTERN = /^( +)(\w+)\.(encode|decode) = function (\(.*\n(?:.*\n)*?)\1\};\n\n/gm;
const CODEC_CALL_PATTERN = /\$root(?:\.\w+)*\.(\w+)\.(encode|decode)\(/g;
const CODEC_TYPE_PATTERN =
  /\n *\/\*\*\n(?: *\* .*\n)+ *\*\/\n *static (encode|decode)(\(.*?\.(\w+)(?:\.\$Properties| &).*)\n/g;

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
  const code = generated.replace(KEEP_UNKNOWN_PATTERN, '').replace(WRITE_UNKNOWN_PATTERN, '');
  for (const [, member = ''] of code.matchAll(/(?:\breader|\$util)\.(\w+)/g)) {
    if (!new RegExp(`(?:^ +|this\\.)${member}\\b`, 'm').test(runtimeSource))
      throw new Error(`the inline runtime lacks ${member}: add it to templates/inline-runtime.js`);
  }
  const codecs = [...code.matchAll(CODEC_PATTERN)].map(
    ([, indent = '', message, verb, body = '']) =>
      `\nexport function ${verb}${message}${body.replaceAll(`\n${indent}`, '\n')}}\n`,
  );
  return (code.replace(CODEC_PATTERN, '') + codecs.join(''))
    .replace(CODEC_CALL_PATTERN, '$2$1(')
    .replace(PROTOBUF_IMPORT, () => `\n${runtimeSource.trimEnd()}`);
}

export function withInlineRuntimeTypes(declarations: string): string {
  const codecs = [...declarations.matchAll(CODEC_TYPE_PATTERN)].map(
    ([, verb, signature, message]) => `\nexport function ${verb}${message}${signature}\n`,
  );
  return (declarations.replace(CODEC_TYPE_PATTERN, '') + codecs.join(''))
    .replace(PROTOBUF_IMPORT, `\n${DECLARATIONS}`)
    .replaceAll(/\$protobuf\.util\.ProtocolError/g, 'Error')
    .replaceAll('$protobuf.', '');
}
