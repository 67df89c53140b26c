import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pbjs from 'protobufjs-cli/pbjs.js';
import { wantsInlineRuntime, withInlineRuntime, withInlineRuntimeTypes } from './inline-runtime.ts';
import { withFastOneOfs } from './one-of.ts';
import { withoutLong, withSafeIntegers } from './safe-integers.ts';
import { generateTypedMessages } from './typed-messages.ts';

export interface GeneratedCode {
  /** An ES module with one class for each message. */
  readonly code: string;
  /** The TypeScript declarations of `code`. */
  readonly declarations: string;
  /**
   * A TypeScript module with a plain type for each message, and conversions between that type and the
   * message's class. Null if no schema requests this module.
   */
  readonly types: string | null;
}

const header = `// Generated from ../../proto by 'pnpm generate'. Do not edit.\n`;

const pbjsOptions = [
  ['--target', 'static-module'],
  ['--wrap', 'esm'],
  ['--dependency', 'protobufjs/minimal.js'],
  ['--es6', '--force-number'],
  ['--no-verify', '--no-convert', '--no-delimited', '--no-typeurl', '--no-service'],
].flat();

/** Matches the `IName` interfaces, which pbjs declares only for users of its earlier versions. */
const FORMER_INTERFACES =
  /^ *\/\*\*\n(?: *\* .*\n)+ *\*\/\n *interface I\w+ extends \S+\.\$Properties \{\n *\}\n\n/gm;

/** The .proto files of a package, as paths, in a stable order. */
export function protoFiles(packageDirectory: string): string[] {
  const directory = join(packageDirectory, 'proto');
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((name) => name.endsWith('.proto'))
    .sort()
    .map((name) => join(directory, name));
}

/** Generates one module for all .proto files of a package. */
export async function generate(packageDirectory: string): Promise<GeneratedCode> {
  const files = protoFiles(packageDirectory);
  if (files.length === 0) throw new Error(`no .proto files in ${join(packageDirectory, 'proto')}`);
  const scratch = mkdtempSync(join(tmpdir(), 'smalti-codegen-'));
  try {
    // Declarations are derived from the comments in the code, but the code ships without comments.
    await runPbjs([...pbjsOptions, '--dts', '--out', join(scratch, 'commented.js'), ...files]);
    await runPbjs([...pbjsOptions, '--no-comments', '--out', join(scratch, 'bare.js'), ...files]);
    const code = readFileSync(join(scratch, 'bare.js'), 'utf8').replace(/^\/\*eslint-disable.*\*\/\n/, '');
    const declarations = readFileSync(join(scratch, 'commented.d.ts'), 'utf8').replace(FORMER_INTERFACES, '');
    const types = generateTypedMessages(files);
    const isInline = wantsInlineRuntime(files);
    const safe = withFastOneOfs(withSafeIntegers(code));
    return {
      code: header + (isInline ? withInlineRuntime(safe) : safe),
      declarations: header + withoutLong(isInline ? withInlineRuntimeTypes(declarations) : declarations),
      types: types === null ? null : header + types,
    };
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

function runPbjs(args: string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    pbjs.main(args, (error) => (error === null ? resolve() : reject(error)));
  });
}
