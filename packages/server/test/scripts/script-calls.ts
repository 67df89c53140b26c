import { createHash } from 'node:crypto';

/* Script calls, which the differential test sends to Smalti and to redis-server. */

type Calls = readonly (readonly string[])[];

export const sha1Hex = (source: string): string => createHash('sha1').update(source, 'latin1').digest('hex');

/** Makes an EVAL of each line, with one key and two arguments. */
function evalLines(text: string): Calls {
  const lines = text.trim().split('\n');
  return lines.map((line) => ['EVAL', line.trim(), '1', 'k', 'a\0\xff', '42']);
}

const words = (text: string): Calls => text.split(';').map((line) => line.trim().split(' '));

const conversionCalls = evalLines(String.raw`
  return
  return nil, 1
  return 1, 2
  return {1, 3.99, -3.99, -0.5, 2^53, -2^62, 2^63, 1/0, 0/0}
  return {true, false, 'x', {}, {{'deep'}}}
  return {1, nil, 3}
  return {KEYS[1], ARGV[1], ARGV[2], #KEYS, #ARGV, #ARGV[1]}
  return {ok = 'fine\r\nreally'}
  return {err = 'MY problem\nhere'}
  return {err = 'word'}
  return {err = 'E first', ok = 'second'}
  return {ok = 1, 'x'}
  return {{err = 'INNER problem'}, {ok = 'inner'}}
  return {{double = 3.5}, {double = 0.1}, {double = 1/0}, {double = '1'}}
  return {big_number = '1234567999999999999999999999999999999'}
  return {map = {a = {1, 2}}}
  return {set = {a = true}}
  return {verbatim_string = {format = 'txt', string = 'a\r\nb'}}
  return {print = 1, function() end, coroutine.create(function() end)}
  return setmetatable({}, {__index = function() error('no') end})
  return setmetatable({'a', {err = false, ok = 1, 'b'}}, {__index = {[3] = 'c', err = 'hidden'}, __metatable = false})
  return {string.rep('x', 1024), string.rep('y', 1025), '', false, 'after'}
  redis.setresp(3) return {true, false}
  return true
  return false
`);

