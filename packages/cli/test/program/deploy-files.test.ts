import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NodeSettings } from '@smalti/node/internal';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { runProgram } from '../../src/program/program.ts';

const FOLDER = new URL('../../../../apps/node-cluster/deploy/', import.meta.url);
const read = (name: string): string => readFileSync(new URL(name, FOLDER), 'utf8');
let directory: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'smalti-deploy-'));
  for (const name of ['group.key', 'admin.token', 'password'])
    writeFileSync(join(directory, name), 'k'.repeat(32));
});

afterEach(() => vi.unstubAllEnvs());
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/**
 * Returns the arguments that a shell passes to the program. The key and token are in a folder of this test.
 */
function splitArguments(script: string, env: Readonly<Record<string, string>>): string[] {
  const own = script.replaceAll('/key/', `${directory}/`).replace('exec smalti', 'smalti');
  const shell = `smalti() { printf '%s\\n' "$@"; }; ${own}`;
  const { stdout, stderr } = spawnSync('sh', ['-c', shell], { encoding: 'utf8', env });
  expect(stderr).toBe('');
  return stdout.trim().split('\n');
}

/** Returns the settings that the program parses from these arguments. */
async function parseSettings(words: readonly string[]): Promise<NodeSettings> {
  let found: NodeSettings | undefined;
  const never = (): never => {
    throw new Error('it is no node');
  };
  const others = {
    start: never,
    admin: never,
    backup: never,
    verify: never,
    restore: never,
    recover: never,
    forget: never,
    dump: never,
    bench: never,
    copy: never,
    doctor: never,
    watch: never,
  };
  const reported: string[] = [];
  const node = async (settings: NodeSettings): Promise<number> => {
    found = settings;
    return 0;
  };
  const output = { out: (text: string) => reported.push(text), error: (text: string) => reported.push(text) };
  await runProgram(words, { node, ...others }, output);
  if (found === undefined) throw new Error(reported.join(''));
  return found;
}

const PORTS = { listen: '0.0.0.0:9001', resp: '0.0.0.0:7001', http: '0.0.0.0:8001', data: '/data' };

