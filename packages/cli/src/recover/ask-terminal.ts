import { createInterface } from 'node:readline/promises';
import type { Ask } from './run-recover.ts';

/** Returns a function that prompts the user on this process's terminal; null if there is no terminal. */
export function terminal(): Ask {
  const { stdin: input, stdout: output } = process;
  if (!(input.isTTY && output.isTTY)) return null;
  return async (question) => {
    const lines = createInterface({ input, output });
    // The end of the input counts as an empty answer.
    const ended = new Promise<string>((resolve) => lines.once('close', () => resolve('')));
    try {
      return await Promise.race([lines.question(question), ended]);
    } finally {
      lines.close();
    }
  };
}
