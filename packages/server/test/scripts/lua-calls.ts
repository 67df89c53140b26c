import * as fc from 'fast-check';
import {
  args,
  boolean,
  bytes,
  type Code,
  count,
  either,
  intIn,
  key,
  list,
  lua,
  nested,
  number,
  numeral,
  oneWord,
  quoted,
  scalar,
  several,
  text,
  value,
} from './lua-values.ts';

/* Generators of Lua expressions, which the differential test evaluates on Smalti and on redis-server. */

/** Generates an expression that uses the function with this name. */
type Generator = (name: string) => Code;
type Generators = Record<string, Generator>;

const call =
  (...parameters: Code[]): Generator =>
  (name) =>
    args(...parameters).map((list) => `${name}(${list})`);
/**
 * Makes an expression of statements, in which `F` stands for the function. `all` collects the results of a
 * call.
 */
const block =
  (...bodies: Code[]): Generator =>
  (name) =>
    either(...bodies).map((body) => `(function() ${body.replace(/\bF\(/g, `${name}(`)} end)()`);
const forFunctions = (library: string, names: string, generator: Generator): Generators =>
  Object.fromEntries(names.split(' ').map((name) => [`${library}.${name}`, generator]));

const numeric = either(number, number, number, numeral);
const position = either(intIn(-8, 8), number);
const array = list(scalar);
const table = either(array, lua`{${several(lua`[${key}] = ${scalar}`, 6)}}`);
const errorValue = either(scalar, 'nil', lua`{err = ${either(scalar, 'nil')}, 1}`);
const functionLiteral = either(
  'function(...) return ... end',
  'function() return missing end',
  "function() redis.call('incr') end",
  lua`function() error(${errorValue}) end`,
);
const source = either(lua`'return ' .. ${numeral}`, text, "'return ...'", "'x = 1'");

const baseCalls: Generators = {
  assert: call(value, scalar),
  collectgarbage: block(
    lua`return type(F(${args(quoted(oneWord('count step collect restart nothing')), intIn(0, 9))}))`,
    lua`local option = ${quoted(oneWord('setpause setstepmul'))} return F(option, F(option, ${count}))`,
  ),
  error: call(errorValue, oneWord('nil 0 1 2 1.5 -1 2^32 2^32+1 2^53 1/0')),
  gcinfo: block(lua`return F(${args(scalar)}) % 1`),
  getmetatable: block(
    lua`return type(F(${value}))`,
    lua`return all(F(setmetatable({}, {__metatable = ${scalar}})))`,
  ),
  ipairs: block(lua`local seen = {} for i, v in F(${args(table)}) do seen[i] = v end return seen`),
  load: block(
    lua`local parts = {${source}, ${source}} local f, e = F(function() return table.remove(parts) end) return e or f()`,
  ),
  loadstring: block(lua`local f, e = F(${args(source, text)}) return e or f(1)`),
  next: call(table, either('nil', key)),
  pairs: block(lua`local seen = {} for k in F(${args(table)}) do seen[#seen + 1] = k end return seen`),
  pcall: block(lua`return all(F(${either(functionLiteral, scalar)}, ${value}))`),
  rawequal: call(scalar, scalar),
  rawget: call(table, key),
  rawset: call(either(table, 'redis'), either(key, number), scalar),
  select: call(either(position, "'#'"), scalar, scalar, scalar),
  setmetatable: block(lua`return F(${args(either(table, '_G'), lua`{__index = ${table}}`)})[${key}]`),
  tonumber: (name) =>
    either(call(numeric)(name), call(numeral, either(intIn(1, 37), '16', '2', count))(name)),
  tostring: call(either(number, number, value, 'cjson.null')),
  type: call(value),
  unpack: call(array, count, count),
  xpcall: call(functionLiteral, either('function(e) return e end', 'type')),
};

const thread = lua`coroutine.create(${functionLiteral})`;
const coroutineCalls: Generators = {
  'coroutine.create': call(functionLiteral),
  'coroutine.resume': call(thread, value, value),
  'coroutine.running': block(lua`return F(${args(scalar)}), coroutine.wrap(function() return F() end)()`),
  'coroutine.status': block(
    lua`local c = ${thread} return F(c), coroutine.resume(c), F(${args(either('c'))})`,
  ),
  'coroutine.wrap': block(lua`return all(F(${args(functionLiteral)})(${value}))`),
  'coroutine.yield': block(
    lua`local f = coroutine.wrap(function(...) return F(...) end) return f(${value}), f(${value})`,
    lua`F(${value})`,
  ),
};

const pattern = quoted(
  several(
    oneWord(
      'a b . .- .* a+ b? %a %d+ %s* %w %p %x %c %u %l %z %W [a-c] [^a] (.) (%w+) () %1 %b() %f[%w] ^ $ % [ ( )',
    ),
    3,
    '',
  ),
);
const modifiers = lua`%${several(fc.constantFrom(...'-+ #0'), 2, '')}${either('', '', intIn(1, 30))}${either('', '', '.', lua`.${intIn(0, 25)}`)}`;
const formatSpecifier = (letters: string): Code =>
  lua`${either('%', modifiers)}${fc.constantFrom(...letters)}`;

const stringCalls: Generators = {
  ...forFunctions('string', 'len lower upper reverse', call(either(text, number))),
  ...forFunctions('string', 'byte sub', call(either(text, number), position, position)),
  ...forFunctions(
    'string',
    'gmatch gfind',
    block(
      lua`local seen = {} for a, b in F(${args(text, pattern)}) do seen[#seen + 1] = {a, b} end return seen`,
    ),
  ),
  'string.char': call(either(intIn(0, 255), number), intIn(0, 255)),
  // The rest of the bytecode depends on the size of a pointer.
  'string.dump': block(lua`return F(${args(functionLiteral)}):sub(1, 8)`),
  'string.find': call(text, pattern, position, boolean),
  'string.format': (name) =>
    either(
      call(quoted(formatSpecifier('ddiouxXc')), numeric)(name),
      call(quoted(formatSpecifier('eEfgG')), numeric)(name),
      call(quoted(formatSpecifier('sq')), either(text, number))(name),
      call(
        quoted(several(either(formatSpecifier('dxsfz'), '%%', ':', '%100d', '%ld'), 3, '')),
        number,
        number,
        number,
      )(name),
      lua`('%d:%x'):format(${args(number, number)})`,
    ),
  'string.gsub': call(
    text,
    pattern,
    either(text, number, "'%1%0'", "'%2'", '{a = 1, b = false}', 'string.upper'),
    position,
  ),
  'string.match': call(text, pattern, position),
  'string.rep': call(either(text, number), count),
};

const mutateTable = (...parameters: Code[]): Code =>
  lua`local t = ${array} return all(F(${args(either('t'), ...parameters)})), t`;
const tableCalls: Generators = {
  ...forFunctions('table', 'getn maxn setn', call(table)),
  ...forFunctions('table', 'foreach foreachi', call(table, either(functionLiteral, 'function() end'))),
  'table.concat': call(list(either(number, text)), either(text, number), count, count),
  'table.insert': block(mutateTable(count, scalar)),
  'table.remove': block(mutateTable(position)),
  'table.sort': block(
    lua`local t = ${either(list(number), list(text), array)} F(${args(either('t'), either('nil', 'function(a, b) return a > b end'))}) return t`,
  ),
};

/** At most one of two arguments is bad, because the C compiler decides which is checked first. */
const operand = either(numeric, numeric, numeric, oneWord('nil {}'));
const mathCalls: Generators = {
  ...forFunctions(
    'math',
    'abs acos asin atan ceil cos cosh deg exp floor frexp log log10 modf rad sin sinh sqrt tan tanh',
    call(numeric),
  ),
  ...forFunctions(
    'math',
    'atan2 fmod mod ldexp pow',
    block(lua`return F(${number}, ${operand})`, lua`return F(${operand}, ${number})`),
  ),
  ...forFunctions('math', 'max min', call(numeric, numeric, numeric)),
  'math.random': block(
    lua`math.randomseed(${number}) return F(), F(${several(numeric, 3)}), F(1000)`,
    lua`math.randomseed(1) for i = 1, ${intIn(1, 500)} do F() end return F()`,
  ),
  'math.randomseed': block(lua`return all(F(${args(numeric)})), math.random(), math.random(1e9)`),
};

/**
 * The results of these functions may differ in their last bits, because redis-server uses another C library.
 */
export const APPROXIMATE = /^math\.(a?(cos|sin|tan)[h2]?|exp|log|log10|pow)$|^operator \^$/;

const bitCalls: Generators = {
  ...forFunctions('bit', 'tobit bnot bswap', call(numeric)),
  ...forFunctions('bit', 'band bor bxor', call(numeric, numeric, numeric)),
  ...forFunctions('bit', 'lshift rshift arshift rol ror', call(numeric, numeric)),
  'bit.tohex': call(numeric, either(intIn(-10, 10), '2^32 + 2')),
};

const layoutOption = either(oneWord('< > < > ! ! !1 !2 !4 !8 !16 x'), ' ');
const numberOption = either(
  oneWord('b B h H l L l L T i I f d'),
  lua`${oneWord('i I')}${either(intIn(0, 9), '16', '32')}`,
);
const textOption = oneWord('s c c2 c0');
const structFormat = quoted(
  several(
    either(
      layoutOption,
      numberOption,
      numberOption,
      numberOption,
      textOption,
      oneWord('c0 c5 !3 i33 z L8 c99999999999'),
    ),
    4,
    '',
    1,
  ),
);
/** A format, and values that fit it. */
const formatWithValues = fc
  .array(
    fc.oneof(
      fc.tuple(layoutOption, either('')),
      fc.tuple(numberOption, lua`, ${numeric}`),
      fc.tuple(numberOption, lua`, ${number}`),
      fc.tuple(textOption, lua`, ${text}`),
      fc.tuple(
        lua`${numberOption}c0`,
        text.map((content) => `, #${content}, ${content}`),
      ),
    ),
    { minLength: 1, maxLength: 5 },
  )
  .map((fields) => ({
    format: `'${fields.map(([option]) => option).join('')}'`,
    values: fields.map(([, values]) => values).join(''),
  }));

const structCalls: Generators = {
  'struct.pack': (name) =>
    either(
      formatWithValues.map(({ format, values }) => `${name}(${format}${values})`),
      call(structFormat, numeric, scalar, numeric, scalar)(name),
    ),
  'struct.size': call(structFormat),
  'struct.unpack': (name) =>
    either(
      formatWithValues.map(({ format, values }) => `${name}(${format}, struct.pack(${format}${values}))`),
      call(structFormat, quoted(bytes(48, 24)), either('nil', intIn(-1, 20)))(name),
      lua`struct.unpack(${structFormat}, ${quoted(bytes(24, 16))}, ${position})`,
      lua`struct.unpack('dLc0', struct.pack('dLc0', ${number}, ${either(intIn(0, 5), number)}, ${text}))`,
    ),
};

const jsonToken = either(
  oneWord(
    String.raw`[ ] { } , : null true "a" "\u00e9\n" "\ud83d\ude00" "\ud83d" "\u0000" "\x" nan inf -Infinity 0x10 +1 01 1. 1e999`,
  ),
  number,
  ' ',
);
const json = either(
  quoted(several(jsonToken, 5, '')),
  quoted(lua`[${several(jsonToken, 2)}]`),
  numeral,
  lua`'{"a":[' .. ${numeral} .. ']}'`,
  lua`cjson.encode(${value})`,
);
const cjsonSetting = either(boolean, quoted(oneWord('on off null')), intIn(0, 15), number);
// Some settings make cjson write every missing element of a sparse array, so the keys are small.
const convert = lua`all(pcall(codec.encode, ${nested(either(text, intIn(1, 14)))})), all(pcall(codec.decode, ${json}))`;
const configure = (...parameters: Code[]): Generator =>
  block(lua`local codec = cjson return all(F(${args(...parameters)})), all(F()), ${convert}`);

const cjsonCalls: Generators = {
  ...forFunctions(
    'cjson',
    'decode_invalid_numbers decode_max_depth encode_invalid_numbers encode_keep_buffer encode_max_depth encode_number_precision',
    configure(cjsonSetting),
  ),
  'cjson.encode_sparse_array': configure(cjsonSetting, position, position),
  'cjson.decode': call(json),
  'cjson.encode': call(value),
  'cjson.new': block(lua`local codec = F() codec.encode_number_precision(${intIn(1, 14)}) return ${convert}`),
};

const packed = either(
  lua`cmsgpack.pack(${several(value, 3, ', ', 1)})`,
  quoted(lua`${fc.constantFrom(...'\xca\xcb\xcc\xcd\xce\xcf\xcf\xd0\xd1\xd2\xd3\xd3')}${bytes(8, 8)}`),
  quoted(lua`${fc.constantFrom(...'\x81\x92\xa2\xc1\xc4\xd4\xd9\xda\xdb\xdc\xdd\xde\xdf')}${bytes(8)}`),
);
const offset = either('0', intIn(-1, 3), intIn(0, 20));
/**
 * The error for an offset beyond 32 bits quotes a different number, so only the fact of an error is compared.
 */
const withOffsets =
  (...offsets: Code[]): Generator =>
  (name) =>
    either(
      call(packed, ...offsets)(name),
      args(packed, ...offsets.map(() => position)).map(
        (list) => `(function(ok, ...) return ok and all(...) end)(pcall(${name}${list && ', '}${list}))`,
      ),
    );
const cmsgpackCalls: Generators = {
  'cmsgpack.pack': call(value, number),
  'cmsgpack.unpack': call(packed),
  'cmsgpack.unpack_limit': withOffsets(offset, offset),
  'cmsgpack.unpack_one': withOffsets(offset),
};

const word = either(number, number, text);
const logLevel = either(intIn(0, 3), oneWord('2.5 3.5 -0.5'), numeric);
/** Commands that bring back their arguments, and every type of reply. */
const commands = block(
  lua`return all(F(${args(either("'echo'"), word)}))`,
  ...[
    lua`F('set', 'k', ${word}), F('incrby', 'k', ${number}), F('mget', 'k', 'none')`,
    lua`F('incrby', 'k', ${either(number, numeral)}), F('get', 'none'), F('lpop', 'none', 1)`,
    lua`F('hset', 'k', ${word}, ${word}), F('hgetall', 'k'), F('type', 'k')`,
    lua`F('sadd', 'k', ${word}), F('smembers', 'k'), F('lpush', 'none')`,
    lua`F('rpush', 'k', ${several(word, 4, ', ', 1)}), F('lrange', 'k', ${position}, ${position})`,
    // The addition turns -0 into 0, because Redis keeps that sign only in large sorted sets.
    lua`F('zadd', 'k', ${number} + 0, 'm'), (function(s) return tonumber(s) or s end)(F('zscore', 'k', 'm'))`,
  ].map((calls) => lua`redis.setresp(${intIn(2, 3)}) redis.call('del', 'k') return all(${calls})`),
);

const redisCalls: Generators = {
  ...forFunctions('redis', 'call pcall', commands),
  ...forFunctions('redis', 'breakpoint debug replicate_commands', call(scalar)),
  ...forFunctions('redis', 'error_reply status_reply sha1hex', (name) =>
    either(call(word)(name), call(text)(name), call(text, text)(name)),
  ),
  'redis.acl_check_cmd': call(either("'get'", "'SET'", word), word),
  'redis.log': call(logLevel, scalar, value),
  'redis.set_repl': call(logLevel),
  'redis.setresp': block(lua`return all(F(${args(logLevel)})), redis.call('get', 'none')`),
};

/** Has a generator for every function that a script can reach. */
export const FUNCTIONS: Generators = {
  ...baseCalls,
  ...coroutineCalls,
  ...stringCalls,
  ...tableCalls,
  ...mathCalls,
  ...bitCalls,
  ...structCalls,
  ...cjsonCalls,
  ...cmsgpackCalls,
  ...redisCalls,
};

/** Generators for the language itself, which converts between numbers and strings. */
export const OPERATORS: Record<string, Code> = {
  'operator + - * / %': lua`${numeric} ${oneWord('+ - * / %')} ${numeric}`,
  'operator ^': lua`${numeric} ^ ${numeric}`,
  'operator ..': lua`${word} .. ${word}`,
  'operator < <= ==': either(
    ...[number, text, scalar].map((side) => lua`${side} ${oneWord('< <= ==')} ${side}`),
  ),
  'operator # - []': either(lua`#${table}`, lua`- ${numeric}`, lua`(${table})[${number}]`),
  'numeric for': block(
    lua`local seen = {} for i = ${numeric}, ${numeric}, ${numeric} do seen[#seen + 1] = i if #seen > 3 then break end end return seen`,
  )('for'),
};

function reply(depth: number): Code {
  const leaf = either(
    scalar,
    scalar,
    oneWord('nil type cjson.null'),
    lua`{${oneWord('ok err double big_number')} = ${word}}`,
    lua`{double = ${number}}`,
    lua`{verbatim_string = {format = ${text}, string = ${word}}}`,
  );
  if (depth === 0) return leaf;
  const inner = reply(depth - 1);
  return either(leaf, list(inner), lua`{${oneWord('map set')} = {${several(lua`[${key}] = ${inner}`, 3)}}}`);
}

/**
 * Whole scripts that end in a reply or an error. An error that is a table needs an `err`, or redis-server 7.0
 * crashes.
 */
export const WHOLE_SCRIPTS: Code = either(
  lua`redis.setresp(${intIn(2, 3)}) return ${reply(2)}`,
  lua`return {${several(reply(0), 8)}}`,
  lua`error(${either(scalar, lua`{err = ${word}}`)})`,
);
