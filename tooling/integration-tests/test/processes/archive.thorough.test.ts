import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { archiveSuite, registerCases } from '@smalti/compliance';
import { needs } from '@smalti/config/requirements';
import { RespClient } from '@smalti/config/resp-client';
import { until } from '@smalti/config/until';
import type { ArchiveStatus } from '@smalti/node/internal';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';
import { fill } from '../../processes/fill.ts';
import { http } from '../../processes/http.ts';
import { runToEnd } from '../../processes/program.ts';
import { S3Server } from '../../processes/s3-server.ts';

const { signal } = new AbortController();
const KEYS = 10_000;
const VALUE = 'v'.repeat(300);
const CHANGED_VALUE = 'changed';

let server: S3Server;
beforeAll(async () => {
  server = await S3Server.start();
}, 70_000);
afterEach(() => {
  server.chooseAction = () => 'pass';
});
afterAll(() => server?.[Symbol.asyncDispose]());

let prefixes = 0;
describe('SeaweedFS', needs('seaweedfs'), () => {
  registerCases(
    { describe, it },
    'an archive in a bucket',
    archiveSuite(async () => ({
      archive: server.open(`env=test/${prefixes++}`, { pageKeys: 10 }),
      pageKeys: 10,
      async interrupt() {
        server.chooseAction = () => 'reset';
      },
      dispose: async () => {},
    })),
  );

  it('does not report a missing bucket as a missing object', async () => {
    const archive = server.open('', { url: 's3://other' });
    await expect(archive.get('a/b', null, signal)).rejects.toThrow(/NoSuchBucket; create the bucket/);
  });
});