const commandCalls = [
  ...words('SET s text; HSET h f 1; SADD set a; ZADD z 1.5 a; RPUSH l a b'),
  ...[2, 3].flatMap((resp) =>
    [
      `'get', 's'`,
      `'get', 'none'`,
      `'mget', 's', 'none'`,
      `'set', 'n', 1`,
      `'incrby', 'n', 2^53 - 2`,
      `'hgetall', 'h'`,
      `'smembers', 'set'`,
      `'zscore', 'z', 'a'`,
      `'zrange', 'z', 0, -1, 'withscores'`,
      `'lrange', 'l', 0, -1`,
      `'blpop', 'none', 0`,
      `'type', 'l'`,
      `'ping'`,
      `'echo', ARGV[1]`,
      `'keys', 's?t'`,
      `'scan', 0, 'match', 'h', 'count', 100`,
      `'hscan', 'h', 0`,
      `'ttl', 's'`,
      `'dbsize'`,
    ].flatMap((call) =>
      evalLines(`redis.setresp(${resp}) local r = redis.call(${call}) return {type(r), r}`),
    ),
  ),
  ...evalLines(`
    redis.call('rpush', 'numbers', 0, -1, 0.1, 1e15, 7000000000000001, 1e20, 2^31, 1/0) return redis.call('lrange', 'numbers', 0, -1)
    local zero = 0 redis.call('rpush', 'wide', zero, -zero, 1024, 1025, 2^31 + 0.5, 3e9 + 7, 9007198999999999, 2^53 - 1, 2^53, -2^40) return redis.call('lrange', 'wide', 0, -1)
    local zero, texts = 0, {} for i, n in ipairs({0, -zero, 9, 10, -1, -10, 0.5, -2^31, 2^32, 2^53 - 1, 1 - 2^53, 2^53, -2^53, 1e17, 2^63, -2^63, 1/0, -1/0}) do texts[i] = {redis.call('echo', n), redis.pcall('EcHo', n)} end return texts
    redis.call('RPUSH', 'mixed', 12345678901234, 'a', -7, 0.25, 0, -1, 3) return redis.call('lrange', 'mixed', 0, -1)
    return {redis.pcall('rpush', 'refused', 1, 0.5, true), redis.pcall('rpush', 'refused', 'a', nil), redis.call('exists', 'refused')}
    return {1024, 1025, 2^31 + 0.5, 3e9 + 7, 9007198999999999, 2^53, -2^40}
    local sums = {} for i, by in ipairs({'-1', '-4294967297', '999999999999999', '-9007199254740993'}) do sums[i] = redis.call('incrby', 'sum' .. i, by) end return sums
    local texts = {} for i, size in ipairs({0, 12, 13, 32, 33, 1025}) do texts[i] = redis.call('echo', string.rep('\\r\\n\\255', size):sub(1, size)) end return texts
    redis.call('set', ARGV[1], ARGV[1]) return redis.call('get', ARGV[1])
    redis.call('set', 'e', 1, 'px', 5000) return redis.call('pttl', 'e') > 4000
    return #redis.call('time')
    local all = {} for i = 1, 5000 do all[i] = i end redis.call('sadd', 'big', unpack(all)) return #redis.call('smembers', 'big')
    local seen, at = 0, '0' repeat local p = redis.call('sscan', 'big', at, 'count', 999) at, seen = p[1], seen + #p[2] until at == '0' return seen
    return #redis.call('spop', 'big', 10)
    redis.call('select', 3) redis.call('set', 'elsewhere', 1) return redis.call('dbsize')
    return redis.pcall('select', 16)
    local all = {} for i = 1, 7999 do all[i] = i end return redis.call('rpush', 'long', unpack(all))
    redis.call('xadd', 'x', '1-1', 'f', 1) redis.call('xgroup', 'create', 'x', 'block', 0) return redis.call('xreadgroup', 'group', 'block', 'c', 'streams', 'x', '>')
    return redis.pcall('xread', 'block', 0, 'streams', 'x', '$')
    return redis.pcall('XREAD', 'block', 0, 'streams', 'x', '$')
    redis.call('rpush', 'm', 'a') return {redis.call('blmpop', 0, 1, 'm', 'left'), redis.call('blmpop', 0, 1, 'm', 'left')}
    redis.call('zadd', 'm', 1, 'a') return {redis.call('bzmpop', 0, 1, 'm', 'min'), redis.call('bzmpop', 0, 1, 'm', 'min')}
    return {redis.call('setbit', 'bits', 7, 1), redis.call('sort', 'l', 'alpha', 'desc')}
  `),
  ...words('SCARD big; EXISTS elsewhere; SELECT 3'),
  ...evalLines(`return redis.call('get', 'elsewhere')`),
];

const errorCalls = [
  ...evalLines(`
    return (
    error('boom')
    error({err = 'MINE boom'})
    error()
    local t = nil; return t.x
    return missing
    created = 1
    redis.call = nil
    string.rep = nil
    getmetatable('').__index = nil
    setmetatable(_G, nil)
    return os.time()
    return io
    return require('os')
    return dofile('x')
    return loadstring(string.dump(function() end)) == nil
    redis.call('set', 'k', 'kept') redis.call('incr', 'k') return 1
    return redis.call('get', 'k')
    return redis.call('lpush', 'k', 1)
    return redis.pcall('lpush', 'k', 1)
    return redis.pcall('incr', 'k').err
    return {pcall(redis.call, 'incr', 'k')}
    return {pcall(error, 'plain')}
    return {pcall(function() return missing end)}
    return {xpcall(function() redis.call('incr', 'k') end, function(e) return e.err end)}
    redis.call()
    redis.call('nothing')
    redis.call('get')
    redis.call('get', {})
    redis.call('get', true)
    redis.call('multi')
    redis.call('eval', 'return 1', 0)
    redis.call('set', 'k', 1, 'bad')
    return string.format('%d', 'x')
    local function f() return 1 + f() end return f()
  `),
  ['EVAL', "local a = 1\nlocal b = 2\nredis.call('incr', 'k')\nreturn 1", '0'],
  ['EVAL', "local a = 1\n\nreturn redis.call('incr', 'k')", '0'],
  ['EVAL', 'local function f()\nerror("inner")\nend\nf()', '0'],
  ['EVAL_RO', "return redis.call('get', KEYS[1])", '1', 'k'],
  ['EVAL_RO', "return redis.call('del', KEYS[1])", '1', 'k'],
  ...words('EVAL return; EVAL return x; EVAL return -1; EVAL return 2 a; EVALSHA short 0'),
];

