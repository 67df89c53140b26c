import { createInterface } from 'node:readline/promises';
import type { Ask } from './run-recover.ts';

/** Asks whoever sits at the terminal of this process; null if there is none. */
export function terminal(): Ask {
  const { stdin: input, stdout: output } = process;
  if (!(input.isTTY && output.isTTY)) return null;
  return async (question) => {
    const lines = createInterface({ input, output });
    // Whoever ends the input has said nothing.
    const ended = new Promise<string>((resolve) => lines.once('close', () => resolve('')));
    try {
      return await Promise.race([lines.question(question), ended]);
    } finally {
      lines.close();
    }
  };
}
