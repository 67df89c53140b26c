import { statSync } from 'node:fs';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { describe, expect, it } from 'vitest';
import { buildImage, DEBIAN_IMAGE, IMAGE } from '../../processes/deploy/image.ts';
import { podman } from '../../processes/deploy/podman.ts';

const MIB = 1024 * 1024;
const SINGLE_NODE_ARGS = [
  'node',
  '--id=n1',
  '--bootstrap',
  '--listen=0.0.0.0:9001',
  '--resp=0.0.0.0:7001',
  '--http=0.0.0.0:8001',
  '--protected-mode',
  '--data=/data',
  '--key-file=/tmp/key',
];

describe('the image', needs('podman', 'runc', 'mmdebstrap', 'namespaces'), () => {
  it('is small, and runs a non-root node that has a health check and stops cleanly', {
    timeout: 600_000,
  }, async () => {
    await buildImage();
    const sizeOf = async (image: string): Promise<number> =>
      Number(await podman('image', 'inspect', '--format={{.Size}}', image));
    const baseBytes = (await sizeOf(DEBIAN_IMAGE)) + statSync(process.execPath).size;
    expect((await sizeOf(IMAGE)) - baseBytes).toBeLessThan(30 * MIB);
    expect(await podman('run', '--rm', '--network=none', IMAGE, '--version')).toMatch(
      /^\d+\.\d+\.\d+(-dev)?$/,
    );

    const name = `smalti-image-${process.pid}`;
    const script = `umask 077; head -c 32 /dev/urandom | base64 > /tmp/key; exec smalti ${SINGLE_NODE_ARGS.join(' ')}`;
    await podman(
      'run',
      '--detach',
      '--network=none',
      `--name=${name}`,
      '--read-only',
      '--entrypoint=["tini","-s","--","sh","-c"]',
      IMAGE,
      script,
    );
    try {
      await until('it is healthy', async () => (await podman('healthcheck', 'run', name)) !== 'unhealthy');
      expect(await podman('exec', name, 'id', '--user')).toBe('1000');
      expect(await podman('exec', name, 'stat', '--format=%U %a', '/data')).toBe('smalti 700');
      const importer = `echo "console.log(typeof (await import('smalti')).defineService)" > /tmp/a.mjs; node /tmp/a.mjs`;
      expect(await podman('exec', name, 'sh', '-c', importer)).toBe('function');
      await podman('stop', '--time=15', name);
      expect(await podman('inspect', '--format={{.State.ExitCode}}', name)).toBe('0');
    } finally {
      await podman('rm', '--force', '--time=0', '--volumes', name);
    }
  });
});
