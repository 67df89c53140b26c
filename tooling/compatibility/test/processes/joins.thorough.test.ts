import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FIRST } from '@smalti/config/certificates';
import {
  Cluster,
  type ClusterNode,
  fill,
  Operator,
  PROGRAM,
  tokenFlags,
  until,
} from '@smalti/integration-tests/processes';
import { describe, expect, it } from 'vitest';
import { LAST_RELEASE, releasedProgram } from '../../src/released.ts';

function tlsFlags(directory: string): string[] {
  return (['cert', 'key'] as const).flatMap((kind) => {
    const file = join(directory, `tls.${kind}`);
    writeFileSync(file, FIRST[kind], { mode: 0o600 });
    return [`--tls-${kind}-file`, file];
  });
}

describe.each(['TCP', 'TLS'])('a checkpoint of 20 MB over %s', { timeout: 180_000 }, (protocol) => {
  it.each(['from', 'to'])('passes %s a member of the last release', async (direction) => {
    await using cluster = await Cluster.plan({ nodes: 2, joining: true, checkpoints: { keepBytes: 0 } });
    const [provider, joiner] = cluster.nodes as [ClusterNode, ClusterNode];
    const released = releasedProgram(LAST_RELEASE, cluster.directory);
    const restart = async (flags: readonly string[]) => {
      for (const node of [joiner, provider]) if (node.alive) await node.stop();
      provider.launch([...flags, '--bootstrap']);
      joiner.launch([...flags, '--join', provider.listen, '--preference', 'observer']);
    };
    // A group whose only member is upgraded would be activated, and refuse the older node.
    provider.program = joiner.program = released;
    await restart([]);
    await cluster.ready();
    for (const node of [joiner, provider]) await node.stop();
    (direction === 'from' ? joiner : provider).program = PROGRAM;
    provider.launch(['--bootstrap', ...tokenFlags(cluster.directory)]);
    await provider.ready();
    // Each backup takes a checkpoint, and the second one lets the log be compacted.
    for (const count of [10_000, 1]) {
      await fill(provider, count, 'value '.repeat(333));
      await new Operator(cluster).mustRun('backup', join(cluster.directory, `${count}.backup`));
    }

    await restart(protocol === 'TLS' ? tlsFlags(cluster.directory) : []);
    await until('the joiner has caught up', async () => /sync session finished/.test(joiner.output), 60_000);
    expect(joiner.output).toMatch(/catching up with snapshot-sync/);
    expect(joiner.output).not.toMatch(/wrong answer|dropped|session failed/);

    // The harness reads the digests without TLS.
    await restart([]);
    await cluster.ready();
    await cluster.converge();
  });
});
