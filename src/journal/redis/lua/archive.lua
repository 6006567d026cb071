
-- Moves entities to the archive and back.

-- ARGV: from, by bytes. Ended entities with their heads, and the last member if more may follow.
local function scan_ended(keys, args)
  local t, found = tag(keys), {}
  local members = redis.call('ZRANGEBYLEX', t .. ':k', args[1], '+', 'LIMIT', 0, SCANNED)
  for _, member in ipairs(members) do
    local entity, stub = split_member(member)
    local head = not stub and redis.call('HGET', t .. ':e:' .. entity, 'h')
    if head and byte(head, 49) == 1 then found[#found + 1], found[#found + 2] = entity, head end
  end
  return {found, members[SCANNED]}
end

-- ARGV: from, by bytes. Terms of archived entities, and the last member if more may follow.
local function scan_terms(keys, args)
  local t, found = tag(keys), {}
  local members = redis.call('ZRANGEBYLEX', t .. ':T', args[1], '+', 'LIMIT', 0, SCANNED)
  for _, term in ipairs(members) do
    if find_stub(t, sub(term, 5 + struct.unpack('>I4', term), -2)) then found[#found + 1] = term end
  end
  return {found, members[SCANNED]}
end

-- ARGV: terms.
local function remove_terms(keys, args)
  each('ZREM', tag(keys) .. ':T', args)
  return {'OK'}
end

-- ARGV: epoch, entity, head, stub, the list of its rows in the search index, number of known messages, each with field and value.
local function evict(keys, args)
  local refusal = fenced(keys[1], args[1])
  if refusal then return refusal end
  local t, entity = tag(keys), args[2]
  local hash, archived = t .. ':e:' .. entity, {h = args[3], w = args[5]}
  for k = 7, #args, 2 do archived[args[k]] = args[k + 1] end
  local stored = redis.call('HGETALL', hash)
  if #stored == 0 or (redis.call('HGET', hash, 'w') or '') ~= args[5] then return {'GONE'} end
  for k = 1, #stored, 2 do
    if stored[k] ~= 's' and archived[stored[k]] ~= stored[k + 1] then return {'GONE'} end
  end

  redis.call('HSETNX', keys[1], 's', HAS_STUBS)
  replace_index(t, hash, '')
  redis.call('UNLINK', hash, t .. ':j:' .. entity)
  redis.call('ZREM', t .. ':x', entity)
  redis.call('ZREM', t .. ':z', entity)
  redis.call('ZADD', t .. ':k', 0, entity .. '\0' .. args[4])
  redis.call('ZREM', t .. ':k', entity .. '\0')
  return {'OK'}
end

-- ARGV: as for evict, with any epoch; then when the first known message expires (ms or ''), the snapshot or '', and the records.
local function reinstate(keys, args)
  local t, entity = tag(keys), args[2]
  if redis.call('ZREM', t .. ':k', entity .. '\0' .. args[4]) == 0 then return {'OK', 'before'} end
  local hash, put, frames, last = t .. ':e:' .. entity, {'h', args[3]}, {}, 6 + 2 * tonumber(args[6])
  for k = 7, last do put[#put + 1] = args[k] end
  if args[last + 2] ~= '' then put[#put + 1], put[#put + 2] = 's', args[last + 2] end
  for k = last + 3, #args do frames[#frames + 1] = args[k] end
  redis.call('ZADD', t .. ':k', 0, entity .. '\0')
  each('HSET', hash, put)
  each('RPUSH', t .. ':j:' .. entity, frames)
  replace_index(t, hash, args[5])
  if args[last + 1] ~= '' then redis.call('ZADD', t .. ':x', args[last + 1], entity) end
  if #frames > 0 then redis.call('ZADD', t .. ':z', time_ms(sub(args[3], 41, 48)), entity) end
  return {'OK'}
end

-- ARGV: entity, its stub and field in :n so far or '' for both, the new stub and field, daily counters.
local function relink(keys, args)
  local t, entity = tag(keys), args[1]
  if (read_head(keys, args)[1] or '') ~= args[2] then return {'GONE'} end
  redis.call('ZADD', t .. ':k', 0, entity .. '\0' .. args[4])
  redis.call('HINCRBY', t .. ':n', args[5], 1)
  if args[2] ~= '' then
    redis.call('ZREM', t .. ':k', entity .. '\0' .. args[2])
    if redis.call('HINCRBY', t .. ':n', args[3], -1) == 0 then redis.call('HDEL', t .. ':n', args[3]) end
  end
  for k = 6, #args do redis.call('HINCRBY', t .. ':d:' .. sub(args[k], 1, 7), args[k], 1) end
  return {'OK'}
end

register('relink', whole(relink))
register('reinstate', whole(reinstate))
register('evict', whole(evict), 'allow-oom')
register('remove_terms', remove_terms, 'allow-oom')
read_only('scan_ended', scan_ended)
read_only('scan_terms', scan_terms)
