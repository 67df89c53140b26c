import type { SimRandom } from '@smalti/simulator';

/** The numbers of permanent keys and of temporary keys. */
const PERMANENT_KEY_COUNT = 8;
const TEMPORARY_KEY_COUNT = 12;
const TEMPORARY_KEY_MS = 4_000;

/**
 * Chooses the keys that clients use. Half of the calls go to permanent keys. After a write with an unknown
 * outcome, its key is retired and only read, because each such write makes the key's linearizability check
 * more expensive. A run still has just as many of these writes, but spread over many keys.
 */
export class KeyChooser {
  readonly #random: SimRandom;
  readonly #now: () => number;
  readonly #usedKeys = new Set<string>();
  /** How many times each key was retired and replaced. */
  readonly #generations = new Map<string, number>();
  readonly #retiredKeys: string[] = [];

  constructor(random: SimRandom, now: () => number) {
    this.#random = random;
    this.#now = now;
  }

  /** Every key that was ever used. */
  get all(): readonly string[] {
    return [...this.#usedKeys];
  }

  /** Picks a key to write or read. */
  draw(): string {
    const name = this.#random.chance(0.5) ? this.#drawPermanent() : this.#drawTemporary();
    const key = `${name}.${this.#generationOf(name)}`;
    this.#usedKeys.add(key);
    return key;
  }

  /** Picks a key to read, which may be a retired one. */
  drawToRead(): string {
    return this.#retiredKeys.length > 0 && this.#random.chance(0.15)
      ? this.#random.pick(this.#retiredKeys)
      : this.draw();
  }

  /** Retires a key after a write with an unknown outcome. From then on, the key is only read. */
  retire(key: string): void {
    const [name = '', generation] = key.split('.');
    if (Number(generation) !== this.#generationOf(name)) return;
    this.#generations.set(name, this.#generationOf(name) + 1);
    this.#retiredKeys.push(key);
    if (this.#retiredKeys.length > PERMANENT_KEY_COUNT) this.#retiredKeys.shift();
  }

  #generationOf(name: string): number {
    return this.#generations.get(name) ?? 0;
  }

  #drawPermanent(): string {
    return `lasting-${this.#random.below(PERMANENT_KEY_COUNT)}`;
  }

  #drawTemporary(): string {
    return `passing-${Math.floor(this.#now() / TEMPORARY_KEY_MS)}-${this.#random.below(TEMPORARY_KEY_COUNT)}`;
  }
}