const redisTable = evalLines(`
  return {redis.sha1hex(''), redis.sha1hex(ARGV[1]), redis.sha1hex(5)}
  redis.sha1hex()
  return redis.status_reply('GOOD')
  return redis.status_reply(1)
  return {redis.error_reply('MY text'), redis.error_reply('word'), redis.error_reply('-ERR dash'), redis.error_reply(''), redis.error_reply()}
  return redis.log(redis.LOG_DEBUG, 'a', 1)
  redis.log(redis.LOG_WARNING)
  redis.log('x', 'y')
  redis.log(9, 'y')
  redis.setresp(4)
  redis.setresp()
  return {redis.replicate_commands(), redis.set_repl(redis.REPL_ALL)}
  redis.set_repl(9)
  return {redis.LOG_DEBUG, redis.LOG_WARNING, redis.REPL_NONE, redis.REPL_REPLICA, _VERSION}
  return redis.acl_check_cmd('get', 'k')
  redis.acl_check_cmd('nothing')
`);

const libraryCalls = evalLines(String.raw`
  return string.format('%d %i %5d|%-16d|%016d|%+d %.15d %d%%', 1700000000000, -2^53, -7, 2^40, -2^40, 2^33, 2^33, '1700000000000')
  return string.format('%x %X %#x %o %u %x %s %5.2f %q', 2^40 + 255, 2^52 + 171, 2^32, 2^35, 2^40, -1, 2^40, -1.5, 'a\n')
  return {tostring(1700000000000), 1e15 .. '', tostring(2^53), tonumber('0x1ffffffff'), tonumber('1e3'), tonumber('ffffffffff', 16)}
  return cjson.encode({1, 'a\0"/', {x = 1700000000000}, true, cjson.null, 0.1})
  local t = cjson.decode('{"a":[1700000000000,-5,1.5,"\\u00e9",null]}') return {t.a[1], t.a[2], tostring(t.a[3]), t.a[4], t.a[5] == cjson.null}
  return cjson.decode('{')
  return cmsgpack.pack(1, -1, 300, 2^32, 1700000000000, -2^40, 1.5, 'x', {1, 2}, {a = true})
  return {cmsgpack.unpack(cmsgpack.pack(2^31, 2^32 + 1, 1700000000000, -2^40, -2^31 - 1, ARGV[1]))}
  return struct.pack('>HI4sc2b', 1, 2^32 - 1, 'x', 'yz', -1)
  return struct.pack('>i8<lLi6d', 1700000000000, -2, 2^53, -2^40, 1.5)
  return {struct.unpack('>Bc0i8<lI6i4', struct.pack('>Bc0i8<lI6i4', 2, 'ab', -1700000000000, 2^40, 2^47, -5))}
  return {struct.size('lLi8i'), struct.unpack('I4', '\255\255\255\255')}
  return {bit.tobit(2^32 + 5), bit.band(0xff, 0x1f), bit.bxor(1, 3), bit.lshift(1, 31), bit.tohex(-1), bit.bswap(1)}
  local t = {3, 1, 2} table.sort(t) return {table.concat(t, ','), ('a b'):gsub('%s', '_'), math.floor(2^40 + 0.5), 2^40 % 7}
  return coroutine.wrap(function() coroutine.yield(redis.call('ping')) end)()
  math.randomseed(7) local a = math.random(1000) math.randomseed(7) return a == math.random(1000)
`);

