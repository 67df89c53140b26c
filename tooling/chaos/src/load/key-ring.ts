import type { SimRandom } from '@smalti/simulator';

/** How a key is used. Each key has one kind, so all replies for that key have the same type. */
export type KeyKind = 'register' | 'list' | 'counter' | 'pair';

export interface Key {
  readonly name: string;
  readonly kind: KeyKind;
  /** The number of writes to this key so far. Every value that is set or appended is unique. */
  uses: number;
  /** The number of operations with an unknown outcome. Each makes the history more expensive to check. */
  open: number;
  readonly createdAt: number;
}

const KINDS: readonly KeyKind[] = ['register', 'register', 'list', 'counter', 'pair'];
const MAX_IN_FLIGHT = 4;
const MAX_USES = 300;

/** The keys in use. Each is replaced after a while, to keep its history short. */
export class KeyRing {
  readonly #random: SimRandom;
  readonly #now: () => number;
  readonly #keyLifetimeMs: number;
  readonly #slots: Key[];
  #createdCount = 0;

  /** @param lifeMs the approximate lifetime of a key. */
  constructor(random: SimRandom, now: () => number, width: number, lifeMs: number) {
    this.#random = random;
    this.#now = now;
    this.#keyLifetimeMs = lifeMs;
    // Keys start at different ages, so that they are not all replaced at once.
    this.#slots = Array.from({ length: width }, (_, i) => this.#createKey(-(i / width) * lifeMs));
  }

  /** The number of keys created so far. */
  get createdCount(): number {
    return this.#createdCount;
  }

  /** Picks a key for the next operation. */
  next(): Key {
    const slot = this.#random.below(this.#slots.length);
    const key = this.#slots[slot] ?? this.#createKey(0);
    const isSpent = key.open >= MAX_IN_FLIGHT || key.uses >= MAX_USES;
    if (!isSpent && this.#now() - key.createdAt < this.#keyLifetimeMs) return key;
    const fresh = this.#createKey(0);
    this.#slots[slot] = fresh;
    return fresh;
  }

  #createKey(ageMs: number): Key {
    const kind = this.#random.pick(KINDS);
    return {
      name: `${kind}-${++this.#createdCount}`,
      kind,
      uses: 0,
      open: 0,
      createdAt: this.#now() + ageMs,
    };
  }
}
