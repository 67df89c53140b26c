import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { describe, expect, it } from 'vitest';
import { buildImage, IMAGE } from '../../processes/deploy/image.ts';
import { statefulSet } from '../../processes/deploy/manifests.ts';
import { Pods } from '../../processes/deploy/pods.ts';
import { http } from '../../processes/http.ts';
import { SteadyWrites } from '../../processes/steady-writes.ts';

const SECRETS = { 'group.key': 'k'.repeat(64), 'admin.token': 't'.repeat(64) };
const WRITES_PER_PHASE = 200;

/** Returns the members as this pod reports them. */
async function fetchMembers(pods: Pods, id: string): Promise<string> {
  const address = pods.nodes.find((pod) => pod.id === id)?.address;
  const { body } = await http(`${address}:8001`, '/status');
  const { members } = JSON.parse(body) as { readonly members: readonly { id: string; role: string }[] };
  return members.map((member) => `${member.id} ${member.role}`).join(', ');
}

describe('the StatefulSet', needs('podman', 'runc', 'mmdebstrap', 'namespaces'), () => {
  it('starts a new group, is updated under writes, survives the loss of all pods, and scales up', {
    timeout: 900_000,
  }, async () => {
    await buildImage();
    await using pods = new Pods(statefulSet(), IMAGE, SECRETS);
    const ids = pods.ids();
    await pods.start(ids);
    await using load = new SteadyWrites(pods);
    await load.untilMore(WRITES_PER_PHASE);
    load.takeLongestDelays();
    expect(await pods.restartAll()).toEqual([0, 0, 0]);
    await load.untilMore(WRITES_PER_PHASE);
    const { gapMs, waitMs } = load.takeLongestDelays();
    console.log(`a rolling update: at most ${gapMs} ms without a write, and ${waitMs} ms for one`);
    expect(load.failed).toEqual([]);

    expect(await pods.stop(ids)).toEqual([0, 0, 0]);
    await pods.start(ids);
    await load.untilMore(WRITES_PER_PHASE);

    await pods.start(['smalti-3']);
    await until('it is a member', async () =>
      (await fetchMembers(pods, 'smalti-0')).includes('smalti-3 learner'),
    );
    await load.stop();
    for (const pod of pods.nodes) expect(await load.audit(pod)).toEqual([]);
    // The pod's output has no warning about the permissions of its mounted volumes.
    expect(await pods.logs('smalti-0')).not.toMatch(/other users on this machine can read/);
  });
});
