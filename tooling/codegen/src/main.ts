#!/usr/bin/env node
import { writeFileSync } from 'node:fs';
import { copyGenerated, writeGenerated } from './files.ts';
import { generate, protoFiles } from './generate.ts';
import { generateLuaModule, isLuaModuleCurrent, LUA_MODULE_PATH } from './lua-binary.ts';

const usage = `usage, in the directory of a package: smalti-codegen <command>

  generate   proto/*.proto -> src/generated
  copy       the JavaScript in src/generated -> dist/generated
  lua        the Lua interpreter of lua-redis-wasm -> a module of @smalti/server
`;

const packageDirectory = process.cwd();
const command = process.argv[2];
if (command === 'generate') {
  if (protoFiles(packageDirectory).length > 0)
    writeGenerated(packageDirectory, await generate(packageDirectory));
} else if (command === 'copy') {
  copyGenerated(packageDirectory);
} else if (command === 'lua') {
  if (!isLuaModuleCurrent()) writeFileSync(LUA_MODULE_PATH, generateLuaModule());
} else {
  process.stderr.write(usage);
  process.exitCode = 2;
}
