import { deepFreeze, freezeCollection } from '@smalti/core-internal';
import type { FeedSubject } from '../backend/state-view.ts';
import { ambiguousKeyError, toText } from '../calls/stored-text.ts';

/** Decodes the values of a collection. `name` identifies a value in the error if it cannot be decoded. */
export interface Decoder {
  fromStored(text: string, name?: string | number): unknown;
}

/** A decoded value, which all places with the same stored text share. */
interface Decoded {
  readonly text: string;
  readonly value: unknown;
  /** The number of the last build that used the value. */
  build: number;
  /** The value's position in that build, or one of its positions. */
  position: number;
}

/** Builds the snapshots of one mirror. Each reuses the decoded keys and values of the one before. */
export class SnapshotBuilder {
  readonly #type: FeedSubject['type'];
  readonly #decoder: Decoder;
  readonly #where: string;
  #snapshot: unknown;
  /** The stored content of the last snapshot, or null before the first. */
  #texts: readonly string[] | null = null;
  /** The keys of the last snapshot, if it is a map. */
  #keys: readonly string[] = [];
  /** The values of the last snapshot, in order. */
  #values: readonly Decoded[] = [];
  /** Holds exactly the members of `#values`, except during a build. */
  readonly #valuesByText = new Map<string, Decoded>();
  #buildCount = 0;

  constructor(type: FeedSubject['type'], decoder: Decoder, where: string) {
    this.#type = type;
    this.#decoder = decoder;
    this.#where = where;
  }

  /**
   * Returns the snapshot of a content, which is the last snapshot if the content is the same.
   *
   * @param texts the stored values in order. In a map, each value follows its key. The array is kept.
   * @throws SmaltiError `ENCODING`
   */
  build(texts: readonly string[]): unknown {
    if (this.#texts !== null && areEqual(texts, this.#texts)) return this.#snapshot;
    const keys = this.#type === 'hash' ? this.#decodeKeys(texts) : [];
    const added: Decoded[] = [];
    let values: Decoded[];
    try {
      values = this.#decodeValues(texts, keys, added);
      this.#snapshot = this.#assemble(keys, values);
    } catch (error) {
      for (const { text } of added) this.#valuesByText.delete(text);
      throw error;
    }
    for (const old of this.#values) if (old.build !== this.#buildCount) this.#valuesByText.delete(old.text);
    this.#texts = texts;
    this.#keys = keys;
    this.#values = values;
    return this.#snapshot;
  }

  /** Walks the old and the new keys side by side. Both are in byte order. */
  #decodeKeys(texts: readonly string[]): string[] {
    const oldTexts = this.#texts ?? [];
    const oldKeys = this.#keys;
    const keys = new Array<string>(texts.length >> 1);
    for (let i = 0, old = 0; i < keys.length; i++) {
      const stored = texts[2 * i] as string;
      let key: string | undefined;
      for (; key === undefined && old < oldKeys.length; old++) {
        const oldStored = oldTexts[2 * old] as string;
        if (oldStored === stored) key = oldKeys[old];
        else if (oldStored > stored) break;
      }
      keys[i] = key ?? toText(stored);
    }
    return keys;
  }

  /**
   * Most values follow the same value as in the last snapshot. Only the others are looked up by their text,
   * which costs as much as building the snapshot's map.
   *
   * @param added receives the values that had to be decoded.
   */
  #decodeValues(texts: readonly string[], keys: readonly string[], added: Decoded[]): Decoded[] {
    const type = this.#type;
    const build = ++this.#buildCount;
    const oldValues = this.#values;
    const values = new Array<Decoded>(type === 'hash' ? keys.length : texts.length);
    for (let i = 0, old = 0; i < values.length; i++) {
      const text = texts[type === 'hash' ? 2 * i + 1 : i] as string;
      let decoded = oldValues[old];
      if (decoded !== undefined && decoded.text === text) old++;
      else {
        decoded = this.#valuesByText.get(text);
        if (decoded === undefined) {
          const value = deepFreeze(this.#decoder.fromStored(text, type === 'list' ? i : keys[i]));
          decoded = { text, value, build, position: i };
          this.#valuesByText.set(text, decoded);
          added.push(decoded);
        } else if (decoded.build !== build) old = decoded.position + 1;
      }
      decoded.build = build;
      decoded.position = i;
      values[i] = decoded;
    }
    return values;
  }

  #assemble(keys: readonly string[], values: readonly Decoded[]): unknown {
    switch (this.#type) {
      case 'string':
        return values[0]?.value;
      case 'list':
        return Object.freeze(values.map(({ value }) => value));
      case 'set':
        return freezeCollection(new Set(values.map(({ value }) => value)));
      default: {
        const entries = new Map<string, unknown>();
        for (let i = 0; i < keys.length; i++) {
          const key = keys[i] as string;
          if (entries.set(key, values[i]?.value).size === i) throw ambiguousKeyError(key, this.#where);
        }
        return freezeCollection(entries);
      }
    }
  }
}

function areEqual(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((text, i) => text === b[i]);
}
