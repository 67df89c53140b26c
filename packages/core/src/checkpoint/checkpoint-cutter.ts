import { invariant } from '../errors/invariant.ts';
import type { Hasher } from '../ports/hasher.ts';
import { checkFormat } from './format.ts';
import { type ItemSource, itemsOf } from './item-source.ts';
import type { PartMemory } from './part-memory.ts';
import { nameNewPart } from './part-name.ts';
import { type CheckpointHeader, type CheckpointRoot, encodeRoot, type Section } from './root.ts';
import type { CutPart } from './split-item.ts';
import { TreeBuilder } from './tree-builder.ts';

/** The input of a {@link CheckpointCutter}. */
export interface CheckpointParts {
  readonly header: CheckpointHeader;
  /** The items of each section, by section name. They must not change until the cutter has finished. */
  readonly sections: ReadonlyMap<string, ItemSource>;
  readonly hasher: Hasher;
  /** Allocates the bytes of parts. By default each part gets its own buffer. */
  readonly memory?: PartMemory;
}

/** A finished checkpoint. */
export interface CutCheckpoint {
  readonly root: CheckpointRoot;
  /** The hash of the root, which identifies the whole state. */
  readonly name: CutPart['name'];
  /** The total size of all parts, including the root, as recorded in the manifest. */
  readonly bytes: number;
}

/**
 * Splits a captured state incrementally into a Merkle tree of parts, using content-defined chunking. The output depends only on the header
 * and the items, never on the step sizes. The cutter does no I/O and holds only the open node of each level: the caller stores the parts.
 *
 * @example
 * ```ts
 * import type { CheckpointCutter, CutPart } from '@smalti/core';
 *
 * declare function put(parts: readonly CutPart[]): Promise<void>;
 * async function cut(cutter: CheckpointCutter): Promise<void> {
 *   while (cutter.result === null) await put(cutter.step(64 * 1024));
 * }
 * ```
 */
export class CheckpointCutter {
  readonly #parts: CheckpointParts;
  readonly #work: Generator<void, CutCheckpoint>;
  #out: CutPart[] = [];
  #done = 0;
  /** The value of `#done` at which the current step ends. */
  #end = 0;
  #result: CutCheckpoint | null = null;

  /** @throws RangeError if the format is unknown or invalid. */
  constructor(parts: CheckpointParts) {
    checkFormat(parts.header.format);
    this.#parts = parts;
    this.#work = this.#cut();
  }

  /** The finished checkpoint, or null while items remain. */
  get result(): CutCheckpoint | null {
    return this.#result;
  }

  /** The bytes processed so far: inline items, plus the parts of split items. */
  get done(): number {
    return this.#done;
  }

  /**
   * Processes about `bytes` more, overshooting by at most one item or part. Returns the completed parts, children before parents and the
   * root last. A part may be returned again if the same bytes occur in several places. After an error the cutter is unusable.
   *
   * @throws InvariantError if the items are not in canonical order.
   * @throws RangeError if an item or the root exceeds its size limit. Errors of the item source are passed on.
   */
  step(bytes: number): readonly CutPart[] {
    invariant(bytes > 0, 'a step has some bytes');
    if (this.#result !== null) return [];
    this.#end = this.#done + bytes;
    const { value, done: ended } = this.#work.next();
    if (ended === true) {
      invariant(value !== undefined, 'nothing is cut after an error');
      this.#result = value;
    }
    const out = this.#out;
    this.#out = [];
    return out;
  }

  /** Yields at the end of each step. */
  *#cut(): Generator<void, CutCheckpoint> {
    const { header, sections: sources, hasher, memory } = this.#parts;
    const sections: Section[] = [];
    const names = [...sources.keys()].sort();
    for (const name of names) {
      const builder = new TreeBuilder(header.format, hasher, (part) => this.#out.push(part), memory);
      for (const items of itemsOf(sources.get(name) as ItemSource, header.format.targetBytes)) {
        for (const item of items) {
          if (builder.addShort(item)) {
            this.#done += item.key.length + item.value.length;
            if (this.#done >= this.#end) yield;
          } else {
            for (const bytes of builder.add(item)) {
              this.#done += bytes;
              if (this.#done >= this.#end) yield;
            }
          }
        }
      }
      sections.push({ name, ...builder.finish() });
    }
    const root = { ...header, sections };
    const bytes = encodeRoot(root);
    const name = nameNewPart(bytes, hasher);
    this.#out.push({ name, bytes });
    return { root, name, bytes: sections.reduce((sum, tree) => sum + tree.bytes, bytes.length) };
  }
}
