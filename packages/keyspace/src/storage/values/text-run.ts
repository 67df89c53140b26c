import { allocateUnpooled, copyBytes, type HostBuffer, latin1Of } from './latin1-bytes.ts';

/** The maximum bytes of a run. */
export const MAX_RUN_BYTES = 256 * 1024;
/** Decoding adds about this much heap for each string: V8's header and padding. */
export const DECODED_STRING_BYTES = 20;
/**
 * Runs share strings of at least this length. V8 gives such a string pages of its own, and never moves it. It
 * copies a shorter one twice before it reaches the old generation.
 */
const SHARED_TEXT_BYTES = 192 * 1024;

/**
 * Consecutive strings from a checkpoint, which stay joined in one string until they are needed. Creating
 * millions of strings, and collecting garbage among them, would be the largest part of a load.
 *
 * The run is on the heap, so it counts against the heap limit as its strings would. It holds no chunk.
 */
export class TextRun {
  /** The writer's buffer, then the joined strings, and finally the separate strings. */
  #content: HostBuffer | string | string[];
  /** The offset in the content of each string, and then that of the end. */
  #offsets: number[];
  /** The runs whose content is a slice of the same string, including this one; null if there is no other. */
  #sharers: readonly TextRun[] | null = null;

  /** @param offsets is extended by the writer, until it calls {@link share}. */
  constructor(buffer: HostBuffer, offsets: number[]) {
    this.#content = buffer;
    this.#offsets = offsets;
  }

  /** Moves runs from the first `bytes` of their writer's buffer into one string. */
  static share(runs: readonly TextRun[], buffer: HostBuffer, bytes: number): void {
    const text = latin1Of(buffer, 0, bytes);
    const undecoded = runs.filter((run) => run.#content === buffer);
    for (const run of undecoded) {
      const [start = 0] = run.#offsets;
      run.#content = text.slice(start, run.#offsets.at(-1));
      run.#offsets = run.#offsets.map((offset) => offset - start);
      run.#sharers = runs.length > 1 ? undecoded : null;
    }
    if (undecoded.length < runs.length) TextRun.#separate(undecoded);
  }

  /** Gives each run a string of its own, so that none keeps the bytes of another alive. */
  static #separate(runs: readonly TextRun[]): void {
    for (const run of runs) {
      run.#sharers = null;
      if (typeof run.#content === 'string') run.#content = copyText(run.#content, 0, run.#content.length);
    }
  }

  /** The total length of the strings. */
  get bytes(): number {
    return (this.#offsets.at(-1) as number) - (this.#offsets[0] as number);
  }

  lengthAt(i: number): number {
    return (this.#offsets[i + 1] as number) - (this.#offsets[i] as number);
  }

  /** Returns a string that does not keep the run alive. */
  textAt(i: number): string {
    const content = this.#content;
    const from = this.#offsets[i] as number;
    const to = this.#offsets[i + 1] as number;
    if (typeof content === 'string') return copyText(content, from, to);
    return Array.isArray(content) ? (content[i] as string) : latin1Of(content, from, to);
  }

  /**
   * Returns all strings, and frees the joined one. Snapshots that still hold the run then share the strings.
   * Call this before a run is dropped, unless its sharers are dropped too.
   */
  decode(): readonly string[] {
    if (Array.isArray(this.#content)) return this.#content;
    const texts = new Array<string>(this.#offsets.length - 1);
    for (let i = 0; i < texts.length; i++) texts[i] = this.textAt(i);
    this.#content = texts;
    if (this.#sharers !== null) TextRun.#separate(this.#sharers);
    return texts;
  }
}

/** Copies bytes from the chunks of one checkpoint into runs. */
export class TextRunWriter {
  #spareBytes: number;
  #buffer: HostBuffer | null = null;
  #usedBytes = 0;
  /** The runs whose strings are still in the buffer. */
  #runs: TextRun[] = [];
  /** The offsets of the last run. */
  #offsets: number[] = [];

  /** @param spareBytes limits the heap that the decoding of all runs may add later. */
  constructor(spareBytes: number) {
    this.#spareBytes = spareBytes;
  }

  /** Takes some of the spare bytes. Returns false if too few are left; the caller must then decode. */
  reserve(bytes: number): boolean {
    if (bytes > this.#spareBytes) return false;
    this.#spareBytes -= bytes;
    return true;
  }

  /** Ends the current run, and begins another. */
  begin(): TextRun {
    if (this.#usedBytes >= SHARED_TEXT_BYTES) this.flush();
    this.#buffer ??= allocateUnpooled(SHARED_TEXT_BYTES + MAX_RUN_BYTES);
    this.#offsets = [this.#usedBytes];
    const run = new TextRun(this.#buffer, this.#offsets);
    this.#runs.push(run);
    return run;
  }

  /** Returns true if {@link add} still adds to this run. */
  isWriting(run: TextRun): boolean {
    return this.#runs[this.#runs.length - 1] === run;
  }

  /**
   * Adds a string to the current run, which must stay within {@link MAX_RUN_BYTES}, and returns its index.
   */
  add(bytes: Uint8Array, from: number, to: number): number {
    copyBytes(bytes, from, to, this.#buffer as HostBuffer, this.#usedBytes);
    this.#usedBytes += to - from;
    return this.#offsets.push(this.#usedBytes) - 2;
  }

  /**
   * Ends the current run. Later runs share no string with earlier ones, so call this between the runs of
   * owners that can be dropped separately.
   */
  flush(): void {
    if (this.#runs.length === 0) return;
    TextRun.share(this.#runs, this.#buffer as HostBuffer, this.#usedBytes);
    this.#runs = [];
    this.#usedBytes = 0;
  }
}

/** The longest slice that V8 copies. A longer one refers to its parent. */
const MAX_COPIED_SLICE_LENGTH = 12;

/** Like `slice`, but the result does not keep `text` alive. */
function copyText(text: string, from: number, to: number): string {
  if (to - from <= MAX_COPIED_SLICE_LENGTH) return text.slice(from, to);
  return [text[from], text.slice(from + 1, to)].join('');
}
