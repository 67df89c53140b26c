import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import { until } from '@smalti/config/until';
import { openSmalti } from 'smalti';
import { expect, it, onTestFinished } from 'vitest';
import { http } from '../../processes/http.ts';

it('a leader logs once, and shows in its status, that its archive would be lost with it', async () => {
  const data = mkdtempSync(join(tmpdir(), 'smalti-warnings-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const logged: string[] = [];
  const logger = { warn: (...args: unknown[]) => logged.push(JSON.stringify(args)) };
  await using _ = await openSmalti({ data, archive: join(data, 'backups'), http: address, logger });
  const { warnings } = await until('the first backup', async () => {
    const { archive } = JSON.parse((await http(address, '/status')).body);
    return archive.uploads.done > 0 && archive;
  });
  // The first two reasons apply where the temporary directory lies in memory or in a container.
  const warning = /tmpfs|overlay|inside the data directory/;
  expect(warnings).toEqual([expect.stringMatching(warning)]);
  expect(logged.filter((line) => warning.test(line))).toHaveLength(1);
});
