/*
 * Makes the 32-bit Lua interpreter of lua-redis-wasm compute what Redis computes on x86-64. There, `long` and
 * `size_t` have 64 bits, and a cast of a double that is out of range gives the lowest integer, whereas
 * WebAssembly gives the nearest one. Wrappers in Lua would slow down every call of a library function, and
 * change its error messages. The patch also spares `redis.call` a check of its arguments in Lua.
 *
 * The indexes of functions and locals, and the addresses, belong to one build. To find them in another, read
 * the output of `wasm2wat` beside the C sources in deps/lua/src of Redis.
 * packages/server/test/scripts/lua-libraries.rest.test.ts compares the result with redis-server.
 */
import { createHash } from 'node:crypto';
import { type Patch, patchWasm, type Replacement } from './patch-wasm.ts';

/** The SHA-256 of the build that the patch fits. */
const EXPECTED_BUILD_SHA256 = 'c95b450f963b03479fe34da98bfecff67f277708dff89893ce2e40f898a0b42a';

const [INT32_END, INT64_END, UINT64_END] = [2 ** 31, 2 ** 63, 2 ** 64];
/** The address of the 64-bit state of `rand`. */
const RAND_STATE_ADDRESS = 28672;
/**
 * The address at which `strtoul` leaves all 64 bits of its result. Emscripten does not use the first KiB of
 * memory.
 */
const WIDE_RESULT_ADDRESS = 768;
/** The digits of a command's integer argument end at this address. They take up to 17 bytes. */
const DIGITS_END = 800;
const [LUA_TNUMBER, LUA_TSTRING] = [3, 4];

const functionIndexes = {
  protect_globals_index: 27,
  redis_call_common: 51,
  lua_type: 62,
  lua_tointeger: 68,
  lua_tolstring: 70,
  lua_pushnumber: 75,
  lua_pushlstring: 77,
  lua_error: 101,
  luaL_checknumber: 251,
  luaL_checkinteger: 252,
  luaL_optinteger: 253,
  luaB_tonumber: 293,
  luaB_tostring: 294,
  str_byte: 317,
  str_find_aux: 322,
  str_format: 323,
  str_sub: 335,
  math_frexp: 350,
  math_random: 359,
  math_randomseed: 360,
  json_append_data: 371,
  mp_encode_lua_type: 387,
  mp_decode_to_lua_type: 390,
  mp_unpack_one: 394,
  mp_unpack_limit: 395,
  b_pack: 398,
  optsize: 399,
  b_unpack: 401,
  srand: 467,
  strtoul: 491,
};

/**
 * Replaces the double on the stack by the lowest integer of its width, if a cast to that width would
 * overflow.
 */
const FIT_INT32 = `f64.const ${INT32_END} call $fit`;
const FIT_INT64 = `f64.const ${INT64_END} call $fit`;

