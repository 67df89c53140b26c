import type { Message } from '../../../src/engine/messages.ts';

/** The links between nodes, one per direction. A message stays in flight until it is taken off its link. */
export class Links {
  /** The messages in flight, in order. A link has a queue only while its nodes are connected. */
  readonly #messagesInFlight = new Map<string, Message[]>();
  readonly #cutLinks = new Set<string>();

  waiting(from: string, to: string): readonly Message[] {
    return this.#messagesInFlight.get(linkKey(from, to)) ?? [];
  }

  /** Returns false if the message is lost. */
  put(from: string, to: string, message: Message): boolean {
    const waiting = this.#messagesInFlight.get(linkKey(from, to));
    if (waiting === undefined || this.#cutLinks.has(linkKey(from, to))) return false;
    waiting.push(message);
    return true;
  }

  take(from: string, to: string, message: Message): void {
    const waiting = this.#messagesInFlight.get(linkKey(from, to));
    const at = waiting?.indexOf(message) ?? -1;
    if (at !== -1) waiting?.splice(at, 1);
  }

  bond(a: string, b: string): void {
    this.#messagesInFlight.set(linkKey(a, b), []).set(linkKey(b, a), []);
  }

  /** Ends the connection and drops its messages in flight. Returns false if there was no connection. */
  unbond(a: string, b: string): boolean {
    return this.#messagesInFlight.delete(linkKey(a, b)) && this.#messagesInFlight.delete(linkKey(b, a));
  }

  cut(from: string, to: string): void {
    this.#cutLinks.add(linkKey(from, to));
  }

  heal(): void {
    this.#cutLinks.clear();
  }
}

function linkKey(from: string, to: string): string {
  return `${from}->${to}`;
}
