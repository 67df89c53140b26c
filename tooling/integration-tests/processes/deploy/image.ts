import { cpSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { hasImage, podman, run } from './podman.ts';

const root = join(import.meta.dirname, '..', '..', '..', '..');
/** The directory of the deployment files. */
export const DEPLOY_DIRECTORY = join(root, 'apps', 'node-cluster', 'deploy');
export const IMAGE = 'localhost/smalti';

export const DEBIAN_IMAGE = 'docker.io/library/debian:bookworm-slim';
const NODE_IMAGE = 'docker.io/library/node:26-bookworm-slim';
/** The path of Debian's trusted CA certificates. */
const CA_BUNDLE = '/etc/ssl/certs/ca-certificates.crt';

/** Builds an image from this repository, by default the one with the `smalti` command. */
export async function buildImage(tag = IMAGE, file = join(DEPLOY_DIRECTORY, 'Dockerfile')): Promise<void> {
  await buildBaseImages();
  await build(tag, root, `--file=${file}`, `--ignorefile=${file}.dockerignore`);
}

export async function build(tag: string, context: string, ...more: readonly string[]): Promise<void> {
  const place = mkdtempSync(join(tmpdir(), 'smalti-npm-'));
  try {
    // If this machine uses a registry mirror, the build must use it too.
    const settings = join(place, 'npmrc');
    const registry = await run('npm', ['config', 'get', 'registry']);
    writeFileSync(settings, `registry=${registry}\ncafile=${CA_BUNDLE}\n`);
    const volumes = [`--volume=${settings}:/root/.npmrc:ro`, `--volume=${CA_BUNDLE}:${CA_BUNDLE}:ro`];
    await podman('build', '--format=docker', '--network=host', `--tag=${tag}`, ...volumes, ...more, context);
  } finally {
    rmSync(place, { recursive: true });
  }
}

/**
 * Builds any missing base images from Debian's packages and the current Node.js, so that no image registry is
 * needed.
 */
async function buildBaseImages(): Promise<void> {
  const place = mkdtempSync(join(tmpdir(), 'smalti-image-'));
  try {
    if (!hasImage(DEBIAN_IMAGE)) {
      const system = join(place, 'debian.tar');
      await run('mmdebstrap', ['--variant=minbase', 'bookworm', system]);
      await podman('import', system, DEBIAN_IMAGE);
      rmSync(system);
    }
    if (!hasImage(NODE_IMAGE)) await buildNodeImage(place);
  } finally {
    rmSync(place, { recursive: true, force: true });
  }
}

async function buildNodeImage(place: string): Promise<void> {
  cpSync(process.execPath, join(place, 'node'));
  const npm = dirname(dirname(realpathSync(await run('which', ['npm']))));
  cpSync(npm, join(place, 'npm'), { recursive: true, dereference: true });
  const lines = [
    `FROM ${DEBIAN_IMAGE}`,
    'RUN apt-get update && apt-get install --yes --no-install-recommends libatomic1',
    'COPY node /usr/local/bin/node',
    'COPY npm /usr/local/lib/node_modules/npm',
    'RUN cd /usr/local/bin && for name in npm npx; do ln -s ../lib/node_modules/npm/bin/$name-cli.js $name; done',
  ];
  writeFileSync(join(place, 'Dockerfile'), lines.join('\n'));
  await build(NODE_IMAGE, place);
}