const addedFunctions: Patch['functions'] = {
  // (value, end): returns the value if its magnitude is below `end`, and otherwise `-end`.
  fit: {
    params: ['f64', 'f64'],
    result: 'f64',
    code: 'local.get 0  local.get 1 f64.neg  local.get 0 f64.abs local.get 1 f64.lt  select',
  },
  // (value): casts to unsigned long.
  toUnsigned: {
    params: ['f64'],
    result: 'i64',
    code: `
      local.get 0 f64.const ${UINT64_END} f64.ge if  i64.const 0 return  end
      local.get 0 f64.const ${INT64_END} f64.ge if  local.get 0 f64.const ${UINT64_END} f64.sub local.set 0  end
      local.get 0 ${FIT_INT64} i64.trunc_sat_f64_s`,
  },
  // (L, argument): reads a 64-bit position in a string. No string reaches 2 GiB, so the nearest 32-bit
  // position has the same effect.
  checkPosition: {
    params: ['i32', 'i32'],
    result: 'i32',
    code: `local.get 0 local.get 1 call $luaL_checknumber ${FIT_INT64} i32.trunc_sat_f64_s`,
  },
  // (L, argument, default)
  optPosition: {
    params: ['i32', 'i32', 'i32'],
    result: 'i32',
    code: `
      local.get 0 local.get 1 call $lua_type i32.const 0 i32.le_s if  local.get 2 return  end
      local.get 0 local.get 1 call $checkPosition`,
  },
  // (start, size, isLittleEndian, significance): returns the address of one byte of an integer.
  byteAddress: {
    params: ['i32', 'i32', 'i32', 'i32'],
    result: 'i32',
    code: 'local.get 0  local.get 3  local.get 1 local.get 3 i32.sub i32.const 1 i32.sub  local.get 2 select  i32.add',
  },
  // (start, size, isLittleEndian, value)
  putInteger: {
    params: ['i32', 'i32', 'i32', 'i64'],
    locals: ['i32'],
    code: `
      loop
        local.get 4 local.get 1 i32.ge_s if  return  end
        local.get 0 local.get 1 local.get 2 local.get 4 call $byteAddress  local.get 3 i64.store8 0
        local.get 3 i64.const 8 i64.shr_u local.set 3
        local.get 4 i32.const 1 i32.add local.set 4
        br 0
      end`,
  },
  // (start, size, isLittleEndian, isSigned)
  getInteger: {
    params: ['i32', 'i32', 'i32', 'i32'],
    result: 'f64',
    locals: ['i32', 'i64', 'i64'],
    code: `
      local.get 1 local.set 4
      block loop
        local.get 4 i32.const 0 i32.le_s br_if 1
        local.get 4 i32.const 1 i32.sub local.set 4
        local.get 0 local.get 1 local.get 2 local.get 4 call $byteAddress i64.load8_u 0
        local.get 5 i64.const 8 i64.shl i64.or local.set 5
        br 0
      end end
      i64.const -1  local.get 1 i32.const 3 i32.shl i32.const 1 i32.sub i64.extend_i32_u  i64.shl local.set 6
      local.get 5  local.get 5 local.get 6 i64.or  local.get 5 local.get 6 i64.and i64.eqz  select f64.convert_i64_s
      local.get 5 f64.convert_i64_u
      local.get 3 select`,
  },
  // (L, argument): returns 1 for a string, and for a safe integer other than -0.
  isPlainArgument: {
    params: ['i32', 'i32'],
    result: 'i32',
    locals: ['i32', 'f64'],
    code: `
      local.get 0 local.get 1 call $lua_type local.tee 2 i32.const ${LUA_TNUMBER} i32.eq if
        local.get 0 local.get 1 call $luaL_checknumber local.tee 3 i64.reinterpret_f64
        local.get 3 i64.trunc_sat_f64_s f64.convert_i64_s i64.reinterpret_f64 i64.eq
        local.get 3 f64.abs f64.const ${2 ** 53} f64.lt  i32.and return
      end
      local.get 2 i32.const ${LUA_TSTRING} i32.eq`,
  },
  // (L, argument, address of the length): does what lua_tolstring does for a plain argument, without the slow
  // printf.
  argumentText: {
    params: ['i32', 'i32', 'i32'],
    result: 'i32',
    locals: ['i32', 'f64', 'i64'],
    code: `
      local.get 0 local.get 1 call $lua_type i32.const ${LUA_TSTRING} i32.eq if
        local.get 0 local.get 1 local.get 2 call $lua_tolstring return
      end
      local.get 0 local.get 1 call $luaL_checknumber local.tee 4 f64.abs i64.trunc_sat_f64_s local.set 5
      i32.const ${DIGITS_END} local.set 3
      loop
        local.get 3 i32.const 1 i32.sub local.tee 3  local.get 5 i64.const 10 i64.rem_u i64.const 48 i64.add  i64.store8 0
        local.get 5 i64.const 10 i64.div_u local.tee 5 i64.eqz i32.eqz br_if 0
      end
      local.get 4 f64.const 0 f64.lt if  local.get 3 i32.const 1 i32.sub local.tee 3 i64.const 45 i64.store8 0  end
      local.get 2  i32.const ${DIGITS_END} local.get 3 i32.sub  i32.store 0
      local.get 3`,
  },
};

