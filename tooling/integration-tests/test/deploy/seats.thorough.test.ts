import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { needs } from '@smalti/config/requirements';
import { expect, it, onTestFinished } from 'vitest';
import { buildImage } from '../../processes/deploy/image.ts';
import { podman } from '../../processes/deploy/podman.ts';

const ROOT = join(import.meta.dirname, '../../../..');
const DOCKERFILE = join(ROOT, 'apps/seats/Dockerfile');
const IMAGE = 'localhost/seats';
const CONNECT = `
  import { connectService, issueTicket } from 'smalti';
  const grants = { commands: true, queries: true };
  const ticket = await issueTicket({ key: process.env.SMALTI_TICKET_KEY, subject: 'Ada', grants });
  await using client = await connectService('127.0.0.1:8001', { ticket, timeoutMs: 60_000 });`;

it("the recipe for a service's image is the last stage of the seat example", () => {
  const stage = readFileSync(DOCKERFILE, 'utf8').split('\n\n').at(-1)?.replaceAll('--from=project ', '');
  expect(readFileSync(join(ROOT, 'docs/services/running.md'), 'utf8')).toContain(stage);
});

it('the image of the seat example books a seat without root, and keeps it through a clean restart', {
  ...needs('podman', 'runc', 'mmdebstrap', 'namespaces'),
  timeout: 900_000,
}, async () => {
  await buildImage(IMAGE, DOCKERFILE);
  const name = `smalti-seats-${process.pid}`;
  const secrets = ['PASSWORD', 'TICKET_KEY'].map((each) => `--env=SMALTI_${each}=${each.repeat(16)}`);
  const flags = [
    '--id=n1',
    '--bootstrap',
    '--listen=127.0.0.1:9001',
    '--http=0.0.0.0:8001',
    '--key-file=/group.key',
  ];
  const folder = mkdtempSync(join(tmpdir(), 'smalti-seats-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'group.key'), 'k'.repeat(32));
  onTestFinished(async () => void (await podman('rm', '--force', '--time=0', '--volumes', name)));
  await podman(
    'run',
    '--detach',
    '--network=none',
    '--read-only',
    `--name=${name}`,
    `--volume=${folder}/group.key:/group.key:ro`,
    ...secrets,
    IMAGE,
    ...flags,
  );
  const runClient = (code: string) =>
    podman('exec', name, 'node', '--input-type=module', '--eval', CONNECT + code);

  const code = await runClient(
    "await client.commands.hold('A1'); console.log(await client.commands.book(['A1']));",
  );
  await expect
    .poll(() => podman('logs', name), { timeout: 30_000 })
    .toContain(`to Ada: booking ${code} for A1`);
  expect(await podman('exec', name, 'id', '--user')).toBe('1000');
  await podman('stop', name);
  expect(await podman('inspect', '--format={{.State.ExitCode}}', name)).toBe('0');

  await podman('start', name);
  expect(await runClient('console.log((await client.queries.seats())[0].status);')).toBe('booked');
});