// Each case continues where the previous one ended.
describe('a cluster with an archive in a bucket', { ...needs('seaweedfs'), timeout: 60_000 }, () => {
  let cluster: Cluster;
  let leader: ClusterNode;
  let commands = 0;

  beforeAll(async () => {
    cluster = await Cluster.plan({
      joining: true,
      timing: FAST_ELECTIONS,
      // Shrink the in-memory log window, or the leader would send this short log from its memory.
      limits: { windowBytes: 64 * 1024 },
      flags: ['--archive', server.urlOf('orders'), '--archive-every', '1s', '--sync', 'snapshot'],
      env: () => server.environment,
    });
    leader = cluster.node('n1');
    leader.launch(['--bootstrap']);
    await leader.ready();
  }, 60_000);
  afterAll(() => cluster?.[Symbol.asyncDispose]());

  async function archiveOf(node: ClusterNode): Promise<ArchiveStatus> {
    return ((await node.status()) as unknown as { archive: ArchiveStatus }).archive;
  }

  async function metricOf(node: ClusterNode, name: string): Promise<number> {
    const { body } = await http(node.http, '/metrics');
    return Number(new RegExp(`^${name}(?:{.*})? (.+)$`, 'm').exec(body)?.[1]);
  }

  /**
   * Resolves when the age of the last backup shows that it contains all writes so far, and a checkpoint has
   * them too.
   */
  async function backedUp(): Promise<void> {
    const since = performance.now();
    await until('the writes are archived', async () => {
      const elapsedMs = performance.now() - since;
      const { ageMs, index, logIndex } = await archiveOf(leader);
      // Two entries follow a checkpoint: the table of epochs, and the agreement.
      return (ageMs ?? Number.POSITIVE_INFINITY) < elapsedMs && (logIndex ?? 0) <= (index ?? 0) + 2;
    });
  }

  async function set(key: string, value: string): Promise<void> {
    const client = await RespClient.connect(leader.resp);
    expect(await client.call('SET', key, value)).toBe('OK');
    client.close();
  }

  /**
   * Starts an observer, and returns the fraction of the checkpoint that the observer has fetched from the
   * bucket.
   */
  async function joinAs(id: string): Promise<number> {
    const bytes = await metricOf(leader, 'smalti_checkpoint_size_bytes');
    const node = cluster.node(id);
    node.launch(['--join', leader.listen, '--preference', 'observer']);
    await node.ready();
    await cluster.converge([leader, node]);
    return (await archiveOf(node)).receivedBytes / bytes;
  }

  function restore(data: string, env = server.environment) {
    const place = ['--data', data, '--id', 'n1', '--listen', leader.listen, '--key-file', cluster.keyFile];
    const log = join(cluster.directory, `command-${commands++}.log`);
    return runToEnd(['restore', server.urlOf('orders'), ...place], { log, env });
  }

  /**
   * Flips one bit of `value` in every pack that has it, and returns a function that repairs the packs.
   * An arbitrary byte would not do: the bucket also has log segments and superseded chunks, which a restore
   * does not need.
   */
  async function corrupt(value: string): Promise<() => Promise<void>> {
    const archive = server.open('orders');
    const originals = new Map<string, Buffer>();
    for await (const { key } of archive.list('', signal)) {
      const bytes = Buffer.from((await archive.get(key, null, signal)) ?? []);
      if (key.includes('/packs/') && bytes.includes(value)) originals.set(key, bytes);
    }
    expect(originals.size).toBeGreaterThan(0);
    for (const [key, original] of originals) {
      const pack = Buffer.from(original);
      for (let at = pack.indexOf(value); at >= 0; at = pack.indexOf(value, at))
        pack.writeUInt8(pack.readUInt8(at) ^ 1, at);
      await archive.put(key, pack, signal);
    }
    return async () => {
      for (const [key, original] of originals) await archive.put(key, original, signal);
    };
  }

  it('completes a scheduled backup although requests are throttled and connections are reset', async () => {
    const faults = ['throttle', 'reset', 'pass', 'throttle', 'reset'] as const;
    let puts = 0;
    server.chooseAction = ({ method }) => (method === 'PUT' && faults[puts++]) || 'pass';
    await fill(leader, KEYS, VALUE);
    await backedUp();
    expect(puts).toBeGreaterThan(faults.length);
    // The status also reports a segment's request that is still being retried.
    await until('no request is being retried', async () => (await archiveOf(leader)).error === null);
    expect((await archiveOf(leader)).uploads.failed).toBe(0);
    expect(await metricOf(leader, 'smalti_archive_age_seconds')).toBeLessThan(20);
  });

  it('sends less than 2 % of the data after a small change', async () => {
    const before = server.traffic.up;
    await set('fill-5000', CHANGED_VALUE);
    await backedUp();
    expect(server.traffic.up - before).toBeLessThan(0.02 * KEYS * VALUE.length);
  });

  it('gives a new member over 90 % of the checkpoint from the bucket', async () => {
    expect(await joinAs('n2')).toBeGreaterThan(0.9);
  });

  it('gives a new member the rest from its peers if the bucket fails in the middle', async () => {
    await backedUp();
    // The leader reads whole packs, so a range request that does not start at byte 0 comes from the new
    // member.
    let reads = 0;
    server.chooseAction = ({ url, headers: { range } }) =>
      url?.includes('/packs/') && !range?.startsWith('bytes=0-') && reads++ >= 3 ? 'reset' : 'pass';
    const share = await joinAs('n3');
    expect(share).toBeGreaterThan(0);
    expect(share).toBeLessThan(0.9);
    expect(cluster.node('n3').output).toMatch(/archive.*from peers/);
  });

  describe('that has lost all disks', () => {
    let digest: string | undefined;
    let oldCluster: string | null | undefined;
    beforeAll(async () => {
      await backedUp();
      const [status] = await cluster.converge([leader]);
      [digest, oldCluster] = [status?.digest?.sha256, status?.cluster];
      await Promise.all(cluster.nodes.map((node) => node.kill()));
      for (const node of cluster.nodes) if (existsSync(node.location.data)) node.wipe();
    }, 60_000);

    it('reports wrong credentials, without showing them', async () => {
      const env = { ...server.environment, AWS_SECRET_ACCESS_KEY: 'wrong-secret' };
      const { code, output } = await restore(leader.location.data, env);
      expect(output).toMatch(/ARCHIVE_FAILED .*HTTP 403 SignatureDoesNotMatch; check the credentials/);
      expect(output).not.toMatch(/wrong-secret|test-key/);
      expect(code).toBe(1);
    });

    it('reports a corrupt chunk', async () => {
      const repair = await corrupt(CHANGED_VALUE);
      const { code, output } = await restore(leader.location.data);
      await repair();
      expect(output).toMatch(/STORAGE_CORRUPT .*is damaged: chunk \w+ in pack \w+ is corrupt/);
      expect(code).toBe(1);
    });

    it('is restored as a new cluster with the same state, across a short outage', async () => {
      let requests = 0;
      server.chooseAction = () => (++requests % 4 === 0 && requests < 20 ? 'reset' : 'pass');
      const { code, output } = await restore(leader.location.data);
      expect(output).toMatch(/stop the old cluster and its lock holders/);
      expect(code).toBe(0);
      leader.launch(['--bootstrap']);
      await leader.ready();
      const [status] = await cluster.converge([leader]);
      expect(status?.digest?.sha256).toBe(digest);
      expect(status?.cluster).not.toBe(oldCluster);
    });
  });
});
