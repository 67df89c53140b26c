/** Rewrites generated code so that setting a `oneof` field does not iterate over all its other fields. */
import { readFileSync } from 'node:fs';

const fastSetterSource = readFileSync(new URL('../templates/one-of-setter.js', import.meta.url), 'utf8');
const slowSetter = '$util.oneOfSetter(';

export function withFastOneOfs(code: string): string {
  if (!code.includes(slowSetter)) return code;
  return `${code.replaceAll(slowSetter, '$oneOfSetter(').trimEnd()}\n\n${fastSetterSource}`;
}
