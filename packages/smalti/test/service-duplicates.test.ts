import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { anyInput } from '@smalti/config/any-input';
import { silentLogger as logger } from '@smalti/core';
import { expect, it } from 'vitest';
import { connectService, defineService, mapOf, openSmalti } from '../src/index.ts';
import { testService } from '../src/testing.ts';

type Listing = { id: string; slug: string };

const listings = mapOf<Listing>();
const defineShop = (declared: typeof listings) =>
  defineService({
    name: 'example.com/shop',
    state: { listings: declared },
    commands: {
      save: { schema: anyInput<Listing>(), run: ({ listings }, row) => void listings.set(row.id, row) },
      saveLater: (_, row: Listing, { schedule }) => schedule('later', 0, 'save', row),
    },
  });
const shop = defineShop(listings.unique('bySlug', ['slug']));
const [FIRST, SECOND] = [
  { id: 'first', slug: 'mug' },
  { id: 'second', slug: 'mug' },
];
const message = 'another row of listings has the same slug';
const details = { map: 'listings', index: 'bySlug', fields: ['slug'] };

it('names the index to a member, a client and an HTTP caller', async () => {
  await using member = await openSmalti({ machine: shop, inMemory: true, http: '127.0.0.1:0', logger });
  await using client = await connectService<typeof shop>(member.servers.http as string);
  await member.commands.save(FIRST);
  for (const { commands } of [member, client])
    await expect(commands.save(SECOND)).rejects.toMatchObject({ message, details, cause: { message } });
  const request = { method: 'POST', body: JSON.stringify(SECOND) };
  const response = await fetch(`http://${member.servers.http}/commands/save`, request);
  expect(await response.json()).toEqual({
    code: 'REJECTED',
    message,
    outcome: 'not-applied',
    reason: 'duplicate',
    ...details,
  });
});

it("names no row in a task's error", async () => {
  const service = testService(shop, { logger });
  await service.commands.save(FIRST);
  await service.commands.saveLater(SECOND);
  await service.advance(1);
  expect(await service.scheduled.list()).toMatchObject([{ error: `duplicate: ${message}` }]);
});

it('lets a member drop a uniqueness and an index, once the code no longer declares them', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'smalti-'));
  const open = (machine: typeof shop) => openSmalti({ machine, data: folder.path, logger });
  {
    await using member = await open(shop);
    await member.commands.save(FIRST);
    await expect(member.dropIndex('listings', ['slug'])).rejects.toMatchObject({
      cause: { reason: 'declared' },
    });
    await expect(member.dropIndex('listings', 'bySlug' as never)).rejects.toMatchObject({
      code: 'BAD_OPTION',
    });
  }
  await using member = await open(defineShop(listings));
  await expect(member.commands.save(SECOND)).rejects.toMatchObject({ details: { ...details, index: null } });
  expect(await member.dropIndex('listings', ['slug'], { unique: true })).toBe(true);
  await member.commands.save(SECOND);
  expect([
    await member.dropIndex('listings', ['slug']),
    await member.dropIndex('listings', ['slug']),
  ]).toEqual([true, false]);
});
