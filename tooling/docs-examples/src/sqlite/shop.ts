import { join } from 'node:path';
import { jsonCodec, type MachineContext, RejectCommand, type SnapshotStateMachine } from 'smalti';
import { PagedTable, type Row, type Values } from './paged-table.ts';

export type Command =
  | { type: 'put'; id: number; name: string; stock: number }
  | { type: 'sell'; id: number; count: number }
  | { type: 'delete'; id: number };
export type Query = { sql: string; parameters?: Values };

const signature = 'example.com/shop/1';
// The constraint serves as an index. Unlike CREATE INDEX, it survives a rebuild of the table.
const columns = 'name TEXT, stock INTEGER, UNIQUE (stock, id)';
const isCount = (value: number) => Number.isSafeInteger(value) && value >= 0;
// SQLite must return a value as it was written, which rules out NUL and half a surrogate pair.
const isName = (value: string) => typeof value === 'string' && /^[^\0\p{Surrogate}]{1,2000}$/u.test(value);

function open({ directory }: MachineContext): SnapshotStateMachine<Command, Query, Row[]> {
  const table = new PagedTable(join(directory, 'shop.db'), 'products', columns);
  return {
    descriptor: { name: 'shop', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
    signature,
    commands: jsonCodec(),
    queries: jsonCodec(),
    results: jsonCodec(),
    apply(command) {
      if (!isCount(command?.id))
        throw new RejectCommand('INVALID', 'the id must be an integer of at least 0');
      const { id } = command;
      if (command.type === 'put' && isName(command.name) && isCount(command.stock)) {
        table.write(id, [command.name, command.stock]);
      } else if (command.type === 'sell' && isCount(command.count)) {
        const [name, stock] = (table.get(id) ?? []) as [name?: string, stock?: number];
        if (name === undefined || stock === undefined || stock < command.count)
          throw new RejectCommand(
            'SOLD_OUT',
            `fewer than ${command.count} of the product ${id} are in stock`,
          );
        table.write(id, [name, stock - command.count]);
      } else if (command.type === 'delete') {
        table.write(id, undefined);
      } else {
        throw new RejectCommand('INVALID', 'the command has an invalid type, name, stock or count');
      }
      return [];
    },
    query: ({ sql, parameters = [] }) => table.select(sql, parameters),
    beginBatch: () => table.begin(),
    endBatch: () => table.commit(),
    needsPaging: true,
    get overlayBytes() {
      return table.overlayBytes;
    },
    createSnapshot: () => table.createSnapshot(),
    openSnapshot: (view) => table.openSnapshot(view),
    emptySnapshot: () => table.emptySnapshot(),
    installSnapshot: (snapshot) => table.installSnapshot(snapshot),
    close: () => table.close(),
  };
}

/** Pass this to `openSmalti` as `machine`, together with `paging`. */
export const shop = { signature, open };
