import { type BenchSettings, runBench } from '@smalti/cli/internal';
import { freePort } from '@smalti/config/free-port';
import { silentLogger } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

let group: FakeGroup;
let resp: RespServer;
let http: HttpServer;
let settings: BenchSettings;

beforeEach(async () => {
  group = new FakeGroup();
  const service = fakeService(group);
  resp = new RespServer(service, silentLogger);
  const port = await resp.listen('127.0.0.1:0');
  service.node = { ...service.node, resp: `0.0.0.0:${port}` };
  http = new HttpServer(service, silentLogger);
  settings = {
    http: [`127.0.0.1:${await http.listen('127.0.0.1:0')}`],
    resp: null,
    timeoutMs: 1_000,
    json: true,
    connections: [3],
    sizes: [100],
    pipelines: [1, 7],
    keys: 250,
    seconds: 0.02,
  };
  group.machine.apply(
    { op: 'set', key: 'mine', value: 'kept', when: 'always', expiry: 'never', get: false },
    { time: 1_000 },
  );
});

afterEach(async () => {
  await http.close(10);
  await resp.close(10);
});

async function run(changes: Partial<BenchSettings> = {}, signal = new AbortController().signal) {
  const printed = { out: '', error: '' };
  const output = {
    out: (text: string) => (printed.out += text),
    error: (text: string) => (printed.error += text),
  };
  const code = await runBench({ ...settings, ...changes }, output, signal);
  return { code, ...printed };
}

/** How many keys there are. */
function keys(): number {
  const size = group.machine.query({ op: 'dbsize' });
  return size.kind === 'integer' ? Number(size.value) : Number.NaN;
}

describe('smalti bench', () => {
  it('measures writes, strong reads and both, and leaves nothing behind', async () => {
    const { code, out, error } = await run({ sizes: [100, 70_000] });
    expect({ code, error }).toEqual({ code: 0, error: '' });
    const { measured, prefix } = JSON.parse(out);
    expect(prefix).toMatch(/^smalti-bench:[0-9a-f]{12}:$/);
    expect(measured).toHaveLength(12);
    for (const each of measured) {
      expect([each.connections, each.errors]).toEqual([3, {}]);
      expect(each.done).toBeGreaterThan(0);
      expect(each.p50).toBeLessThanOrEqual(each.p99);
    }
    expect(keys()).toBe(1);
  });

  it('prints the workload, the target and the results', async () => {
    const { code, out, error } = await run({ json: false });
    expect(code).toBe(0);
    expect(error).toMatch(
      /The 1 existing keys are not changed.* 250 keys under smalti-bench:.* deletes them at the end/,
    );
    expect(out).toMatch(
      /^WORK +CLIENTS +BYTES +PIPELINE +PER SECOND +P50 MS +P99 MS +NOT DONE\nwrites +3 +100 +1 +[\d,]+ /,
    );
    expect(out).toMatch(/\nhalf of each +3 +100 +7 .* 0\n$/);
  });

  it('removes its keys when it is stopped', async () => {
    const end = new AbortController();
    const running = run({ seconds: 100 }, end.signal);
    while (keys() === 1) await new Promise((resolve) => setImmediate(resolve));
    end.abort();
    expect(await running).toMatchObject({ code: 0 });
    expect(keys()).toBe(1);
  });

  it('explains how to start a group if there is none', async () => {
    const { code, error } = await run({ http: [`127.0.0.1:${await freePort()}`] });
    expect(code).toBe(1);
    expect(error).toMatch(/^smalti: UNREACHABLE .* To run a group on this machine: smalti start\n$/);
  });
});