const addedTexts = {
  missingGlobal: { address: 800, text: "Script attempted to access nonexistent global variable '%s'" },
  nullPointer: { address: 900, text: '%s: (nil)' },
};

const integerArgumentPatches: Replacement[] = [
  // Most callers cast the 64-bit result to int.
  { in: ['lua_tointeger'], from: 'i32.trunc_sat_f64_s', to: `${FIT_INT64} i64.trunc_sat_f64_s i32.wrap_i64` },
  // These callers use all 64 bits.
  { in: ['str_sub', 'mp_unpack_limit'], from: 'call $luaL_checkinteger', to: 'call $checkPosition' },
  {
    in: ['str_sub', 'str_byte', 'str_find_aux', 'b_unpack', 'mp_unpack_one', 'mp_unpack_limit'],
    from: 'call $luaL_optinteger',
    to: 'call $optPosition',
  },
];

const baseLibraryPatches: Replacement[] = [
  // tonumber with a base reads 64 bits.
  { in: ['strtoul'], from: 'i64.const 4294967295', to: 'i64.const -1' },
  {
    in: ['strtoul'],
    from: 'local.get 12 i32.wrap_i64',
    to: `i32.const ${WIDE_RESULT_ADDRESS} local.get 12 i64.store 0  local.get 12 i32.wrap_i64`,
  },
  {
    in: ['luaB_tonumber'],
    from: 'local.get 4 f64.convert_i32_u',
    to: `i32.const ${WIDE_RESULT_ADDRESS} i64.load 0 f64.convert_i64_u`,
  },
  // The prefix 0x does not count as a digit, so it is no number by itself.
  {
    in: ['strtoul'],
    from: 'local.get 3 i32.const 2 i32.add local.set 3',
    to: 'local.get 3 i32.const 2 i32.add local.set 3  i32.const 0 local.set 6',
  },
  // tostring prints cjson.null as glibc does.
  {
    in: ['luaB_tostring'],
    from: 'i32.const 3085',
    to: 'i32.const 3085 i32.const $nullPointer  local.get 2 i32.load 4  select',
  },
  { in: ['protect_globals_index'], from: 'i32.const 2467', to: 'i32.const $missingGlobal' },
];

const stringFormatPatches: Replacement[] = [
  // The length modifier of integers becomes j in place of l.
  { in: ['str_format'], from: 'local.get 3 i32.const 108', to: 'local.get 3 i32.const 106' },
  // %d and %i
  {
    in: ['str_format'],
    from: 'i32.trunc_sat_f64_s i32.store 32',
    to: `${FIT_INT64} i64.trunc_sat_f64_s i64.store 32`,
  },
  // %o, %u, %x and %X
  { in: ['str_format'], from: 'i32.trunc_sat_f64_u i32.store 48', to: 'call $toUnsigned i64.store 48' },
  // %c
  {
    in: ['str_format'],
    from: 'i32.trunc_sat_f64_s i32.store 16',
    to: `${FIT_INT32} i32.trunc_sat_f64_s i32.store 16`,
  },
];

const mathPatches: Replacement[] = [
  // The exponent of infinity and of NaN is 0, where musl leaves it unset.
  {
    in: ['math_frexp'],
    from: 'call $luaL_checknumber',
    to: 'call $luaL_checknumber  local.get 1 i32.const 0 i32.store 12',
  },
  // Redis uses the generator of POSIX's lrand48, so that a seed gives the same numbers on every system.
  {
    in: ['math_random'],
    from: 'i64.const 6364136223846793005 i64.mul i64.const 1 i64.add',
    to: 'i64.const 0x5deece66d i64.mul i64.const 11 i64.add',
  },
  { in: ['math_random'], from: 'i64.const 33 i64.shr_u', to: 'i64.const 16 i64.shl i64.const 33 i64.shr_u' },
  {
    in: ['math_randomseed'],
    from: 'local.get 0 i32.const 1 call $luaL_checkinteger call $srand',
    to: `
      i32.const ${RAND_STATE_ADDRESS}
      local.get 0 i32.const 1 call $luaL_checkinteger i64.extend_i32_u i64.const 16 i64.shl i64.const 0x330e i64.or
      i64.store 0`,
  },
];

