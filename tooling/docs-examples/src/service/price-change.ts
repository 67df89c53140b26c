import { defineService, type MachineMap, mapOf, type ServiceContext } from 'smalti';

type State = { items: MachineMap<{ euros?: number; cents?: number }> };
type Price = { key: string; cents: number };

const name = 'example.com/prices';
const rows = mapOf<{ euros?: number; cents?: number }>();
const items = rows.index('byEuros', ['euros']).index('byCents', ['cents']);
const keysOf = (entries: [string, unknown][]) => entries.map(([key]) => key);
const setBoth = ({ items }: State, { key, cents }: Price) =>
  items.set(key, { ...items.get(key), euros: cents / 100, cents });

/** Converts every row that has `euros`, because the old code may have left an outdated `cents`. */
function fill({ items }: State, from: string, { schedule }: ServiceContext): void {
  const batch = [...items.scan({ from, limit: 101 })];
  for (const [key, row] of batch.slice(0, 100))
    if (row.euros !== undefined) items.set(key, { ...row, cents: Math.round(row.euros * 100) });
  if (batch[100] !== undefined) schedule('fill', 0, 'fill', batch[100][0]);
}

export const added = defineService({
  name,
  state: { items },
  commands: { setPrice: setBoth, fill: { internal: true, run: fill } },
  queries: { cheapest: ({ items }) => keysOf(items.by.byEuros.where().list({ limit: 3 })) },
});

export const switched = defineService({
  name,
  state: { items },
  commands: { setPrice: setBoth },
  queries: { cheapest: ({ items }) => keysOf(items.by.byCents.where().list({ limit: 3 })) },
});

export const removed = defineService({
  name,
  state: { items: rows.index('byCents', ['cents']) },
  commands: {
    setPrice({ items }, { key, cents }: Price) {
      const { euros: _, ...rest } = items.get(key) ?? {};
      items.set(key, { ...rest, cents });
    },
  },
  queries: { cheapest: ({ items }) => keysOf(items.by.byCents.where().list({ limit: 3 })) },
});
