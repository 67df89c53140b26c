/**
 * The Lua code that runs once in each interpreter, before its globals become read-only. It provides the `redis` table of Redis 7.0, keeps
 * compiled scripts, converts their results to RESP3, and widens the functions that depend on the 32-bit `long` of WebAssembly.
 *
 * `__redis__compile(sha)` compiles `ARGV[1]`, and returns an error message or nothing. `__redis__run(sha)` returns a RESP3 reply, or
 * `E<line> <message>` if the script raised an error. The line is 0 if a tail call has hidden it.
 */
export const PRELUDE = String.raw`
local type, select, rawget, next, unpack, tostring, tonumber = type, select, rawget, next, unpack, tostring, tonumber
local error, xpcall, rawpcall, collect = error, xpcall, pcall, collectgarbage
local format, gsub, match, find, sub, rep = string.format, string.gsub, string.match, string.find, string.sub, string.rep
local concat, floor, ceil = table.concat, math.floor, math.ceil
local hostcall, hostlog, hostsetresp, sha1hex = redis.pcall, redis.log, redis.setresp, redis.sha1hex

local INT32, UINT32, EXACT, INT64 = 2^31, 2^32, 2^53, 2^63
local MAX_DEPTH = 1000
local MAX_GARBAGE_KIB = 16 * 1024

local compiled = {}
local running, resp, reconfigured = false, 2, false

local function fail(message) error({err = 'ERR ' .. message}) end

-- 64-bit integers

-- Converts as a cast to long long does on x86-64.
local function truncate(n)
  if not (n > -INT64 and n < INT64) then return -INT64 end
  return n >= 0 and floor(n) or ceil(n) + 0
end

-- printf is slow, and above all for doubles, which WebAssembly widens to 128 bits in software.
local SMALL_DECIMALS = {}
for n = 0, 1024 do SMALL_DECIMALS[n] = format('%d', n) end

local function decimal(n)
  local small = SMALL_DECIMALS[n]
  if small then return small end
  if n >= INT32 and n < EXACT and n % 1 == 0 then return format('%d%09d', (n - n % 1e9) / 1e9, n % 1e9) end
  if n > -INT32 and n < INT32 then return format('%d', n) end
  return format('%.0f', truncate(n))
end

-- Returns the high and the low 32 bits in two's complement.
local function halves(n)
  n = n >= INT64 and n < 2 * INT64 and n or truncate(n)
  local high = floor(n / UINT32)
  return high % UINT32, n - high * UINT32
end

local function digitsOf(n, conversion)
  local high, low = halves(n)
  local base = conversion == 'o' and 8 or conversion == 'u' and 10 or 16
  local digits = ''
  repeat
    low = high % base * UINT32 + low
    digits = format(conversion == 'X' and '%X' or '%x', low % base) .. digits
    high, low = floor(high / base), floor(low / base)
  until high == 0 and low == 0
  return digits
end

local function formatWide(n, flags, width, precision, conversion)
  local prefix, digits = '', nil
  if conversion == 'd' or conversion == 'i' then
    prefix, digits = match(decimal(n), '(%-?)(.*)')
    if prefix == '' then prefix = match(flags, '%+') or match(flags, ' ') or '' end
  else
    digits = digitsOf(n, conversion)
    if find(flags, '#') and conversion ~= 'u' then prefix = conversion == 'o' and '0' or '0' .. conversion end
  end
  digits = rep('0', (tonumber(sub(precision, 2)) or 0) - #digits) .. digits
  local missing = (tonumber(width) or 0) - #prefix - #digits
  if find(flags, '%-') then return prefix .. digits .. rep(' ', missing) end
  if find(flags, '0') and precision == '' then return prefix .. rep('0', missing) .. digits end
  return rep(' ', missing) .. prefix .. digits
end

local function isWide(value)
  local n = tonumber(value)
  return n and not (n >= 0 and n < INT32)
end

function string.format(...)
  local args, count, wide = {...}, select('#', ...), false
  for i = 2, count do wide = wide or isWide(args[i]) end
  if wide and type(args[1]) == 'string' then
    local at = 1
    args[1] = gsub(args[1], '%%([-+ #0]*)(%d?%d?)(%.?%d?%d?)(.)', function(flags, width, precision, conversion)
      if conversion == '%' then return end
      at = at + 1
      if at > count or not find(conversion, '[diouxX]') or not isWide(args[at]) then return end
      args[at] = formatWide(tonumber(args[at]), flags, width, precision, conversion)
      return '%s'
    end)
  end
  return (format(unpack(args, 1, count)))
end

function _G.tonumber(...)
  local text, base = ...
  local n = tonumber(...)
  if n ~= UINT32 - 1 or not base then return n end
  -- strtoul has overflowed, or the text is negative.
  local sign, digits = match(gsub(text, '^%s*0[xX]', ''), '(%-?)(%w+)')
  n = 0
  for digit in digits:gmatch('.') do n = n * base + tonumber(digit, base) end
  return sign == '' and n or 2 * INT64 - n
end

-- Replaces the integers of more than 4 bytes in a format of struct by strings. Returns the new format, and a description of each such value.
local function narrowFormat(layout)
  if type(layout) ~= 'string' or not (find(layout, '[lLT]') or find(layout, '[iI][5-8]')) then return layout end
  local wide, at, big = {}, 0, false
  layout = gsub(layout, '(.)(%d*)', function(option, size)
    if option == '>' or option == '<' then big = option == '>' end
    if find(option, '[ <>!x]') then return end
    -- When unpacking, c0 takes the place of the length before it.
    at = at + 1
    local bytes = find(option, '[lLT]') and 8 or find(option, '[iI]') and tonumber(size) or 0
    if option == 'c' and size == '0' then wide[#wide + 1] = {at = at} end
    if bytes < 5 or bytes > 8 then return end
    wide[#wide + 1] = {at = at, bytes = bytes, big = big, signed = option == 'l' or option == 'i'}
    return 'c' .. bytes
  end)
  return layout, wide
end

do
  local pack, unpackStruct, size = struct.pack, struct.unpack, struct.size
  function struct.pack(layout, ...)
    local narrow, wide = narrowFormat(layout)
    local args = {...}
    for _, value in next, wide or {} do
      if value.bytes then
        local n = tonumber(args[value.at]) or error(format("bad argument #%d to 'pack' (number expected)", value.at + 1))
        local high, low = halves(n)
        local bytes = sub(pack('<I4I4', low, high), 1, value.bytes)
        args[value.at] = value.big and bytes:reverse() or bytes
      end
    end
    return (pack(narrow, unpack(args, 1, select('#', ...))))
  end
  function struct.unpack(layout, ...)
    local narrow, wide = narrowFormat(layout)
    local values, merged = {unpackStruct(narrow, ...)}, 0
    for _, value in next, wide or {} do
      if value.bytes then
        local bytes = values[value.at - merged]
        if value.big then bytes = bytes:reverse() end
        local fill = value.signed and bytes:byte(-1) > 127 and '\255' or '\0'
        local low, high = unpackStruct(value.signed and '<I4i4' or '<I4I4', bytes .. rep(fill, 8 - #bytes))
        values[value.at - merged] = high * UINT32 + low
      else
        merged = merged + 1
      end
    end
    return unpack(values)
  end
  function struct.size(layout) return (size((narrowFormat(layout)))) end
end

-- Settings that a script changes end with it, so that a new leader behaves like the old one.

local defaults = {}
for name, setting in next, cjson do
  if find(name, '^..code_') then
    defaults[setting] = {setting()}
    cjson[name] = function(...) reconfigured = true return setting(...) end
  end
end

function collectgarbage(...) reconfigured = true return collect(...) end

local function restoreSettings()
  for setting, values in next, defaults do setting(unpack(values)) end
  collect('setpause', 200)
  collect('setstepmul', 200)
  collect('restart')
  reconfigured = false
end

-- The redis table

local function withNil(value)
  if type(value) ~= 'table' then return value or nil end
  for key, item in next, value do value[key] = withNil(item) end
  return value
end

-- A script can pass more arguments than one call of unpack returns.
local function spread(args, first, last)
  if last - first < 7990 then return unpack(args, first, last) end
  return args[first], spread(args, first + 1, last)
end

local function command(...)
  local args, count, converted = {...}, select('#', ...), false
  for i = 1, count do
    local arg = args[i]
    local kind = type(arg)
    if kind == 'number' then
      -- The division excludes -0, which Redis sends with its sign.
      args[i] = 1 / arg > 0 and arg < EXACT and arg % 1 == 0 and decimal(arg) or format('%.17g', arg)
      converted = true
    elseif kind ~= 'string' then
      return {err = 'ERR Lua redis lib command arguments must be strings or integers'}
    end
  end
  local reply
  if converted then reply = hostcall(spread(args, 1, count)) else reply = hostcall(...) end
  if resp == 3 then return withNil(reply) end
  return reply
end

redis.pcall = command

function redis.call(...)
  local reply = command(...)
  if type(reply) == 'table' and reply.err then error(reply) end
  return reply
end

local function isOneString(...) return select('#', ...) == 1 and type((...)) == 'string' end

function redis.status_reply(...)
  return isOneString(...) and {ok = ...} or {err = 'ERR wrong number or type of arguments'}
end

function redis.error_reply(...)
  if not isOneString(...) then return {err = 'ERR wrong number or type of arguments'} end
  local text = gsub(..., '^%-', '')
  local code, message = match(text, '^([^ ]*) (.*)')
  return {err = (code or 'ERR') .. ' ' .. match(message or text, '^[\r\n]*(.-)[\r\n]*$')}
end

function redis.sha1hex(...)
  if select('#', ...) ~= 1 then fail('wrong number of arguments') end
  local kind = type((...))
  return sha1hex((kind == 'string' or kind == 'number') and ... or '')
end

function redis.setresp(...)
  if select('#', ...) ~= 1 then fail('redis.setresp() requires one argument.') end
  local version = tonumber((...))
  if version ~= 2 and version ~= 3 then fail('RESP version must be 2 or 3.') end
  resp = version
  hostsetresp(version)
end

function redis.log(...)
  local args, count, words = {...}, select('#', ...), {}
  if count < 2 then fail('redis.log() requires two arguments or more.') end
  local level = tonumber(args[1]) or fail('First argument must be a number (log level).')
  if level < 0 or level > 3 then fail('Invalid debug level.') end
  for i = 2, count do
    if type(args[i]) == 'string' or type(args[i]) == 'number' then words[#words + 1] = args[i] end
  end
  hostlog(level, concat(words, ' '))
end

-- Every write is replicated, as its effect.
function redis.replicate_commands() return true end

function redis.set_repl(...)
  if select('#', ...) ~= 1 then fail('redis.set_repl() requires one argument.') end
  local flags = tonumber((...)) or 0
  if flags < 0 or flags > 3 then fail('Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.') end
end

function redis.acl_check_cmd(...)
  if select('#', ...) == 0 then fail('Please specify at least one argument for this redis lib call') end
  if command('command', 'info', (...))[1] then return true end
  fail('Invalid command passed to redis.acl_check_cmd()')
end

function redis.breakpoint() return false end
function redis.debug() end

redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE, redis.REPL_REPLICA, redis.REPL_ALL = 0, 1, 2, 2, 3
redis.REDIS_VERSION, redis.REDIS_VERSION_NUM = '7.0.15', 0x07000f

-- Errors

-- Rewords the messages of the interpreter, and moves the position of an error in this prelude to the script.
local function reword(message, line)
  message = gsub(message, '__RLUA_E__:global%-read:(.*)', "Script attempted to access nonexistent global variable '%1'")
  return (gsub(message, '^redis:%d+: ', line and 'user_script:' .. line .. ': ' or ''))
end

local function caught(ok, ...)
  if ok then return true, ... end
  local problem = ...
  if type(problem) == 'table' and type(rawget(problem, 'err')) == 'string' then return false, problem.err end
  return false, type(problem) == 'string' and reword(problem) or problem
end

function pcall(...) return caught(rawpcall(...)) end

-- The debug library is absent, but error() gives the position of a stack level.
local function scriptLine()
  for level = 4, 12 do
    local _, position = rawpcall(error, '', level)
    local line = match(position, '^user_script:(%d+):')
    if line then return tonumber(line) end
    if level > 5 and position == '' then break end
  end
  return 0
end

local function describe(problem)
  local line = scriptLine()
  local message = type(problem) ~= 'table' and 'ERR ' .. reword(tostring(problem), line) or rawget(problem, 'err')
  return 'E' .. line .. ' ' .. (type(message) == 'string' and message or 'ERR unknown error')
end

-- Replies

local function oneLine(text) return (gsub(match(text, '^[^%z]*'), '[\r\n]', ' ')) end

local function field(value, name, kind)
  local found = rawget(value, name)
  return found and type(found) == kind and found
end

local function encode(value, depth)
  local kind = type(value)
  if kind == 'string' then return '$' .. decimal(#value) .. '\r\n' .. value .. '\r\n' end
  if kind == 'number' then return ':' .. decimal(value) .. '\r\n' end
  if kind == 'boolean' then
    if resp == 3 then return value and '#t\r\n' or '#f\r\n' end
    return value and ':1\r\n' or '_\r\n'
  end
  if kind ~= 'table' then return '_\r\n' end
  if depth > MAX_DEPTH then return '-ERR reached lua stack limit\r\n' end
  if field(value, 'err', 'string') then return '-' .. oneLine(value.err) .. '\r\n' end
  if field(value, 'ok', 'string') then return '+' .. oneLine(value.ok) .. '\r\n' end
  if field(value, 'double', 'number') then return format(',%.17g\r\n', value.double) end
  if field(value, 'big_number', 'string') then return '(' .. oneLine(value.big_number) .. '\r\n' end
  local verbatim = field(value, 'verbatim_string', 'table')
  if verbatim and field(verbatim, 'format', 'string') and field(verbatim, 'string', 'string') then
    return format('=%d\r\n', #verbatim.string + 4) .. sub(verbatim.format .. '   ', 1, 3) .. ':' .. verbatim.string .. '\r\n'
  end
  local map, set, parts, count = field(value, 'map', 'table'), field(value, 'set', 'table'), {}, 0
  if map or set then
    for key, item in next, map or set do
      count = count + 1
      parts[count] = encode(key, depth + 1) .. (map and encode(item, depth + 1) or '')
    end
  else
    while rawget(value, count + 1) ~= nil do
      count = count + 1
      parts[count] = encode(value[count], depth + 1)
    end
  end
  return (map and '%' or set and '~' or '*') .. decimal(count) .. '\r\n' .. concat(parts)
end

-- Entry points

function __redis__compile(sha)
  if running then fail('This function is not allowed from script') end
  local script, problem = loadstring(ARGV[1], '@user_script')
  compiled[sha] = script
  return problem
end

function __redis__run(sha)
  if running then fail('This function is not allowed from script') end
  running, resp = true, 2
  local ok, result = xpcall(compiled[sha], describe)
  running = false
  if reconfigured then restoreSettings() end
  if ok then result = encode(result, 1) elseif sub(result, 1, 1) ~= 'E' then result = 'E0 ERR ' .. result end
  if gcinfo() > MAX_GARBAGE_KIB then collect() end
  return result
end
`;
