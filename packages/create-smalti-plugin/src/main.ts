import { relative } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { parseArgs } from 'node:util';
import { createPlugin } from './create-plugin.ts';
import { KINDS, kinds, parseKind } from './kinds.ts';

const usage = `usage: npm create smalti-plugin [NAME] -- [${kinds.map((kind) => `--${kind}`).join(' | ')}]

  NAME   the folder to create, or the package name: my-storage, @me/my-storage

${kinds.map((kind) => `  --${kind.padEnd(17)} ${KINDS[kind].title}`).join('\n')}

Missing arguments are prompted for.
`;

try {
  await main();
} catch (error) {
  process.stderr.write(`create-smalti-plugin: ${(error as Error).message.split('. ')[0]}\n`);
  process.exitCode = 1;
}

async function main(): Promise<void> {
  const flags = Object.fromEntries(kinds.map((kind) => [kind, { type: 'boolean' as const }]));
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { ...flags, help: { type: 'boolean', short: 'h' } },
  });
  if (values.help === true) {
    process.stdout.write(usage);
    return;
  }
  const chosen = kinds.filter((kind) => (values as Readonly<Record<string, unknown>>)[kind] === true);
  if (chosen.length > 1) throw new Error(`choose only one kind of plugin: --${chosen.join(', --')}`);
  if (positionals.length > 1) throw new Error(`expected one name, but got: ${positionals.join(' ')}`);
  const kind =
    chosen[0] ??
    parseKind(await prompt(`Which kind of plugin: ${kinds.join(', ')}?`, `--${kinds.join(', --')}`));
  const place = positionals[0] ?? (await prompt('Package name?', 'its name'));
  const folder = relative(process.cwd(), createPlugin({ kind, place }));
  process.stdout.write(`\n${folder} contains a working ${kind} plugin. Run its tests, then adapt it:

  cd ${folder}
  npm install
  npm test

After the install, the guide is in node_modules/@smalti/core/${KINDS[kind].guide}.\n`);
}

/** @param missing the argument to name in the error if there is no terminal to prompt on. */
async function prompt(question: string, missing: string): Promise<string> {
  if (!process.stdin.isTTY) throw new Error(`cannot prompt without a terminal: give ${missing}`);
  const terminal = createInterface({ input: process.stdin, output: process.stdout });
  try {
    return (await terminal.question(`${question} `)).trim();
  } finally {
    terminal.close();
  }
}
