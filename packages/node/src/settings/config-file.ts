import { readNamedFile } from './named-file.ts';
import { decodeText } from './text-encoding.ts';
import { UsageError } from './usage-error.ts';

/**
 * Reads a JSON config file, whose keys are the names of the flags and sections such as `timing` and `limits`.
 * @throws UsageError.
 */
export function readConfig(file: string): Record<string, unknown> {
  const content = decodeText(readNamedFile('--config', file, 'give the path of a readable JSON file'));
  let value: unknown;
  try {
    value = JSON.parse(content);
  } catch (error) {
    throw new UsageError(
      '--config',
      file,
      `is not valid JSON: ${explainInvalidJson(content, error as Error)}`,
    );
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new UsageError('--config', file, 'must be a JSON object, such as {"id": "n1"}');
  }
  return value as Record<string, unknown>;
}

/** Common mistakes in JSON, matched outside of string literals. */
const JSON_MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/\/\/|\/\*|^[ \t]*#/m, 'JSON does not allow comments'],
  [/,\s*[}\]]/, 'JSON does not allow trailing commas'],
  [/['\u2018-\u201f]/, 'keys and strings need straight double quotes'],
  [/[{,]\s*[A-Za-z_]/, 'keys need double quotes'],
];

function explainInvalidJson(content: string, error: Error): string {
  if (content.trim() === '') return 'it is empty';
  const message = error.message.replaceAll(/\s+/g, ' ');
  const bare = content.replaceAll(/"(?:[^"\\\n]|\\.)*"/g, (text) => ' '.repeat(text.length));
  for (const [pattern, rule] of JSON_MISTAKES) {
    const at = pattern.exec(bare)?.index;
    if (at !== undefined) return `${rule}, see line ${bare.slice(0, at).split('\n').length} (${message})`;
  }
  return message;
}
