/**
 * Runs commands in a real process, because Vitest replaces the module loader whose errors are tested here.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';

const root = realpathSync(mkdtempSync(join(tmpdir(), 'smalti errors (1) ')));
const sourceOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);
const MACHINE = sourceOf('../../../machine/src/index.ts');

/** Each config module imports the first file. The mistake is in line 2 of the last file. */
const MISTAKES: Record<string, Record<string, string>> = {
  'TypeScript syntax': { 'a.ts': 'export const a = {\n  b: 1,,\n};' },
  'TypeScript that Node.js cannot strip': { 'a.ts': '\nenum A { b }' },
  'TypeScript that only V8 refuses': { 'a.ts': 'let a: number;\nlet a: string;' },
  'ESM syntax': { 'a.mjs': "import './b.mjs';", 'b.mjs': 'export const a = {\n  b: 1,,\n};' },
  'ESM syntax behind import()': { 'a.mjs': "await import('./b.mjs');", 'b.mjs': '\nexport const = 1;' },
  'ESM syntax behind require': { 'a.cjs': "require('./b.mjs');", 'b.mjs': '\nexport const = 1;' },
  'CommonJS syntax': { 'a.cjs': 'exports.a = {\n  b: 1,,\n};' },
  'JSON syntax': { 'a.mjs': "import './b.json' with { type: 'json' };", 'b.json': '{\n"a":,\n}' },
  'JSON syntax behind require': { 'a.cjs': "require('./b.json');", 'b.json': '{\n"a": 1 "b"\n}' },
  'JSON.parse of a bad text': { 'a.mjs': "\nJSON.parse('{');" },
  'a missing file': { 'a.ts': "// import './b.ts';\nimport './b.ts';" },
  'a missing extension': { 'b.ts': "import './a.ts';", 'a.ts': "import './b.ts';\nimport './b';" },
  'a missing file behind require': { 'a.cjs': "\nrequire('./b');" },
  'a missing package': { 'a.ts': "import 'node:fs';\nimport '@no/such/path';" },
  'a missing built-in module': { 'a.mjs': "\nimport 'node:nothing';" },
  'a path that a package does not export': { 'a.mjs': "import 'deep';\nimport 'deep/hidden';" },
  'a missing export': { 'a.ts': "\nimport { nothing } from 'node:fs'; nothing();" },
  'a directory': { 'a.mjs': "\nimport '../node_modules';" },
  'an unknown extension': { 'a.mjs': "\nimport '../page.tsx';" },
  'a missing import attribute': { 'a.mjs': "\nimport '../package.json';" },
  'an exception': { 'a.ts': 'const a: any = undefined;\na.trim();' },
  'an exception in CommonJS': { 'a.cjs': "\nthrow new Error('no key');" },
  'a rejection': { 'a.mjs': "import { readFile } from 'node:fs/promises';\nawait readFile('nothing');" },
  'an exception deep in a library': { 'a.mjs': "import { fail } from 'deep';\nfail(30);" },
  'an invalid declaration': {
    'a.ts': `import { defineService } from ${MACHINE};\ndefineService({ name: 7 });`,
  },
};

/** These config modules load, and a function in line 2 throws later. */
const FUNCTIONS = {
  machine: 'export default { machine: () =>\nnothing() };',
  strategy: 'export default { plugins: { strategies: [() =>\nnothing()] } };',
};

const NODE = [
  'node',
  '--id',
  'n1',
  '--bootstrap',
  '--listen',
  '127.0.0.1:0',
  '--key-file',
  'key',
  '--data',
  'd',
];
const COMMANDS = [
  NODE,
  ['start'],
  ...['doctor', 'backup', 'dump', 'verify', 'restore', 'recover', 'forget'].map((name) => [name, 'a']),
];

const MAIN = `
import { runProgram } from ${sourceOf('../../src/program/program.ts')};
import { runStart } from ${sourceOf('../../src/start/run-start.ts')};
const lines = {};
for (const [name, args] of Object.entries(JSON.parse(process.argv[2]))) {
  const output = { out() {}, error: (text) => (lines[name] = text) };
  await runProgram(args, { start: (settings) => runStart(settings, [], output) }, output);
}
console.log(JSON.stringify(lines));
`;

function write(path: string, text: string): string {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
  return path;
}

/** The output of each run, by the name of its case. */
let lines: Record<string, string>;

beforeAll(async () => {
  write('package.json', '{ "type": "module" }');
  write('page.tsx', '');
  write('node_modules/deep/package.json', '{ "type": "module", "exports": "./index.js" }');
  write('node_modules/deep/index.js', 'export const fail = (n) => (n === 0 ? nothing() : fail(n - 1));');
  const runs: Record<string, string[]> = {};
  const add = (name: string, config: string, command = ['start']): void => {
    runs[name] = [...command, '--config', write(`${name}/config.mjs`, config)];
  };
  for (const [name, files] of Object.entries(MISTAKES)) {
    for (const [file, text] of Object.entries(files)) write(`${name}/${file}`, text);
    add(name, `import './${Object.keys(files)[0]}';\nexport default {};`);
  }
  for (const [name, config] of Object.entries(FUNCTIONS)) add(name, config);
  for (const command of COMMANDS) add(command[0] ?? '', '\nexport default {,};', command);
  add('text', "throw 'no key';");
  add('object', "throw { headers: { authorization: 'secret' }, message: { token: 'secret' } };");
  add('message', "throw { headers: { authorization: 'secret' }, message: 'refused' };");
  const args = [
    '--conditions=@smalti/source',
    '--no-warnings',
    write('main.mjs', MAIN),
    JSON.stringify(runs),
  ];
  lines = JSON.parse((await promisify(execFile)(process.execPath, args, { cwd: root })).stdout);
}, 60_000);

afterAll(() => rmSync(root, { recursive: true }));

it.each(Object.entries(MISTAKES))('names the file and the line of %s', (name, files) => {
  expect(lines[name]).toContain(`(at ${join(root, name, Object.keys(files).at(-1) ?? '')}:2`);
});

it.each(Object.keys(FUNCTIONS))('names the line at which the function of a %s throws', (name) => {
  expect(lines[name]).toContain(`nothing is not defined (at ${join(root, name, 'config.mjs')}:2`);
});

it.each(COMMANDS)('%s names the line of a mistake in the config module itself', (name = '') => {
  expect(lines[name]).toContain(`(at ${join(root, name, 'config.mjs')}:2)`);
});

it('shows a thrown value that has no stack', () => {
  expect(lines.text).toContain("threw 'no key'. Throw an Error");
});

it.each([
  ['object', 'an object'],
  ['message', 'refused'],
])('hides the properties of a thrown object (%s)', (name, text) => {
  expect(lines[name]).toContain(`threw ${text}. Throw an Error`);
  expect(lines[name]).not.toContain('secret');
});
