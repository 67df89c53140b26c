#!/usr/bin/env node
import { writeFileSync } from 'node:fs';
import { copyGenerated, writeGenerated } from './files.ts';
import { generate, protoFiles } from './generate.ts';
import { isLuaModuleCurrent, LUA_MODULE_PATH, luaModule } from './lua-binary.ts';

const usage = `usage, in the directory of a package: smalti-codegen <command>

  generate   proto/*.proto -> src/generated
  copy       the JavaScript in src/generated -> dist/generated
  lua        the Lua interpreter of lua-redis-wasm -> a module of @smalti/server
`;

const here = process.cwd();
const command = process.argv[2];
if (command === 'generate') {
  if (protoFiles(here).length > 0) writeGenerated(here, await generate(here));
} else if (command === 'copy') {
  copyGenerated(here);
} else if (command === 'lua') {
  if (!isLuaModuleCurrent()) writeFileSync(LUA_MODULE_PATH, luaModule());
} else {
  process.stderr.write(usage);
  process.exitCode = 2;
}
