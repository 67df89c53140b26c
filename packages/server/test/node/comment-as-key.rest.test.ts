import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import { silentLogger } from '@smalti/core';
import type { Member, MemberOptions } from '@smalti/node/internal';
import { memberSettings, NodeRuntime } from '@smalti/node/internal';
import type { WsTransportOptions } from '@smalti/transport-ws';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { openServingMember } from '../support/serving-member.ts';

// Shortens the time that a lone node listens for peers before it bootstraps.
vi.mock('@smalti/transport-ws', async (load) => {
  const { wsTransport, ...more } = await load<typeof import('@smalti/transport-ws')>();
  const limits = { redialMaxMs: 50 };
  return { ...more, wsTransport: (options: WsTransportOptions) => wsTransport({ ...options, limits }) };
});

const COMMENT = '# group key of production';
const [KEY, NEW_KEY] = ['k'.repeat(32), 'n'.repeat(32)];
const timing = { heartbeatMs: 30, electionMinMs: 150 };
const running: NodeRuntime[] = [];
let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'smalti-comment-'));
});

afterEach(async () => {
  for (const node of running.splice(0).reverse()) await node.close();
  rmSync(directory, { recursive: true, force: true });
});

type NodeLocation = Omit<MemberOptions, 'key'> & { readonly listen: string };

async function newLocation(name: string, contact?: NodeLocation): Promise<NodeLocation> {
  const own = { data: join(directory, name), listen: `127.0.0.1:${await freePort()}`, timing };
  return contact === undefined ? own : { ...own, join: [contact.listen], preference: 'observer' };
}

/**
 * Starts a node that treats every line of the key file as a key, even a comment, as releases up to 0.2.0 do.
 */
async function startWithKeys(at: NodeLocation, ...lines: string[]): Promise<Member> {
  const keys = lines.map((line) => Buffer.from(line));
  const node = await NodeRuntime.start(memberSettings({ ...at, key: KEY }), keys, silentLogger, {
    online: () => {},
  });
  running.push(node);
  return node as Member;
}

async function open(at: NodeLocation, key: string, more: Partial<MemberOptions> = {}) {
  const warnings: string[] = [];
  const member = await openServingMember({
    ...at,
    key,
    logger: { warn: (line) => warnings.push(line) },
    ...more,
  });
  running.push(member);
  return {
    member,
    cluster: member.group.status().cluster,
    warning: warnings.find((line) => line.includes('comment')),
  };
}

it('opens a group whose first key was a comment, keeps strangers out, and rotates the key', async () => {
  const first = await newLocation('first');
  const released = await startWithKeys(first, COMMENT, KEY);
  await released.group.when.online();
  const { cluster, group } = released.group.status();
  await released.close();

  const upgraded = await open(first, `${COMMENT}\n${KEY}\n`);
  expect(upgraded).toMatchObject({
    cluster,
    warning: expect.stringContaining(`started with group ${group}`),
  });

  const stranger = await startWithKeys(await newLocation('stranger', first), COMMENT, 'x'.repeat(32));
  await expect.poll(() => stranger.group.status().refusals.map(({ code }) => code)).toContain('BAD_PROOF');
  expect(stranger.group.status().cluster).toBeNull();

  const notUpgraded = await startWithKeys(await newLocation('old', first), COMMENT, KEY);
  await notUpgraded.group.when.online();

  const second = await newLocation('second', first);
  const joined = await open(second, `${COMMENT}\n${KEY}\n`);
  expect(joined).toMatchObject({ cluster, warning: undefined });

  // If the group id is given, neither the comment nor the old key is needed. The second node still connects
  // with the old key.
  await upgraded.member.close();
  const rotating = await open(first, `${NEW_KEY}\n${KEY}`, { group });
  expect(rotating).toMatchObject({ cluster, warning: undefined });
  await joined.member.close();
  const reopened = await open(second, `${NEW_KEY}\n${KEY}`, { group });
  await reopened.member.close();
  await rotating.member.close();
  expect(await open(first, NEW_KEY, { group })).toMatchObject({ cluster, warning: undefined });

  // A node that joined stores its log under an id derived from its own first key, and the error names that
  // id.
  const refusal = await open(second, NEW_KEY, { group }).then(String, String);
  const stored = /set group (\w{64})/.exec(refusal)?.[1] ?? '';
  expect(await open(second, NEW_KEY, { group: stored })).toMatchObject({ cluster });
});

it('rotates a key that starts with #, by escaping it', async () => {
  const first = await newLocation('first');
  const alone = await open(first, `#${KEY}`);
  await alone.member.close();
  expect(await open(first, `\\#${KEY}\n${NEW_KEY}`)).toMatchObject({
    cluster: alone.cluster,
    warning: undefined,
  });
  expect(await open(await newLocation('second', first), `#${KEY}`)).toMatchObject({ cluster: alone.cluster });
});
