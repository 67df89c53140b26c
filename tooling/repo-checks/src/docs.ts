/**
 * Checks the examples in the documentation. Code blocks marked `ts` are type-checked against the built
 * packages, and blocks marked `ts run` are run as well.
 */
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { type SourceFile, TSC, type Violation } from './repository.ts';

export interface CodeBlock {
  /** The info string after the opening fence. */
  readonly info: string;
  /** The line of the first line of code, from 1. */
  readonly line: number;
  readonly code: string;
}

export interface Example {
  /** The document's path, relative to the repository root. */
  readonly path: string;
  /** The line of the first line of code, from 1. */
  readonly line: number;
  readonly code: string;
  readonly run: boolean;
}

const packageFolder = join(import.meta.dirname, '..');
/**
 * This limit only ends an example that hangs. One that starts three nodes can take half a minute on a busy
 * machine.
 */
const runTimeoutMs = 180_000;

/** Reads the hand-written documents. */
export function readDocuments(root: string): SourceFile[] {
  return readAllDocuments(root).filter(({ path }) => !path.startsWith('docs/api/'));
}

/** Reads the hand-written documents and the generated API reference. */
export function readAllDocuments(root: string): SourceFile[] {
  return globSync(['*.md', 'docs/**/*.md', 'tooling/*.md', '{packages,apps,tooling}/*/*.md'], { cwd: root })
    .filter((path) => !path.endsWith('CHANGELOG.md'))
    .sort()
    .map((path) => ({
      path: path.replaceAll('\\', '/'),
      text: readFileSync(join(root, path), 'utf8'),
    }));
}

/**
 * Extracts the doc comments that contain examples from the published packages. Each example is a
 * self-contained code block. Line numbers match the source.
 */
export function readComments(root: string): SourceFile[] {
  return globSync('packages/*/src/**/*.ts', { cwd: root })
    .sort()
    .map((path) => ({ path: path.replaceAll('\\', '/'), text: readFileSync(join(root, path), 'utf8') }))
    .filter(({ text }) => text.includes(EXAMPLE_TAG))
    .map(({ path, text }) => ({ path, text: extractComments(text) }));
}

const EXAMPLE_TAG = ' * @example';

