/** The data of a web shop: JSON records of orders, and jobs that send mail. It is the same in every run. */
import { hash as digest } from 'node:crypto';
import { seededRandom } from '../scale/documents.ts';

const ORDER_COUNT = 120_000;
const JOB_COUNT = 100_000;
export const SHOP_ITEMS = ORDER_COUNT + JOB_COUNT;
export const SHOP_MEGABYTES = 90;
export const BATCH_ITEMS = 125;
const UPDATE_COUNT = 2_000;

const splitWords = (text: string): readonly string[] => text.split(' ');
const FIRST_NAMES = splitWords(
  'Ada Ben Chloe David Elif Farid Greta Hiro Ines Jonas Kofi Lena Mateo Nora Omar Priya',
);
const LAST_NAMES = splitWords(
  'Adams Berg Costa Diaz Evans Fischer Garcia Haddad Ito Jensen Kim Lopez Meyer Novak Okafor Patel',
);
const CITIES = splitWords(
  'Amsterdam Berlin Chicago Dublin Lagos Lisbon Madrid Mumbai Osaka Paris Toronto Warsaw',
);
const STREETS = splitWords('Church High Lake Market Mill Park River Station');
const PRODUCTS = splitWords(
  'backpack bottle cable charger headphones jacket keyboard lamp notebook umbrella',
);
const ORDER_STATES = splitWords('pending paid packed shipped delivered returned');
const MAIL_TEMPLATES = splitWords('order-confirmation shipping-notice payment-reminder review-request');
const FIRST_TIME_MS = Date.UTC(2026, 0, 1);

/**
 * Returns the random choices for one item: a UUID, a token, a person, a time, and a function that draws
 * further numbers.
 */
function randomFieldsFor(name: string, number: number) {
  const hash = digest('sha512', `${name} ${number}`, 'buffer');
  let at = 16;
  const below = (limit: number): number => {
    at += 2;
    return hash.readUInt16LE(at) % limit;
  };
  const pick = (list: readonly string[]): string => list[below(list.length)] as string;
  const [first, last] = [pick(FIRST_NAMES), pick(LAST_NAMES)];
  return {
    below,
    pick,
    id: hash.toString('hex', 0, 16).replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
    token: digest('sha256', hash, 'base64url').slice(0, 28),
    person: { name: `${first} ${last}`, email: `${first}.${last}${below(1000)}@example.com`.toLowerCase() },
    time: new Date(FIRST_TIME_MS + number * 60_000 + below(60_000)).toISOString(),
  };
}

function generateOrder(number: number): object {
  const { below, pick, id, token, person, time } = randomFieldsFor('order', number);
  const items = Array.from({ length: 1 + below(3) }, () => ({
    sku: `SKU-${10_000 + below(5_000)}`,
    title: pick(PRODUCTS),
    quantity: 1 + below(4),
    priceCents: 99 + 100 * below(200),
  }));
  const address = {
    street: `${1 + below(200)} ${pick(STREETS)} Street`,
    city: pick(CITIES),
    postalCode: String(10_000 + below(60_000)),
  };
  return {
    id,
    status: pick(ORDER_STATES),
    createdAt: time,
    customer: person,
    shippingAddress: address,
    currency: 'EUR',
    paymentId: token,
    items,
  };
}

function generateJob(number: number): object {
  const { below, pick, id, token, person, time } = randomFieldsFor('job', number);
  const variables = {
    order: `order:${1_000_000 + below(60_000)}`,
    product: pick(PRODUCTS),
    locale: 'en-GB',
    unsubscribe: token,
  };
  return {
    type: 'send-email',
    template: pick(MAIL_TEMPLATES),
    to: person,
    variables,
    requestId: id,
    requestedAt: time,
  };
}

export interface ShopBatch {
  readonly kind: 'order' | 'job';
  readonly items: readonly (readonly [key: string, value: object])[];
}

export type Pair = readonly [key: string, json: string];

const keyOf = (kind: ShopBatch['kind'], number: number): string => `${kind}:${1_000_000 + number}`;

export function toPairs({ items }: ShopBatch): Pair[] {
  return items.map(([key, value]) => [key, JSON.stringify(value)]);
}

/** Yields `share` times the data, in batches that fit into one transaction of etcd. */
export function* shopBatches(share: number): Generator<ShopBatch> {
  for (const [kind, count, itemOf] of [
    ['order', ORDER_COUNT * share, generateOrder],
    ['job', JOB_COUNT * share, generateJob],
  ] as const) {
    for (let from = 0; from < count; from += BATCH_ITEMS) {
      const numbers = Array.from({ length: Math.min(BATCH_ITEMS, count - from) }, (_, i) => from + i);
      yield { kind, items: numbers.map((number) => [keyOf(kind, number), itemOf(number)]) };
    }
  }
}

/** Returns the bytes of the keys and JSON values. */
export function shopBytes(share: number): number {
  let bytes = 0;
  for (const batch of shopBatches(share))
    for (const [key, json] of toPairs(batch)) bytes += key.length + json.length;
  return bytes;
}

/**
 * Returns new values for distinct random orders. Each `revision` chooses other orders, and gives them values
 * that they never had.
 */
export function scatteredUpdates(share: number, revision: number): Pair[] {
  const random = seededRandom(revision);
  const numbers = new Set<number>();
  while (numbers.size < UPDATE_COUNT * share) numbers.add(random(ORDER_COUNT * share));
  return [...numbers].map((number) => [
    keyOf('order', number),
    JSON.stringify({ ...generateOrder(number), revision }),
  ]);
}
