/**
 * Two releases of one state machine. This file is also the config module for the CLI commands in
 * `machine.rest.test.ts`.
 */
import { type CommandContext, defineMachine, type MachineMap, mapOf } from '@smalti/machine';

interface Shop {
  readonly stock: MachineMap<number>;
  readonly photos: MachineMap<Uint8Array>;
}

const sell =
  (price: number) =>
  ({ stock }: Shop, item: string, { reject }: CommandContext) => {
    const left = stock.update(item, (count = 0) => count - 1);
    return left < 0 ? reject('SOLD_OUT', `${item} is sold out`) : { left, price };
  };

const commands = {
  supply: ({ stock }: Shop, { item, count }: { item: string; count: number }) =>
    stock.update(item, (had = 0) => had + count),
  photograph: ({ photos }: Shop, { item, photo }: { item: string; photo: Uint8Array }) =>
    photos.set(item, photo),
  discard: { run: ({ photos }: Shop) => photos.clear(), grows: false },
};

const common = { name: 'example.com/shop', state: { stock: mapOf<number>(), photos: mapOf<Uint8Array>() } };

export const oldShop = defineMachine({
  ...common,
  commands: { ...commands, sell: sell(10) },
  queries: { stock: ({ stock }, item: string) => stock.get(item) ?? 0 },
});

export const shop = defineMachine({
  ...common,
  version: 2,
  commands: {
    ...commands,
    sell: { run: { 1: sell(10), 2: sell(12) } },
    delist: { run: { 2: ({ stock }, item: string) => stock.delete(item) } },
  },
  queries: { stock: ({ stock }, item: string) => stock.get(item) ?? 0, photos: ({ photos }) => photos.size },
});

export default { machine: shop };
