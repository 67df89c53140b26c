import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { readGenerated } from '../src/files.ts';
import { generate, protoFiles } from '../src/generate.ts';
import { isLuaModuleCurrent, LUA_MODULE_PATH, luaBinary } from '../src/lua-binary.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const packages = ['packages', 'apps']
  .flatMap((folder) => readdirSync(join(root, folder)).map((name) => join(folder, name)))
  .filter((name) => existsSync(join(root, name, 'package.json')) && protoFiles(join(root, name)).length > 0);

it.each(packages)(
  "the generated code of %s matches the output of 'pnpm generate' for its schemas",
  async (name) => {
    expect(readGenerated(join(root, name))).toEqual(await generate(join(root, name)));
  },
);

it("the embedded Lua interpreter matches the output of 'pnpm generate' for the pinned package", () => {
  const [, base64 = ''] = /'([\w+/=]{1000,})'/.exec(readFileSync(LUA_MODULE_PATH, 'utf8')) ?? [];
  expect(brotliDecompressSync(Buffer.from(base64, 'base64')).equals(luaBinary())).toBe(true);
  expect(isLuaModuleCurrent()).toBe(true);
});
