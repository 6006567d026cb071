
-- Empties a shard, and fills it from a backup.

-- ARGV: number of the part, from 1; then commands, each with the end of its key and the number of its arguments before them.
-- A part that is sent again is not carried out again.
local function import(keys, args)
  if tonumber(redis.call('HGET', keys[1], 'i') or '0') >= tonumber(args[1]) then return {'OK'} end
  local t, i = tag(keys), 2
  while args[i] do
    local last = i + 2 + tonumber(args[i + 2])
    redis.call(args[i], t .. ':' .. args[i + 1], unpack(args, i + 3, last))
    i = last + 1
  end
  redis.call('HSET', keys[1], 'i', args[1])
  return {'OK'}
end

-- Deletes a part of a shard; all but its epoch in the end. 1 if more is left.
local function wipe(keys, args)
  local t = tag(keys)
  local members = redis.call('ZRANGE', t .. ':k', 0, 255)
  for _, member in ipairs(members) do
    local entity = split_member(member)
    redis.call('UNLINK', t .. ':e:' .. entity, t .. ':j:' .. entity)
    redis.call('ZREM', t .. ':k', member)
  end
  if #members > 0 then return 1 end
  local gone = month_keys(t)
  for _, connector in ipairs(redis.call('SMEMBERS', t .. ':c')) do gone[#gone + 1] = t .. ':o:' .. connector end
  for _, period in ipairs(redis.call('HKEYS', t .. ':p')) do gone[#gone + 1] = t .. ':p:' .. period end
  for name in string.gmatch('s N r p R T q Q w t c x z n b', '%S') do gone[#gone + 1] = t .. ':' .. name end
  redis.call('UNLINK', unpack(gone))
  redis.call('HDEL', keys[1], 'n', 'b', 'u', 's', 'stubs', 'i')
  return 0
end

register('import', whole(import))
register('wipe', whole(wipe), 'allow-oom')
