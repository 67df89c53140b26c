import { execFileSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import {
  type Example,
  extractExamples,
  publishedPackages,
  readComments,
  readDocuments,
  readRepository,
  TSC,
} from '@smalti/repo-checks';
import { buildSync } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { publicManifest, stagePackages } from '../src/release/stage.ts';
import { bundleApp, installInto } from '../src/runtimes/bundles.ts';
import { root } from '../src/turbo.ts';

const home = mkdtempSync(join(tmpdir(), 'smalti-one-package-'));
const project = join(home, 'project');
const PNPM_STORE = 'node_modules/.pnpm/node_modules';
const run = (cwd: string, ...args: readonly string[]) =>
  execFileSync(process.execPath, args, { cwd, encoding: 'utf8' }).trim();

/** Links the libraries that a package of this repository uses into a project. */
function installLibraries(folder: string, into: string): void {
  const [source, modules] = [join(root, folder), join(into, 'node_modules')];
  const { dependencies, devDependencies } = JSON.parse(readFileSync(join(source, 'package.json'), 'utf8'));
  for (const name of Object.keys({ ...dependencies, ...devDependencies }).filter(
    (each) => !each.includes('smalti'),
  )) {
    if (existsSync(join(modules, name))) continue;
    mkdirSync(dirname(join(modules, name)), { recursive: true });
    symlinkSync(realpathSync(join(source, 'node_modules', name)), join(modules, name), 'junction');
  }
}

beforeAll(() => {
  run(root, 'tooling/repo-scripts/src/one-package.js');
  installInto(project);
}, 300_000);
afterAll(() => rmSync(home, { recursive: true, force: true }));

it('has the command', () => {
  const { bin, version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  expect(run(project, join('node_modules/smalti', bin.smalti), '--version')).toBe(version);
});

it('type-checks under node16, both imported and required', () => {
  const uses =
    'export const open: Promise<smalti.Smalti> = smalti.openSmalti();\nexport const cluster = testing.testCluster();\nexport const state = smalti.mapOf();\n// @ts-expect-error\nsmalti.openSmalti({ data: 1 });\n// @ts-expect-error\ns3.s3Archive({ url: 1 });';
  writeFileSync(
    join(project, 'a.cts'),
    `import smalti = require('smalti');\nimport testing = require('smalti/testing');\nimport s3 = require('smalti/s3');\n${uses}`,
  );
  writeFileSync(
    join(project, 'b.mts'),
    `import * as smalti from 'smalti';\nimport * as testing from 'smalti/testing';\nimport * as s3 from 'smalti/s3';\n${uses}`,
  );
  const options = [
    '--noEmit',
    '--declaration',
    '--strict',
    '--module',
    'node16',
    '--target',
    'es2023',
    '--types',
    'node',
    '--typeRoots',
    join(root, 'node_modules/@types'),
  ];
  expect(run(project, join(root, 'node_modules/typescript/bin/tsc'), ...options, 'a.cts', 'b.mts')).toBe('');
});

/** Puts the separate packages where they can import each other, but the project cannot import them. */
async function installSeparately(into: string): Promise<void> {
  const [store, repository] = [join(into, PNPM_STORE), readRepository()];
  const separate = publishedPackages(repository).filter(({ manifest }) => manifest.name !== 'smalti');
  await stagePackages(root, repository, join(store, '@smalti'), separate);
  renameSync(join(store, '@smalti/create-smalti-plugin'), join(store, 'create-smalti-plugin'));
}

describe('with the settings of tsc --init', { timeout: 180_000 }, () => {
  const typed = join(home, 'typed');
  const examples = [...readDocuments(root), ...readComments(root)].flatMap(extractExamples);
  const needsPackages = ({ code }: Example) => /'(@smalti\/|create-smalti-plugin)/.test(code);

  beforeAll(() => {
    installInto(typed);
    for (const folder of ['packages/smalti', 'tooling/repo-checks', 'apps/seats', 'apps/web-service'])
      installLibraries(folder, typed);
    writeFileSync(join(typed, 'package.json'), '{"type":"module"}');
    run(typed, TSC, '--init');
  }, 180_000);

  /**
   * Compiles the files and folders as one program, and returns the errors. The two added options are those
   * for Node.js.
   */
  function compile(...include: string[]): string {
    const compilerOptions = { types: ['node'], rewriteRelativeImportExtensions: true };
    writeFileSync(
      join(typed, 'program.json'),
      JSON.stringify({ extends: './tsconfig.json', compilerOptions, include }),
    );
    const { stdout, stderr } = spawnSync(process.execPath, [TSC, '-p', 'program.json', '--noEmit'], {
      cwd: typed,
      encoding: 'utf8',
    });
    return stdout + stderr;
  }

  /** Writes an example into the project with all its constants exported, and returns the name of the file. */
  function writeExample({ path, line, code }: Example): string {
    const file = `example-${path.replaceAll('/', '-')}-${line}.ts`;
    writeFileSync(
      join(typed, file),
      code.replaceAll(/^(?=const |function |async function |class )/gm, 'export '),
    );
    return file;
  }

  it('compiles the examples that need no other package of Smalti', () => {
    expect(compile(...examples.filter((each) => !needsPackages(each)).map(writeExample))).toBe('');
  });

  it('compiles the other examples, once their packages are installed', async ({ onTestFinished }) => {
    await installSeparately(typed);
    for (const name of ['@smalti', 'create-smalti-plugin']) {
      symlinkSync(join(typed, PNPM_STORE, name), join(typed, 'node_modules', name), 'junction');
      onTestFinished(() => unlinkSync(join(typed, 'node_modules', name)));
    }
    installLibraries('tooling/docs-examples', typed);
    const paths = ['src', 'test/library.test.ts', 'test/local-transport.rest.test.ts'].map(
      (each) => `tooling/docs-examples/${each}`,
    );
    for (const path of paths) cpSync(join(root, path), join(typed, path), { recursive: true });
    expect(compile(...paths, ...examples.filter(needsPackages).map(writeExample))).toBe('');
  });

  it('compiles the apps, and exports of every kind of value', () => {
    installLibraries('tooling/docs-examples', typed);
    const paths = [
      'apps/seats/src',
      'apps/seats/page',
      'apps/web-service/src',
      'tooling/docs-examples/src/service',
      'tooling/repo-scripts/programs/exported-values.mts',
    ];
    for (const path of paths) cpSync(join(root, path), join(typed, path), { recursive: true });
    expect(compile(...paths)).toBe('');
  });

  it.each([
    ['client', "(await entry.connectSmalti('')).map('').see('').then((seen) => seen.unchanged)"],
    ['react', 'entry.createHooks().useClient()'],
    ['testing', 'entry.testCluster()'],
    ['toolkit', 'entry.logReplay()'],
    ['s3', "entry.s3Archive({ url: '' })"],
  ])('compiles an export of a program that imports only smalti/%s', (name, value) => {
    writeFileSync(
      join(typed, 'alone.ts'),
      `import * as entry from 'smalti/${name}';\nexport const value = ${value};`,
    );
    expect(compile('alone.ts')).toBe('');
  });
});

it('has types for every entry point of every package under node10', { timeout: 180_000 }, async () => {
  const legacy = join(home, 'node10');
  const repository = readRepository();
  installInto(legacy);
  await installSeparately(legacy);
  for (const name of ['@smalti', 'create-smalti-plugin'])
    symlinkSync(join(legacy, PNPM_STORE, name), join(legacy, 'node_modules', name), 'junction');
  installLibraries('packages/smalti', legacy);
  const entries = publishedPackages(repository).flatMap((each) => {
    const { name, exports = {} } = publicManifest(repository, each);
    return Object.keys(exports as object).flatMap((entry) =>
      entry.endsWith('.json') ? [] : name + entry.slice(1),
    );
  });
  const imports = entries.map(
    (entry, i) => `import * as m${i} from '${entry}';\n// @ts-expect-error\nm${i}.missing;`,
  );
  const uses =
    "import { openSmalti } from 'smalti';\nexport const map = openSmalti().then((node) => node.map('a'));";
  writeFileSync(join(legacy, 'all.ts'), [...imports, uses].join('\n'));
  // TypeScript 7 has no node10, which is the default of TypeScript 5 for CommonJS. The site's TypeScript 6
  // still has it.
  const tsc = join(root, 'tooling/docs-site/node_modules/typescript/bin/tsc');
  const options =
    '--module commonjs --moduleResolution node10 --ignoreDeprecations 6.0 --target es2023 --types node';
  const args = [tsc, ...options.split(' '), '--noEmit', '--declaration', '--skipLibCheck', 'all.ts'];
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: legacy, encoding: 'utf8' });
  expect(stdout + stderr).toBe('');
});

