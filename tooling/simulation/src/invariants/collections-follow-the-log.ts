import { kvCommands, kvResults } from '@smalti/keyspace/internal';
import type { CheckerFactory } from '../observe/checker.ts';
import { CollectionsModel } from '../workloads/collections-model.ts';

/**
 * However a node obtained its state, each command has the same effect on its collections as on a plain map,
 * set or array.
 */
export const collectionsFollowTheLog: CheckerFactory = (oracle) => {
  const name = 'collections match the log';
  const model = new CollectionsModel();
  /** The last entry applied to the model. Nodes that apply it later must get the same result. */
  let last = 0;
  return {
    name,
    applied: (node, { index }, { op, value }, { before }) => {
      if (index <= last) return;
      last = index;
      if (op !== 'keyspace' || before === null) return;
      const end = before.indexOf(' ');
      const result = kvResults.decode(Buffer.from(before.slice(end + 1), 'latin1'));
      const wrong = model.applyAndCheck(
        kvCommands.decode(Buffer.from(value, 'latin1')),
        result,
        Number(before.slice(0, end)),
      );
      if (wrong !== null) oracle.violate(name, `${node}, at ${index}: ${wrong}`);
    },
  };
};
