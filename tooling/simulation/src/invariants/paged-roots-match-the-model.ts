import type { ApplyContext } from '@smalti/core';
import { type CheckpointFormat, TreeBuilder } from '@smalti/core/checkpoint';
import { nodeHasher } from '@smalti/platform-node';
import { StateSection } from '@smalti/raft/internal';
import type { CheckerFactory } from '../observe/checker.ts';
import type { AppliedAt, KvCommand } from '../world/kv-machine.ts';
import { createPagedKvState, PAGED_KV } from '../world/paged-machine.ts';

/**
 * In a run with paging, the machine's section of an agreed checkpoint is what a full cut of an unpaged
 * machine gives after the same commands. Comparing the nodes is not enough, because all of them may be paged.
 */
export const pagedRootsMatchTheModel: CheckerFactory = (oracle) => {
  const name = 'a paged checkpoint equals a full cut of the model';
  const commands: (readonly [AppliedAt, KvCommand])[] = [];
  let model: ReturnType<typeof PAGED_KV> | undefined;
  let modelCount = 0;
  let checkedIndex = 0;
  const topAt = (index: number, format: CheckpointFormat) => {
    model ??= createPagedKvState(oracle.initialRecords);
    for (let next = commands[modelCount]; next !== undefined && next[0].index <= index;) {
      const [{ version, ...at }, command] = next;
      model.apply(PAGED_KV.command('change', command), { at, version } as ApplyContext);
      next = commands[++modelCount];
    }
    const snapshot = model.createSnapshot(1);
    const builder = new TreeBuilder(format, nodeHasher, () => {});
    for (const item of snapshot.items(0, snapshot.length)) for (const _ of builder.add(item));
    return builder.finish().top;
  };
  return {
    name,
    applied: (_node, at, command) => {
      if (oracle.hasPaging && at.index > (commands.at(-1)?.[0].index ?? 0)) commands.push([at, command]);
    },
    checkpointStored: (node, { anchor: { index }, root, agreed }) => {
      const header = oracle.checkpoints.headers.get(root);
      if (!oracle.hasPaging || !agreed || index <= checkedIndex || header === undefined) return;
      checkedIndex = index;
      const top = header.sections.find((section) => section.name === StateSection.machine)?.top;
      if (top !== topAt(index, header.format))
        oracle.violate(name, `${node} has an agreed checkpoint at ${index} with other items or chunks`);
    },
  };
};
