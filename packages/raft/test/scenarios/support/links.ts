import type { Message } from '../../../src/engine/messages.ts';

/** The links between nodes, one per direction. A message stays in flight until it is taken off its link. */
export class Links {
  /** The messages in flight, in order. A link has a queue only while its nodes are connected. */
  readonly #waiting = new Map<string, Message[]>();
  readonly #cuts = new Set<string>();

  waiting(from: string, to: string): readonly Message[] {
    return this.#waiting.get(nameOf(from, to)) ?? [];
  }

  /** Returns false if the message is lost. */
  put(from: string, to: string, message: Message): boolean {
    const waiting = this.#waiting.get(nameOf(from, to));
    if (waiting === undefined || this.#cuts.has(nameOf(from, to))) return false;
    waiting.push(message);
    return true;
  }

  take(from: string, to: string, message: Message): void {
    const waiting = this.#waiting.get(nameOf(from, to));
    const at = waiting?.indexOf(message) ?? -1;
    if (at !== -1) waiting?.splice(at, 1);
  }

  bond(a: string, b: string): void {
    this.#waiting.set(nameOf(a, b), []).set(nameOf(b, a), []);
  }

  /** Ends the connection and drops its messages in flight. Returns false if there was no connection. */
  unbond(a: string, b: string): boolean {
    return this.#waiting.delete(nameOf(a, b)) && this.#waiting.delete(nameOf(b, a));
  }

  cut(from: string, to: string): void {
    this.#cuts.add(nameOf(from, to));
  }

  heal(): void {
    this.#cuts.clear();
  }
}

function nameOf(from: string, to: string): string {
  return `${from}->${to}`;
}
