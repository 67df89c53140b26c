/**
 * A process with one collection of each kind. It reads one line of JSON per call and writes one line with the
 * result. `OPTIONS` holds the options for `openSmalti`.
 */
import { createInterface } from 'node:readline';
import { openSmalti } from 'smalti';
import { FourCollections, hashTexts, makeItems, type WriteMode } from '../src/four-collections.ts';

/** The calls that the process accepts. */
export type MemberCall =
  | { readonly do: 'add'; readonly count: number; readonly first: number; readonly mode: WriteMode }
  /** Takes two checkpoints, so that the log can be compacted. */
  | { readonly do: 'freeze' }
  /**
   * Waits until this process has all acknowledged writes, and returns a hash of the collections' contents.
   */
  | { readonly do: 'hash' };

async function serve(): Promise<void> {
  const smalti = await openSmalti(JSON.parse(process.env.OPTIONS ?? '{}'));
  const four = new FourCollections(smalti);
  const carryOut = async (call: MemberCall): Promise<unknown> => {
    switch (call.do) {
      case 'add':
        return await four.add(makeItems(call.count, call.first), call.mode);
      case 'hash':
        await four.map.size();
        return hashTexts(await four.texts());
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
