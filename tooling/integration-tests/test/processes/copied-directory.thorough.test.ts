import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import { RespClient } from '@smalti/config/resp-client';
import { expect, it } from 'vitest';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import { runToEnd } from '../../processes/program.ts';

it('H35: a copy of a directory, started beside the original node, is detected and exits', async () => {
  await using cluster = await Cluster.start({ timing: FAST_ELECTIONS });
  const node = cluster.node('n1');
  await node.stop();
  const copy = join(cluster.directory, 'copy');
  cpSync(node.location.data, copy, { recursive: true });
  node.launch();
  await cluster.ready();

  const [listen, resp, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const places = ['--listen', `${listen}`, '--resp', `${resp}`, '--http', `${http}`];
  const peer = `127.0.0.1:${cluster.node('n2').location.ports.listen}`;
  const args = ['node', '--id', 'n1', '--data', copy, '--key-file', cluster.keyFile, '--join', peer];
  const { code, output } = await runToEnd([...args, ...places], { log: `${copy}.log` });
  expect(output).toMatch(/^smalti: ALREADY_BONDED n\d is connected to another process .* stop one of them/m);
  expect(code).toBe(1);

  expect(node.alive).toBe(true);
  const client = await RespClient.connect(node.resp);
  expect(await client.call('SET', 'k', 'v')).toBe('OK');
  client.close();
}, 60_000);
