/** Writes the data directory of a paged member, and checks it after a later release has opened it. */
import assert from 'node:assert/strict';
import { defineMachine, mapOf, openSmalti } from 'smalti';

/** Together the documents exceed one pack, which therefore gets an index file. */
const COUNT = 1_500;
const textOf = (id: number, revision: number) => `${id} of ${revision}`.padEnd(12_000, '.');

const machine = defineMachine({
  name: 'example.com/documents',
  state: { texts: mapOf<string>() },
  commands: {
    write({ texts }, [from, to, revision]: [number, number, number]) {
      for (let id = from; id < to; id++) texts.set(String(id), textOf(id, revision));
    },
    remove: ({ texts }, id: number) => void texts.delete(String(id)),
  },
  queries: { read: ({ texts }, id: number) => texts.get(String(id)) },
});

/** Takes two checkpoints, of which the second reuses chunks of the first, and leaves two commands in the log. The member stays open. */
export async function storeDocuments(data: string): Promise<void> {
  const member = await openSmalti({ machine, data, paging: true, checkpoints: { keepBytes: 0 } });
  await member.commands.write([0, COUNT, 1]);
  await member.group.checkpoints.take();
  await member.commands.write([0, 20, 2]);
  await member.group.checkpoints.take();
  await member.commands.write([0, 10, 3]);
  await member.commands.remove(0);
}

export async function checkDocuments(data: string, paging: boolean): Promise<void> {
  const member = await openSmalti({ machine, data, paging });
  assert.ok(member.group.status().log.first > 1);
  assert.equal(await member.queries.read(0), undefined);
  for (let id = 1; id < COUNT; id++) assert.equal(await member.queries.read(id), textOf(id, id < 10 ? 3 : id < 20 ? 2 : 1));
  await member.group.checkpoints.take();
  await member.close();
}
