import {
  type Anchor,
  type AnyStateMachine,
  type ChunkName,
  fromHex,
  type SyncContext,
  toHex,
} from '@smalti/core';
import { decodeRoot, walkTree } from '@smalti/core/checkpoint';
import { type AsyncSessionContext, importItems } from '@smalti/sync-kit';

/**
 * Yields a checkpoint as pages of text: a line with the root chunk, then a line `KEY VALUE` for each item,
 * all in hex.
 */
export async function* dump<Message>(
  cx: SyncContext<AnyStateMachine, Message>,
  root: ChunkName,
  pageBytes: number,
): AsyncGenerator<Uint8Array> {
  const get = (name: ChunkName) =>
    new Promise<Uint8Array | null>((resolve) =>
      cx.snapshots?.get(name, (_, bytes) => resolve(bytes ?? null)),
    );
  const rootChunk = (await get(root)) ?? new Uint8Array();
  const { format, sections } = decodeRoot(rootChunk);
  let text = `${toHex(rootChunk)}\n`;
  for (const section of sections) {
    const walk = walkTree(section, format, cx.hasher);
    for (let step = walk.next(); !step.done;) {
      const { value } = step;
      if ('items' in value) text += value.items.map((it) => `${toHex(it.key)} ${toHex(it.value)}\n`).join('');
      for (; text.length > pageBytes; text = text.slice(pageBytes)) {
        yield new TextEncoder().encode(text.slice(0, pageBytes));
      }
      step = walk.next('get' in value ? await Promise.all(value.get.map(get)) : undefined);
    }
  }
  yield new TextEncoder().encode(text);
}

const MAX_LINE_LENGTH = 128 * 1024 * 1024;

/**
 * Installs the checkpoint of `anchor` from its dump. `nextPage` fetches one page, and throws if there is
 * none.
 */
export async function installDump<Message>(
  cx: AsyncSessionContext<AnyStateMachine, Message>,
  anchor: Anchor,
  nextPage: () => Promise<Uint8Array>,
): Promise<void> {
  let lines = [''];
  async function nextLine(): Promise<string> {
    while (lines.length === 1) {
      const [start = ''] = lines;
      if (start.length > MAX_LINE_LENGTH) throw new Error('a line is too long');
      lines = new TextDecoder().decode(await nextPage()).split('\n');
      lines[0] = start + lines[0];
    }
    return lines.shift() as string;
  }
  async function* readItems(count: number) {
    for (let i = 0; i < count; i++) {
      const [key = '', value = ''] = (await nextLine()).split(' ');
      yield { key: fromHex(key), value: fromHex(value) };
    }
  }
  const rootChunk = fromHex(await nextLine());
  const sections = decodeRoot(rootChunk).sections.map(({ name, items }) => [name, readItems(items)] as const);
  await importItems(cx, anchor, rootChunk, sections);
}
