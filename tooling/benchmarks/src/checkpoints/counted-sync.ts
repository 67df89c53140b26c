import { openSync, writeSync } from 'node:fs';
import type { StateSync } from '@smalti/core';

/** The sync traffic, in bytes of encoded messages. */
export interface Counts {
  readonly sent: number;
  readonly received: number;
  /** The received bytes that carry checkpoint chunks. */
  readonly chunks: number;
}

/**
 * Wraps a sync strategy and counts its traffic. The count of received bytes is also written to a file, so that it is still available
 * after the process is killed.
 */
export class CountedSync {
  sent = 0;
  received = 0;
  chunks = 0;
  readonly #file: number;
  readonly #record = new Float64Array(1);

  constructor(file: string) {
    this.#file = openSync(file, 'w');
    this.#save();
  }

  // biome-ignore lint/suspicious/noExplicitAny: any strategy, whatever its messages are
  of(strategy: StateSync<any, any>): StateSync<any, any> {
    return {
      ...strategy,
      messages: (version) => {
        const codec = strategy.messages(version);
        return {
          encode: (message) => {
            const bytes = codec.encode(message);
            this.sent += bytes.length;
            return bytes;
          },
          decode: (bytes) => {
            const message = codec.decode(bytes);
            this.received += bytes.length;
            if ((message as { readonly type?: string }).type === 'parts') {
              this.chunks += bytes.length;
              this.#save();
            }
            return message;
          },
        };
      },
    };
  }

  #save(): void {
    this.#record[0] = this.chunks;
    writeSync(this.#file, new Uint8Array(this.#record.buffer), 0, 8, 0);
  }
}
