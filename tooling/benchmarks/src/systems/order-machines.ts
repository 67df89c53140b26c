import type * as Library from 'smalti';

/** The input of the `machines` benchmark. Each machine stores it under its id, and returns its quantity. */
export interface Order {
  readonly id: string;
  readonly customer: string;
  readonly product: string;
  readonly quantity: number;
  readonly price: number;
  readonly isGift: boolean;
}

type OpenMember = (
  library: typeof Library,
  options: { data: string; listen: string; peers: string[]; key: string },
) => Promise<{
  readonly group: Pick<Library.Smalti['group'], 'status'>;
  place(order: Order): Promise<unknown>;
}>;

function declareOrders({ mapOf }: typeof Library) {
  return {
    name: 'bench/orders',
    state: { orders: mapOf<Order>() },
    commands: {
      place({ orders }: { orders: Library.MachineMap<Order> }, order: Order): number {
        orders.set(order.id, order);
        return order.quantity;
      },
    },
  };
}

/**
 * Returns a machine with JSON commands and a `Map`. It has no snapshots, so it shows the least that a machine
 * can cost.
 */
function handWrittenOrders({ jsonCodec }: typeof Library): Library.StateMachine<Order, string, number> {
  const orders = new Map<string, Order>();
  return {
    descriptor: { name: 'orders', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
    signature: 'bench/orders/1',
    commands: jsonCodec(),
    queries: jsonCodec(),
    results: jsonCodec(),
    apply(order) {
      orders.set(order.id, order);
      return order.quantity;
    },
    query: (id) => orders.get(id)?.quantity ?? 0,
  };
}

/** Opens a member with each kind of machine. Each entry is one line of the `machines` benchmark. */
export const ORDER_MACHINES = {
  async 'hand-written'(library, options) {
    const member = await library.openSmalti({ ...options, machine: () => handWrittenOrders(library) });
    return { group: member.group, place: (order) => member.execute(order) };
  },
  async defineMachine(library, options) {
    const machine = library.defineMachine(declareOrders(library));
    const { group, commands } = await library.openSmalti({ ...options, machine });
    return { group, place: commands.place };
  },
  async defineService(library, options) {
    const machine = library.defineService(declareOrders(library));
    const { group, commands } = await library.openSmalti({ ...options, machine });
    return { group, place: commands.place };
  },
} satisfies Record<string, OpenMember>;