it('compiles and runs the composed cluster of the guide', async () => {
  const guide = readFileSync(join(root, 'docs/toolkit/embedding.md'), 'utf8');
  let program = /^```ts run\n(.*?)^```$/ms.exec(guide)?.[1] ?? '';
  for (const port of [':9001', ':9002', ':9003']) program = program.replace(port, `:${await freePort()}`);
  writeFileSync(join(project, 'composed.mts'), program);
  const types = ['--types', 'node', '--typeRoots', join(root, 'node_modules/@types')];
  run(
    project,
    join(root, 'node_modules/typescript/bin/tsc'),
    '--strict',
    '--module',
    'node16',
    ...types,
    'composed.mts',
  );
  expect(run(project, 'composed.mjs')).toMatch(/^snapshot-sync fetched \d{5} bytes\nedit 99$/);
}, 120_000);

it('require and import give the same classes', () => {
  expect(
    run(
      project,
      '-e',
      "import('smalti').then((esm) => console.log(esm.SmaltiError === require('smalti').SmaltiError))",
    ),
  ).toBe('true');
});

it.each(['esm', 'cjs'] as const)(
  'works in an %s bundle of esbuild, with the servers and the dashboard',
  (format) => {
    expect(run(home, bundleApp(project, format, home))).toBe('works, disk calls: threads');
  },
);

