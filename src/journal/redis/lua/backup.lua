
-- The reads of a backup.

-- ARGV: entity. Its hash, its exceptions and how many records it has, as of one moment.
local function entity_rows(keys, args)
  local t, exceptions = tag(keys), {}
  local stub = find_stub(t, args[1])
  if stub then return {{'h', stub}, {}, 0} end
  for _, id in ipairs(redis.call('ZRANGEBYLEX', t .. ':q', '[' .. args[1] .. '#', '(' .. args[1] .. '$')) do
    -- The name of another entity may begin with this one's and `#`.
    if string.match(sub(id, #args[1] + 2), '^%d+$') then
      exceptions[#exceptions + 1], exceptions[#exceptions + 2] = id, redis.call('HGET', t .. ':Q', id)
    end
  end
  return {redis.call('HGETALL', t .. ':e:' .. args[1]), exceptions, redis.call('LLEN', t .. ':j:' .. args[1])}
end

-- The keys of the daily counters that a shard may have. A function cannot search for keys.
local function month_keys(t)
  local found = {}
  for year = 1970, 2099 do
    for month = 1, 12 do found[#found + 1] = string.format('%s:d:%d-%02d', t, year, month) end
  end
  return found
end

-- All daily counters of a shard: a list of names and counts for each month.
local function daily_counters(keys, args)
  local found, months = {}, month_keys(tag(keys))
  for first = 1, #months, 12 do
    if redis.call('EXISTS', unpack(months, first, first + 11)) > 0 then
      for k = first, first + 11 do found[#found + 1] = redis.call('HGETALL', months[k]) end
    end
  end
  return found
end

read_only('entity_rows', entity_rows)
read_only('daily_counters', daily_counters)
