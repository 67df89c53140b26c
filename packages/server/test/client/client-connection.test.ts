import { expect, it, onTestFinished, vi } from 'vitest';
import { DISK_STALL } from '../support/fake-group.ts';
import { member, outcomeOf, RawClient, set, testEndpoint, useMember } from './test-endpoint.ts';

useMember();

function connectWithStatus(changes: () => object): Promise<RawClient> {
  const status = () => ({ ...member.group.briefStatus(), ...changes() });
  const group = new Proxy(member.group, {
    get(target, name) {
      const value = name === 'briefStatus' ? status : Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  return RawClient.connect(undefined, { ...testEndpoint(), group });
}

it('a node reports in each frame whether its state has diverged', async () => {
  let diverged: string | null = 'the state diverged at entry 3';
  const client = await connectWithStatus(() => ({ checkpoints: { diverged } }));
  expect(client.diverged).toBe(true);
  diverged = null;
  await client.call({ op: 'get', key: 'k' });
  expect(client.diverged).toBe(false);
});

it('a stalled node reports its stall', async () => {
  const client = await connectWithStatus(() => ({ stall: DISK_STALL }));
  expect(client.health).toEqual({ online: true, stalled: true });
});

it('a healthy node answers calls without building its whole status', async () => {
  const client = await RawClient.connect();
  await client.openSession();
  await client.call(set('first'));
  const status = vi.spyOn(member.group, 'status');
  onTestFinished(() => status.mockRestore());
  expect(outcomeOf(await client.call(set('second')))).toBe('ok');
  expect(outcomeOf(await client.call({ op: 'get', key: 'second' }))).toBe('ok');
  expect(status).not.toHaveBeenCalled();
  expect(client).toMatchObject({ health: { online: true, stalled: false }, diverged: false });
});
