import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import { composePath, needs } from '@smalti/config/requirements';
import { RespClient } from '@smalti/config/resp-client';
import { until } from '@smalti/config/until';
import { describe, expect, it } from 'vitest';
import { buildImage, DEPLOY_DIRECTORY } from '../../processes/deploy/image.ts';
import { run } from '../../processes/deploy/podman.ts';

const NODES = ['n1', 'n2', 'n3'];
const NEEDS = needs('compose', 'containerDns', 'podman', 'runc', 'mmdebstrap', 'namespaces');

describe('the Docker Compose file', NEEDS, () => {
  it('starts a new group, and restarts it with its data', { timeout: 600_000 }, async () => {
    await buildImage();
    const place = mkdtempSync(join(tmpdir(), 'smalti-compose-'));
    const socket = join(place, 'podman.sock');
    // Podman's API service stands in for Docker.
    const service = spawn('podman', ['system', 'service', '--time=0', `unix://${socket}`], {
      stdio: 'ignore',
    });
    const ports = await freePorts(NODES.length);
    const own = NODES.map((name, i) => `  ${name}: { ports: !override ["127.0.0.1:${ports[i]}:7001"] }`);
    writeFileSync(join(place, 'ports.yaml'), ['services:', ...own].join('\n'));
    const files = [join(DEPLOY_DIRECTORY, 'compose.yaml'), join(place, 'ports.yaml')].map(
      (file) => `--file=${file}`,
    );
    const env = { ...process.env, DOCKER_HOST: `unix://${socket}` };
    const compose = (...args: string[]): Promise<string> =>
      run(
        composePath() ?? 'docker-compose',
        [...files, `--project-name=smalti-${process.pid}`, ...args],
        env,
      );
    const ask = (port: number | undefined, ...words: string[]): Promise<unknown> =>
      until(
        words.join(' '),
        async () => {
          const client = await RespClient.connect(`127.0.0.1:${port}`);
          const password = await compose('exec', '-T', 'n1', 'cat', '/key/password');
          const reply = await client
            .call('AUTH', password.trim())
            .then(() => client.call(...words))
            .finally(() => client.close());
          if (reply instanceof Error) throw reply;
          return reply;
        },
        60_000,
      );
    try {
      await until('podman answers', () => existsSync(socket));
      await compose('config', '--quiet');
      await compose('up', '--detach', '--no-build');
      expect(await ask(ports[0], 'SET', 'a', '1')).toBe('OK');
      await compose('down');
      await compose('up', '--detach', '--no-build');
      expect(String(await ask(ports[2], 'GET', 'a'))).toBe('1');
    } finally {
      await compose('down', '--volumes').catch(() => {});
      service.kill();
      rmSync(place, { recursive: true, force: true });
    }
  });
});
