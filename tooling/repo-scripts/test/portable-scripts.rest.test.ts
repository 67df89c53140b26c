import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { FreshMachine } from '../src/machine.ts';
import { root } from '../src/turbo.ts';

const read = (path: string) => readFileSync(join(root, path), 'utf8');

it('no script uses syntax that cmd.exe lacks', () => {
  const manifests = globSync(['package.json', '{packages,apps,tooling}/*/package.json'], { cwd: root });
  const scripts = manifests.flatMap((path) => Object.values<string>(JSON.parse(read(path)).scripts ?? {}));
  expect(scripts.filter((script) => /[$'`;]|(^|&& )(\w+=|(exec|rm|cp|export) )/.test(script))).toEqual([]);
});

describe('a program that a root script launches', () => {
  // The run.js of this folder launches a program that prints the first signal, and exits with code 7.
  const clone = mkdtempSync(join(tmpdir(), 'smalti clone '));
  mkdirSync(join(clone, 'tooling/repo-scripts/src'), { recursive: true });
  const program = `
    for (const signal of ['SIGINT', 'SIGTERM'])
      process.on(signal, () => process.stdout.write(signal, () => process.exit(7)));
    console.log(JSON.stringify(process.argv.slice(1)));
    setTimeout(() => {}, 30_000);`;
  writeFileSync(
    join(clone, 'tooling/repo-scripts/src/run.js'),
    `import { replaceProcess } from '${pathToFileURL(join(root, 'tooling/repo-scripts/src/replace-process.ts'))}';
     Object.defineProperty(process, 'platform', { value: process.env.PLATFORM });
     replaceProcess(['--eval', ${JSON.stringify(program)}, ...process.argv.slice(2)], process.env);`,
  );
  const scripts = { start: 'node tooling/repo-scripts/src/run.js start' };
  writeFileSync(join(clone, 'package.json'), JSON.stringify({ type: 'module', scripts }));
  afterAll(() => rmSync(clone, { recursive: true }));

  it.each([
    // SIGTERM ends the shell between pnpm and the program, so pnpm cannot learn the exit code.
    { platform: 'linux', signal: 'SIGTERM', receiver: 'pnpm', exit: [null, 'SIGTERM'] },
    { platform: 'linux', signal: 'SIGINT', receiver: 'the process group', exit: [7, null] },
    { platform: 'win32', signal: 'SIGINT', receiver: 'the process group', exit: [7, null] },
  ] as const)(
    'on $platform, receives $signal sent to $receiver',
    async ({ platform, signal, receiver, exit }) => {
      const pnpm = spawn('pnpm', ['--silent', 'start', "it's $HOME"], {
        cwd: clone,
        env: { PATH: process.env.PATH, HOME: process.env.HOME, PLATFORM: platform },
        detached: true,
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      const [line] = await once(pnpm.stdout, 'data');
      const [received, closed] = [once(pnpm.stdout, 'data'), once(pnpm, 'close')];
      process.kill((receiver === 'pnpm' ? 1 : -1) * Number(pnpm.pid), signal);
      expect(String(await received)).toMatch(signal);
      expect(await closed).toEqual(exit);
      expect(JSON.parse(line)).toEqual(['start', "it's $HOME"]);
    },
  );
});

describe('the clean environment', () => {
  afterEach(() => vi.unstubAllEnvs());

  it("keeps the user's registry, proxy and CA settings, and nothing that turns off certificate checks", () => {
    const kept = {
      NODE_EXTRA_CA_CERTS: '/dev/null',
      HTTPS_PROXY: 'http://127.0.0.1:1',
      npm_config_registry: 'https://mirror.invalid/',
    };
    const dropped = { NODE_TLS_REJECT_UNAUTHORIZED: '0', npm_config_strict_ssl: 'false', SMALTI_KEY: 'key' };
    for (const [name, value] of Object.entries({ ...kept, ...dropped })) vi.stubEnv(name, value);
    using machine = new FreshMachine('environment');
    expect(machine.env).toMatchObject(kept);
    for (const name of Object.keys(dropped)) expect(machine.env).not.toHaveProperty(name);
  });
});