const shebangs: Calls = [
  '#!lua\nreturn 1',
  '#!lua flags=\nreturn 1',
  "#!lua flags=no-writes,allow-oom,allow-stale,no-cluster\nreturn redis.call('get', 'k')",
  "#!lua flags=no-writes\nreturn redis.call('set', 'k', 1)",
  "#!lua\n\nerror('third line')",
  '#!lua flags=unknown\nreturn 1',
  '#!lua other=1\nreturn 1',
  '#!js\nreturn 1',
  '#!lua',
].flatMap((source) => ['EVAL', 'EVAL_RO'].map((name) => [name, source, '0']));

const [LOADED, EVALUATED] = ["return redis.call('incr', KEYS[1])", 'return ARGV[1]'];
const [loaded, evaluated] = [sha1Hex(LOADED), sha1Hex(EVALUATED)];

const cacheCalls: Calls = [
  ...words(`SCRIPT FLUSH; EVALSHA ${loaded} 1 k`),
  ['SCRIPT', 'LOAD', LOADED],
  ['SCRIPT', 'LOAD', 'return ('],
  ['EVAL', EVALUATED, '0', 'x'],
  ...words(`EVALSHA ${loaded.toUpperCase()} 1 k; EVALSHA_RO ${loaded} 1 k; EVALSHA_RO ${evaluated} 0 y; FLUSHALL;
    SCRIPT EXISTS ${loaded} ${evaluated} ${sha1Hex('return (')} x; SCRIPT FLUSH ASYNC; SCRIPT EXISTS ${loaded}; EVALSHA ${loaded} 1 k;
    SCRIPT FLUSH x; SCRIPT LOAD; SCRIPT EXISTS; SCRIPT KILL; SCRIPT nothing; SCRIPT`),
];

const transactions: Calls = [
  ...words('SCRIPT FLUSH; MULTI; SET k 5'),
  ['SCRIPT', 'LOAD', LOADED],
  ...words(`EVALSHA ${loaded} 1 k; GET k; EVALSHA ${evaluated} 0; SELECT 2; EVALSHA ${loaded} 1 k; SELECT 0`),
  ['EVAL', "redis.call('set', 'half', 1) error('stop')", '0'],
  ...words(
    `INCR k; EXEC; MGET k half; WATCH k; EVALSHA ${loaded} 1 k; MULTI; EVALSHA ${loaded} 1 k; EXEC; GET k`,
  ),
  ...words(`WATCH k; MULTI; EVALSHA ${loaded} 1 k; EXEC; MULTI; SCRIPT FLUSH; EVALSHA ${loaded} 1 k; EXEC`),
  ['SCRIPT', 'LOAD', LOADED],
  ...Array.from({ length: 100 }, () => words(`EVALSHA ${loaded} 1 k; INCRBY k 10; GET k`)).flat(),
];

const publishCalls: Calls = [
  ...evalLines(`
    return {redis.call('publish', 'channel', ARGV[1]), redis.call('spublish', 'channel', 1.5)}
    return redis.pcall('publish', 'channel')
    return redis.pcall('subscribe', 'channel')
    return redis.pcall('punsubscribe')`),
  ['EVAL_RO', "return redis.call('publish', 'channel', 1)", '0'],
  ['MULTI'],
  ['EVAL', "return redis.call('publish', 'channel', 1)", '0'],
  ...words('PUBLISH channel 2; EXEC'),
];

export const SCRIPT_CALLS = {
  conversions: conversionCalls,
  commands: commandCalls,
  errors: errorCalls,
  redisTable,
  libraries: libraryCalls,
  shebangs,
  cache: cacheCalls,
  transactions,
  publishing: publishCalls,
};