const structPatches: Replacement[] = [
  // The options l, L and T have 8 bytes. They share their branch with f, whose code is 102.
  {
    in: ['optsize'],
    from: 'i32.const 4 local.set 3 br 4',
    to: 'i32.const 4 i32.const 8  local.get 1 i32.const 102 i32.eq  select local.set 3 br 4',
  },
  // The branch skips the 32-bit putinteger.
  {
    in: ['b_pack'],
    from: 'select local.set 2 block',
    to: `
      select local.set 2 block
      local.get 1 i32.const 1056 i32.add  local.get 4  local.get 3  local.get 12 call $toUnsigned  call $putInteger
      br 0`,
  },
  // The result of the 32-bit getinteger is dropped. Lower-case options, whose codes exceed 96, are signed.
  {
    in: ['b_unpack'],
    from: 'f64.convert_i32_s end call $lua_pushnumber',
    to: `
      f64.convert_i32_s end drop
      local.get 7  local.get 3  local.get 2 i32.load 24  local.get 13 i32.const 96 i32.gt_s  call $getInteger
      call $lua_pushnumber`,
  },
  // A negative length before c0 is too long, and not 0.
  {
    in: ['b_unpack'],
    from: 'local.get 14 i32.trunc_sat_f64_u',
    to: 'local.get 14 call $toUnsigned f64.convert_i64_u i32.trunc_sat_f64_u',
  },
];

const serializerPatches: Replacement[] = [
  // cjson encodes a table with a key from 2^31 as an object.
  { in: ['json_append_data'], from: 'i32.trunc_sat_f64_s', to: `${FIT_INT32} i32.trunc_sat_f64_s` },
  // cmsgpack packs a whole number beyond 64 bits as a float, and unpacks a uint64 as signed.
  { in: ['mp_encode_lua_type'], from: 'local.get 15 f64.trunc', to: `local.get 15 f64.trunc ${FIT_INT64}` },
  {
    in: ['mp_decode_to_lua_type'],
    from: 'i64.or f64.convert_i64_u call $lua_pushnumber',
    to: 'i64.or f64.convert_i64_s call $lua_pushnumber',
  },
];

/**
 * The module's `redis.pcall` returns nothing, and runs no command, unless all arguments are plain. The
 * prelude then converts them.
 */
const commandArgumentPatches: Replacement[] = [
  {
    in: ['redis_call_common'],
    from: `call $lua_type i32.const ${LUA_TNUMBER} i32.sub i32.const 1 i32.gt_u`,
    to: 'call $isPlainArgument i32.eqz',
  },
  { in: ['redis_call_common'], from: 'call $lua_tolstring', to: 'call $argumentText' },
  {
    in: ['redis_call_common'],
    from: 'local.get 0 i32.const 4729 i32.const 27 call $lua_pushlstring local.get 0 call $lua_error',
    to: 'i32.const 0',
  },
];

/** Returns the patched module of lua-redis-wasm. */
export function patchLua(binary: Uint8Array): Uint8Array {
  const build = createHash('sha256').update(binary).digest('hex');
  if (build !== EXPECTED_BUILD_SHA256)
    throw new Error(`lua-redis-wasm has changed to the build ${build}: adapt lua-patch.ts to it`);
  const replacements = [
    integerArgumentPatches,
    baseLibraryPatches,
    stringFormatPatches,
    mathPatches,
    structPatches,
    serializerPatches,
    commandArgumentPatches,
  ].flat();
  return patchWasm(binary, {
    names: functionIndexes,
    functions: addedFunctions,
    texts: addedTexts,
    replacements,
  });
}