it('works in a Worker', () => {
  expect(run(project, '-e', "new worker_threads.Worker('./app.mjs')")).toBe('works, disk calls: threads');
});

it('bundles smalti/client for browsers, with no imports left', () => {
  const program = `import { build } from 'rolldown';
    const { output } = await build({ input: './dist/esm/client.js', platform: 'browser', write: false });
    const chunks = output.map(({ fileName }) => fileName);
    console.log(JSON.stringify(output.flatMap(({ imports = [] }) => imports).filter((name) => !chunks.includes(name))));`;
  expect(run(root, '--input-type=module', '-e', program)).toBe('[]');
});

it.each(['--experimental-require-module', '--no-experimental-require-module'])(
  'has smalti/s3 (%s), which names the package that a role needs',
  (flag) => {
    const program = `const { openS3Archive, s3Archive } = require('smalti/s3');
      console.log(s3Archive({ url: 's3://b/x?auth=role' }).location);
      openS3Archive({ url: 's3://b?auth=role' }).catch((error) => console.log(error.message));`;
    expect(run(project, flag, '-e', program)).toMatch(
      /^s3:\/\/b\/x\n.*npm install @aws-sdk\/credential-provider-node/,
    );
  },
);

it('can be bundled from its CommonJS files without the optional packages', () => {
  const entryPoints = [join(project, 'node_modules/smalti/dist/cjs/index.cjs')];
  expect(buildSync({ entryPoints, bundle: true, platform: 'node', write: false }).errors).toEqual([]);
});