describe('the deployment files', () => {
  it('make Kubernetes start three nodes that bootstrap a group, and more that join it', async () => {
    const documents = parseAllDocuments(read('kubernetes.yaml')).map((each) => each.toJS());
    const [container] = documents.find(({ kind }) => kind === 'StatefulSet').spec.template.spec.containers;
    const settings = (id: string, ips = '10.0.0.5') =>
      parseSettings(splitArguments(container.args[0], { POD: id, POD_IPS: ips }));
    const peers = Object.fromEntries([0, 1, 2].map((i) => [`smalti-${i}`, `smalti-${i}.smalti:9001`]));
    expect(await settings('smalti-1')).toMatchObject({ id: 'smalti-1', peers, join: [], ...PORTS });
    const more = {
      id: 'smalti-10',
      join: Object.values(peers),
      advertise: 'smalti-10.smalti:9001',
    };
    const joining = await settings('smalti-10');
    expect(joining).toMatchObject(more);
    expect(joining).toHaveProperty('peers', {});
    for (const ips of ['fd00::5', '10.0.0.5,fd00::5']) {
      expect(await settings('smalti-1', ips)).toMatchObject({
        listen: '[::]:9001',
        resp: '[::]:7001',
        http: '[::]:8001',
      });
    }
    const services = documents.filter(({ kind }) => kind === 'Service');
    expect(services.map(({ spec }) => spec.ipFamilyPolicy)).toEqual(['PreferDualStack', 'PreferDualStack']);
  });

  it('make Docker start three nodes that bootstrap a group', async () => {
    const { services } = parse(read('compose.yaml'), { merge: true });
    const nodes = Object.entries<{ hostname: string; entrypoint: string[] }>(services).slice(1);
    const peers = Object.fromEntries(nodes.map(([name]) => [name, `${name}:9001`]));
    for (const [name, { hostname, entrypoint }] of nodes) {
      const script = entrypoint.at(-1)?.replaceAll('$$', '$') ?? '';
      expect(await parseSettings(splitArguments(script, { HOSTNAME: hostname }))).toMatchObject({
        id: name,
        peers,
        ...PORTS,
      });
    }
    expect(nodes).toHaveLength(3);
  });

  it.each([
    [{}, 'k'.repeat(32)],
    [{ SMALTI_PASSWORD: 'my own' }, 'my own'],
  ])('make Docker give a node with the variables %j the password %j', (env, password) => {
    const { entrypoint } = parse(read('compose.yaml'), { merge: true }).services.n1;
    const script = entrypoint
      .at(-1)
      .replaceAll('$$', '$')
      .replace(/exec smalti.*/, 'printenv SMALTI_PASSWORD');
    expect(splitArguments(script, env)).toEqual([password]);
  });

  it.each([
    [
      'kubernetes.yaml',
      /secret generic (\S+) \\\n.*SMALTI_PASSWORD[\s\S]*envFrom: .*secretRef: { name: \1 }/,
    ],
    ['smalti.service', /needs the file (\S+),[\s\S]*\nEnvironmentFile=\1\n/],
    [
      'compose.yaml',
      /\n {2}environment:\n {4}- SMALTI_PASSWORD\n {4}- SMALTI_ARCHIVE\n {4}- SMALTI_CONFIRM_EMPTY_START\n {4}- AWS_ACCESS_KEY_ID\n/,
    ],
  ])('pass the archive and the password that %s shows to the node', async (name, wiring) => {
    expect(read(name)).toMatch(wiring);
    for (const [, variable = '', value] of read(name).matchAll(/^#.*\b(SMALTI_\w+)=['"]?([^'"\n]+)/gm))
      vi.stubEnv(variable, value);
    const flags = '--id=n1 --bootstrap --listen=9001 --http=8001 --data=/data --key-file=/key/group.key';
    expect(await parseSettings(splitArguments(`smalti node ${flags}`, {}))).toMatchObject({
      archive: 's3://backups/orders?region=eu-west-1',
      passwords: [expect.any(String)],
    });
  });

  it('start every node below an init, also where they replace the entry point', () => {
    const documents = parseAllDocuments(read('kubernetes.yaml')).map((each) => each.toJS());
    const commands: string[][] = [
      JSON.parse(/^ENTRYPOINT (.*)/m.exec(read('Dockerfile'))?.[1] ?? ''),
      parse(read('compose.yaml'), { merge: true }).services.n1.entrypoint,
      documents.find(({ kind }) => kind === 'StatefulSet').spec.template.spec.containers[0].command,
    ];
    for (const command of commands) expect(command.slice(0, 3)).toEqual(['tini', '-s', '--']);
  });

  it('make Docker build the image once, and never pull it', () => {
    const { services } = parse(read('compose.yaml'), { merge: true });
    const sources = Object.values<{ build?: object; pull_policy: string }>(services).map((each) => [
      each.build !== undefined,
      each.pull_policy,
    ]);
    expect(sources).toEqual([[true, 'build'], ...Array(3).fill([false, 'never'])]);
  });

  it('make systemd start a node with the configuration that they show', async () => {
    const unit = read('smalti.service');
    const config = join(directory, 'node.json');
    writeFileSync(config, /^# {3}(\{.*?^# {3}\})$/ms.exec(unit)?.[1]?.replaceAll(/^#/gm, '') ?? '');
    const command = /^ExecStart=smalti (.*?[^\\])$/ms.exec(unit)?.[1] ?? '';
    const line = command.replaceAll('\\\n', '').replaceAll('/etc/smalti', directory);
    const settings = await parseSettings(line.split(/\s+/));
    expect(settings).toMatchObject({ id: 'n1', listen: '10.0.0.1:9001', data: '/var/lib/smalti' });
    expect(Object.keys(settings.peers)).toEqual(['n1', 'n2', 'n3']);
  });
});
