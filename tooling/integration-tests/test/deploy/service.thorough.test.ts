import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { describe, expect, it } from 'vitest';
import { build, buildImage, DEPLOY_DIRECTORY, IMAGE } from '../../processes/deploy/image.ts';
import { podman } from '../../processes/deploy/podman.ts';

const MACHINE = 'localhost/smalti-machine';
const CONFIG = {
  id: 'n1',
  bootstrap: true,
  ...{ listen: '127.0.0.1:9001', resp: '127.0.0.1:7001', http: '127.0.0.1:8001' },
};

/** A machine with systemd, on which `smalti` is installed. */
async function buildMachine(): Promise<void> {
  await buildImage();
  const place = mkdtempSync(join(tmpdir(), 'smalti-machine-'));
  cpSync(join(DEPLOY_DIRECTORY, 'smalti.service'), join(place, 'smalti.service'));
  writeFileSync(join(place, 'node.json'), JSON.stringify(CONFIG));
  const lines = [
    `FROM ${IMAGE}`,
    'USER root',
    'RUN apt-get update && apt-get install --yes --no-install-recommends systemd systemd-sysv',
    'COPY node.json /etc/smalti/',
    'COPY smalti.service /etc/systemd/system/',
    'RUN cd /etc/smalti && \\',
    '  for name in group.key admin.token; do \\',
    '  head -c 32 /dev/urandom | base64 > $name && chown smalti $name && chmod 600 $name; done && systemctl enable smalti',
    'RUN echo SMALTI_PASSWORD=secret > /etc/smalti/smalti.env && chmod 600 /etc/smalti/smalti.env',
    'HEALTHCHECK NONE',
    'ENTRYPOINT ["/sbin/init"]',
  ];
  writeFileSync(join(place, 'Dockerfile'), lines.join('\n'));
  await build(MACHINE, place);
  rmSync(place, { recursive: true });
}

describe('the systemd unit', needs('podman', 'runc', 'mmdebstrap', 'namespaces'), () => {
  it('starts a node at boot, restarts it after a kill, and stops it cleanly', {
    timeout: 600_000,
  }, async () => {
    await buildMachine();
    const name = `smalti-machine-${process.pid}`;
    const does = (...command: string[]): Promise<string> => podman('exec', name, ...command);
    const property = (of: string): Promise<string> =>
      does('systemctl', 'show', '--value', `--property=${of}`, 'smalti');
    const ask =
      "fetch('http://127.0.0.1:8001/readyz').then(async (answer) => console.log(await answer.text()))";
    const ready = (): Promise<true> =>
      until('it is ready', async () => (await does('node', '-e', ask)).includes('"ready"') || null, 60_000);
    await podman('run', '--detach', `--name=${name}`, '--privileged', '--systemd=always', MACHINE);
    try {
      await ready();
      expect(await does('systemd-analyze', 'verify', 'smalti.service')).toBe('');
      const pid = await property('MainPID');
      await does('systemctl', 'kill', '--signal=KILL', 'smalti');
      await until('it is another process', async () => !['0', pid].includes(await property('MainPID')));
      await ready();
      await does('systemctl', 'stop', 'smalti');
      expect([await property('Result'), await property('ExecMainStatus')]).toEqual(['success', '0']);
    } catch (error) {
      throw new Error(`${(error as Error).message}\n${await does('journalctl', '--no-pager', '--lines=60')}`);
    } finally {
      await podman('rm', '--force', '--time=0', '--volumes', name);
    }
  });
});