describe('the adapters', () => {
  const modules = join(project, 'node_modules');
  const program = readFileSync(join(import.meta.dirname, '../programs/adapters.mts'), 'utf8');
  const tsc = (module: string, file: string) =>
    run(
      project,
      join(root, 'node_modules/typescript/bin/tsc'),
      ...['--noEmit', '--strict', '--skipLibCheck', '--module', module, '--types', 'node', file],
    );

  beforeAll(() => {
    const [tarball, installed] = [join(home, 'adapters.tgz'), join(modules, '@smalti/adapters')];
    execFileSync('pnpm', ['pack', '--out', tarball], { cwd: join(root, 'packages/adapters') });
    mkdirSync(installed, { recursive: true });
    execFileSync('tar', ['-xzf', tarball, '-C', installed, '--strip-components=1']);
  });

  it.each(['smalti', '@smalti/adapters'])('of %s need no framework of another adapter', (name) => {
    const {
      dependencies = {},
      peerDependencies,
      peerDependenciesMeta,
    } = JSON.parse(readFileSync(join(modules, name, 'package.json'), 'utf8'));
    const required = Object.keys(peerDependencies).filter((each) => !peerDependenciesMeta[each]?.optional);
    expect([dependencies, required]).toEqual([{}, []]);
    const prefix = name === 'smalti' ? 'smalti/adapters' : name;
    const imports = ['keyv', 'fastify-session', 'express-rate-limit'].map(
      (each) => `require('${prefix}/${each}');`,
    );
    run(project, '-e', imports.join(''));
  });

  it.each(['smalti/adapters', '@smalti/adapters'])(
    'of %s work, with types that fit their frameworks',
    (prefix) => {
      installLibraries('packages/smalti', project);
      writeFileSync(join(project, 'adapters.mts'), program.replaceAll('smalti/adapters', prefix));
      expect(tsc('nodenext', 'adapters.mts')).toBe('');
      expect(run(project, 'adapters.mts')).toBe('works');
    },
  );

  it('work as CommonJS, on the copies of the frameworks that the program has', () => {
    installLibraries('packages/smalti', project);
    const names = ['express-rate-limit', 'express-session', 'fastify-session', 'keyv', 'socket.io'];
    const typed = names.map(
      (name, i) => `import a${i} = require('smalti/adapters/${name}');\n// @ts-expect-error\na${i}.missing;`,
    );
    writeFileSync(join(project, 'adapters.cts'), typed.join('\n'));
    expect(tsc('node16', 'adapters.cts')).toBe('');
    const script = `
      const [, sessions, , , sockets] = ${JSON.stringify(names)}.map((name) => require('smalti/adapters/' + name));
      require('smalti').openSmalti({ logger: { error: console.error } }).then(async (smalti) => {
        const io = new (require('socket.io').Server)({ adapter: sockets.createAdapter(smalti, { onError() {} }) });
        console.log(new sessions.SmaltiSessionStore(smalti) instanceof require('express-session').Store,
          io.of('/').adapter instanceof require('socket.io-adapter').Adapter);
        await smalti.close();
      });`;
    expect(run(project, '--no-experimental-require-module', '-e', script)).toBe('true true');
  });
});

/** Each of these names is defined only in the HTTP, RESP, CLI or metrics code. */
const OPTIONAL = [
  'CommanderError',
  'Hono',
  'HttpServer',
  'NodeMetrics',
  'RespServer',
  'WebSocketServer',
  'allMetrics',
  'collectDefaultMetrics',
];

/** Runs a program, and returns the names in `OPTIONAL` that are defined by the modules it loads. */
function loadedBy(program: string): string[] {
  const hooked = `
    import { registerHooks } from 'node:module';
    let loaded = '';
    registerHooks({ load(url, context, next) {
      const module = next(url, context);
      loaded += module.source;
      return module;
    } });
    const { openSmalti } = await import('smalti');
    ${program};
    const defines = (name) => new RegExp('(class|var|const|function) ' + name + '[ (]').test(loaded);
    console.log(JSON.stringify(${JSON.stringify(OPTIONAL)}.filter(defines)));`;
  return JSON.parse(run(project, '--input-type=module', '-e', hooked));
}

it('loads no HTTP, RESP, CLI or metrics code unless a port is opened', () => {
  expect(loadedBy("await (await openSmalti({ data: 'data' })).close()")).toEqual([]);
  expect(
    loadedBy(
      "await (await openSmalti({ inMemory: true, http: '127.0.0.1:0', redis: '127.0.0.1:0' })).close()",
    ),
  ).toEqual(['Hono', 'HttpServer', 'NodeMetrics', 'RespServer', 'allMetrics']);
});
