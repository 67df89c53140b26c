/**
 * A process with one collection of each kind, which does what it is told: a line of JSON for each call comes in, and one with what it
 * gave goes out. `OPTIONS` is what `openSmalti` is given.
 */
import { createInterface } from 'node:readline';
import { openSmalti } from 'smalti';
import { FourCollections, hashOf, itemsOf, type Way } from '../src/four-collections.ts';

/** What it can be told to do. */
export type MemberCall =
  | { readonly do: 'add'; readonly count: number; readonly first: number; readonly way: Way }
  /** Two checkpoints are taken, so that the log may be cut. */
  | { readonly do: 'freeze' }
  /** Waits until this process has all that was acknowledged, and gives a hash of what is in the collections. */
  | { readonly do: 'hash' };

async function serve(): Promise<void> {
  const smalti = await openSmalti(JSON.parse(process.env.OPTIONS ?? '{}'));
  const four = new FourCollections(smalti);
  const carryOut = async (call: MemberCall): Promise<unknown> => {
    switch (call.do) {
      case 'add':
        return await four.add(itemsOf(call.count, call.first), call.way);
      case 'hash':
        await four.map.size();
        return hashOf(await four.texts());
      case 'freeze':
        await smalti.group.checkpoints.take();
        await smalti.map('nothing').clear();
        return await smalti.group.checkpoints.take();
    }
  };
  console.log(JSON.stringify('open'));
  for await (const line of createInterface({ input: process.stdin })) {
    console.log(JSON.stringify((await carryOut(JSON.parse(line))) ?? null));
  }
  await smalti.close();
}

if (import.meta.main) await serve();
