
-- The reads of an entity, and of many shards.

-- ARGV: entity. Snapshot, head, records after the snapshot.
local function load(keys, args)
  local t = tag(keys)
  local stored = redis.call('HMGET', t .. ':e:' .. args[1], 's', 'h')
  if not stored[2] then return {'', find_stub(t, args[1]) or '', {}} end
  local records = t .. ':j:' .. args[1]
  local kept = redis.call('LLEN', records)
  local trimmed = number8(stored[2]) - kept
  local folded = stored[1] and number8(stored[1]) or 0
  if folded < trimmed then return {stored[1] or '', stored[2], {}} end
  return {stored[1] or '', stored[2], redis.call('LRANGE', records, folded - trimmed, -1)}
end

-- ARGV: entity, from, limit. Of an archived entity, its stub.
local function records(keys, args)
  local t = tag(keys)
  local head = redis.call('HGET', t .. ':e:' .. args[1], 'h')
  if not head then return find_stub(t, args[1]) or {} end
  local list = t .. ':j:' .. args[1]
  local trimmed = number8(head) - redis.call('LLEN', list)
  local first = math.max(tonumber(args[2]) - 1, trimmed) - trimmed
  return redis.call('LRANGE', list, first, first + tonumber(args[3]) - 1)
end

-- ARGV: entity. Fields and rows.
local function outbox(keys, args)
  local all, found = redis.call('HGETALL', tag(keys) .. ':e:' .. args[1]), {}
  for k = 1, #all, 2 do
    if byte(all[k]) == 111 then
      found[#found + 1], found[#found + 2] = sub(all[k], 2), all[k + 1]
    end
  end
  return found
end

-- Adds entities of a list to `found`, each with its head or stub. ARGV: from and to by bytes, limit.
local function add_heads(found, t, list, args)
  for _, member in ipairs(redis.call('ZRANGEBYLEX', t .. list, args[1], args[2], 'LIMIT', 0, args[3])) do
    local entity, stub = split_member(member)
    found[#found + 1], found[#found + 2] = entity, stub or redis.call('HGET', t .. ':e:' .. entity, 'h')
  end
  return found
end

local function stored_heads(keys, args) return add_heads({}, tag(keys), ':k', args) end

-- Up to the limit from each of the two lists, which the caller merges.
local function heads(keys, args) return add_heads(stored_heads(keys, args), tag(keys), ':s', args) end

-- Connectors, each with how many effects wait and when the first of them is due.
local function depths(keys, args)
  local t, found = tag(keys), {}
  for _, connector in ipairs(redis.call('SMEMBERS', t .. ':c')) do
    local index = t .. ':o:' .. connector
    local oldest = redis.call('ZRANGE', index, 0, 0, 'WITHSCORES')
    if oldest[2] then
      found[#found + 1] = {connector, redis.call('ZCARD', index), oldest[2]}
    end
  end
  return found
end

-- The functions that `read_across` calls for each shard. Each returns a list.
local READERS = {holder = holder, heads = heads, stored_heads = stored_heads, depths = depths}

-- ARGV: the end of a key, from and to by bytes, limit.
function READERS.members(keys, args)
  return redis.call('ZRANGEBYLEX', tag(keys) .. ':' .. args[1], args[2], args[3], 'LIMIT', '0', args[4])
end

-- ARGV: the end of a key, from and to in ms, limit. Returns members and their times.
function READERS.due(keys, args)
  return redis.call('ZRANGE', tag(keys) .. ':' .. args[1], args[2], args[3], 'BYSCORE', 'LIMIT', '0', args[4], 'WITHSCORES')
end

-- ARGV: the end of a key. Returns names and counts.
function READERS.counters(keys, args)
  return redis.call('HGETALL', tag(keys) .. ':' .. args[1])
end

-- Returns names and counts. A name comes twice if some of its entities rest.
function READERS.census(keys, args)
  local found = READERS.counters(keys, {'n'})
  for _, item in ipairs(READERS.counters(keys, {'R'})) do found[#found + 1] = item end
  return found
end

-- ARGV: from and to by bytes, limit. Returns ids and exceptions.
function READERS.exceptions(keys, args)
  local ids, found = READERS.members(keys, {'q', unpack(args)}), {}
  if #ids == 0 then return found end
  for k, row in ipairs(redis.call('HMGET', tag(keys) .. ':Q', unpack(ids))) do
    found[2 * k - 1], found[2 * k] = ids[k], row
  end
  return found
end

-- KEYS: leases. ARGV: further leases, the arguments of a reader, its name, the number of further leases.
-- Returns the reader's answer for each lease, or only for the first ones if the answers are long.
local function read_across(keys, args)
  local read, further = READERS[args[#args - 1]], tonumber(args[#args])
  local own, now = {unpack(args, further + 1, #args - 2)}, read == holder and now_ms()
  local answers, bytes = {}, 0
  for k = 1, #keys + further do
    answers[k] = read({keys[k] or args[k - #keys]}, own, now)
    for _, item in ipairs(answers[k]) do bytes = bytes + ITEM_BYTES + (item and #item or 0) end
    if bytes >= ANSWER_BYTES then break end
  end
  return answers
end

-- ARGV: entity. A list with its head or its stub, if it exists.
local function read_head(keys, args)
  return {redis.call('HGET', tag(keys) .. ':e:' .. args[1], 'h') or (find_stub(tag(keys), args[1]))}
end

register('read_across', read_across, 'no-writes', 'allow-cross-slot-keys')
read_only('load', load)
read_only('records', records)
read_only('outbox', outbox)
read_only('heads', heads)
read_only('read_head', read_head)