/** Examples must be fenced as code, or they would not be checked. */
export function extractComments(source: string): string {
  return source
    .split('\n')
    .map((line, i, lines) => {
      if (line.endsWith(EXAMPLE_TAG) && !/^ *\* ```ts/.test(lines[i + 1] ?? '')) {
        throw new Error(`line ${i + 1}: the example is not a block marked ts`);
      }
      return /^ *\* ?(?!\/)(.*)$/.exec(line)?.[1] ?? '';
    })
    .join('\n');
}

/** The code blocks of a document, in their order. */
export function parseCodeBlocks(document: SourceFile): CodeBlock[] {
  const blocks: CodeBlock[] = [];
  let fence: { info: string; ticks: string; indent: number; line: number; code: string[] } | undefined;
  for (const [index, text] of document.text.split(/\r?\n/).entries()) {
    const [, indent = '', ticks, info = ''] = /^(\s*)(`{3,}|~{3,})\s*(.*?)\s*$/.exec(text) ?? [];
    if (fence === undefined) {
      if (ticks !== undefined) fence = { info, ticks, indent: indent.length, line: index + 2, code: [] };
    } else if (ticks?.startsWith(fence.ticks) && info === '') {
      blocks.push({ info: fence.info, line: fence.line, code: `${fence.code.join('\n')}\n` });
      fence = undefined;
    } else {
      fence.code.push(text.slice(Math.min(fence.indent, text.length - text.trimStart().length)));
    }
  }
  return blocks;
}

export function extractExamples(document: SourceFile): Example[] {
  return parseCodeBlocks(document)
    .filter(({ info }) => info === 'ts' || info === 'ts run')
    .map(({ info, line, code }) => ({ path: document.path, line, code, run: info === 'ts run' }));
}

export function checkExamples(examples: readonly Example[]): Violation[] {
  if (examples.length === 0) return [];
  // The scratch folder is inside this package, so that examples can import the published packages, which this
  // package depends on.
  const scratchRoot = join(packageFolder, '.examples');
  mkdirSync(scratchRoot, { recursive: true });
  const scratch = mkdtempSync(join(scratchRoot, 'run-'));
  try {
    const files = examples.map((example, index) => writeExample(scratch, example, index));
    const typeErrors = typeCheck(scratch, examples, files);
    if (typeErrors.length > 0) return typeErrors;
    return examples.flatMap((example, index) => (example.run ? runExample(example, files[index] ?? '') : []));
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Pads the file with empty lines, so that its line numbers match the document's. */
function writeExample(scratch: string, example: Example, index: number): string {
  const file = join(scratch, `example-${index}.ts`);
  writeFileSync(file, '\n'.repeat(example.line - 1) + example.code);
  return file;
}

function typeCheck(scratch: string, examples: readonly Example[], files: readonly string[]): Violation[] {
  // Users compile against the built declarations, not against the sources. With the other options, this is as
  // strict as `tsc --init`.
  const compilerOptions = { customConditions: [], declaration: true, noUncheckedSideEffectImports: true };
  const config = { extends: '@smalti/config/typescript/typecheck.json', compilerOptions, include: ['*.ts'] };
  writeFileSync(join(scratch, 'tsconfig.json'), JSON.stringify(config));
  const tsc = spawn(process.execPath, [TSC, '-p', scratch, '--pretty', 'false'], packageFolder);
  if (tsc.status === 0) return [];

  const violations: Violation[] = [];
  for (const text of tsc.stdout.split('\n')) {
    const [, name, line, message] = /(example-\d+\.ts)\((\d+),\d+\): (.*)$/.exec(text) ?? [];
    const example = examples[files.findIndex((file) => name !== undefined && file.endsWith(name))];
    if (example !== undefined && message !== undefined) {
      violations.push({ path: example.path, line: Number(line), message });
    }
  }
  if (violations.length === 0) throw new Error(`tsc failed: ${tsc.stdout}${tsc.stderr}`);
  return violations;
}

/** Runs the example's `file` in an empty directory, with free ports, and checks what it prints. */
export function runExample(example: Example, file: string): Violation[] {
  writeFileSync(file, withFreePorts(readFileSync(file, 'utf8')));
  const directory = mkdtempSync(join(tmpdir(), 'smalti-example-'));
  const result = spawn(process.execPath, [file], directory, runTimeoutMs);
  rmSync(directory, { recursive: true, force: true });
  if (result.status === 0) return checkOutput(example, result.stdout);
  const reason =
    result.signal === 'SIGTERM'
      ? `did not end within ${runTimeoutMs} ms`
      : `failed when it was run:\n${result.stderr}`;
  return [{ path: example.path, line: example.line, message: `the example ${reason}` }];
}

/** A comment such as `// prints "done"` states a whole line of the example's output. */
function checkOutput({ path, line, code }: Example, output: string): Violation[] {
  const printed = stripVTControlCharacters(output).split('\n');
  return code.split('\n').flatMap((text, index) => {
    const [, expected] = /\/\/ prints "(.*)"$/.exec(text) ?? [];
    if (expected === undefined || printed.includes(expected)) return [];
    return [
      { path, line: line + index, message: `the example did not print "${expected}", but:\n${output}` },
    ];
  });
}

/** Replaces an example's local ports with free ones. */
function withFreePorts(code: string): string {
  const ports = [...new Set([...code.matchAll(/127\.0\.0\.1:([1-9]\d*)/g)].map(([, port = '']) => port))];
  if (ports.length === 0) return code;
  const free = spawn(
    process.execPath,
    ['-e', FREE_PORTS_SCRIPT, String(ports.length)],
    packageFolder,
  ).stdout.split(' ');
  return code.replaceAll(
    /127\.0\.0\.1:([1-9]\d*)/g,
    (_, port: string) => `127.0.0.1:${free[ports.indexOf(port)]}`,
  );
}

/** A program that prints the requested number of free ports. */
const FREE_PORTS_SCRIPT = `
const { createServer } = require('node:net');
const servers = Array.from({ length: Number(process.argv[1]) }, () => createServer());
Promise.all(servers.map((each) => new Promise((done) => each.listen(0, '127.0.0.1', done)))).then(() => {
  process.stdout.write(servers.map((each) => each.address().port).join(' '));
  for (const each of servers) each.close();
});`;

function spawn(
  command: string,
  args: readonly string[],
  cwd: string,
  timeout?: number,
): SpawnSyncReturns<string> {
  const result = spawnSync(command, args, {
    cwd,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
    ...(timeout === undefined ? {} : { timeout }),
  });
  if (result.error !== undefined && result.signal === null) throw result.error;
  return result;
}
