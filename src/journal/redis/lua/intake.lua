
-- The intake. The keys of the shard that is the home of some queues:
--   :i:<source>   a stream of batches, as journal/intake.rs encodes them, with the id <position>-0
--   :I            for each source, after one letter: r waiting requests, b their bytes, d drained requests, l last position
--   :W            for each source and node, the run and the number of its last push

local function digits(number) return string.format('%.0f', number) end
local function count_requests(batch) return (struct.unpack('>I4', batch, 9)) end

-- The position and the batch of the first entry from `from` on.
local function first_batch(stream, from)
  local entry = redis.call('XRANGE', stream, from, '+', 'COUNT', 1)[1]
  if entry then return sub(entry[1], 1, -3), entry[2][2] end
end

-- ARGV: source, node, run, number of its last acknowledged push, number of this one, most bytes, perhaps a batch.
local function intake_push(keys, args)
  local t, source, batch = tag(keys), args[1], args[7]
  local writer = source .. ' ' .. args[2]
  local run, number = string.match(redis.call('HGET', t .. ':W', writer) or '', '(%d+) (%d+)')
  if run ~= args[3] then number = '0' end
  if tonumber(number) < tonumber(args[4]) then return {'BEHIND', number} end
  local queue = redis.call('HMGET', t .. ':I', 'r' .. source, 'b' .. source, 'l' .. source)
  if not batch or tonumber(number) >= tonumber(args[5]) then
    -- A repeated push writes too, so that the WAIT after it covers the first attempt.
    if batch then redis.call('HSET', t .. ':W', writer, args[3] .. ' ' .. number) end
    return {'OK', queue[3] or '0'}
  end
  local bytes = tonumber(queue[2] or '0') + #batch
  if bytes > tonumber(args[6]) then return {'FULL', '0'} end
  -- By the clock, positions go on growing on a replica that lacks the last batches.
  local time = redis.call('TIME')
  local position = digits(math.max(tonumber(queue[3] or '0') + 1, time[1] * 1000000 + time[2]))
  redis.call('XADD', t .. ':i:' .. source, position .. '-0', 'b', batch)
  redis.call('HSET', t .. ':I', 'r' .. source, digits(tonumber(queue[1] or '0') + count_requests(batch)),
    'b' .. source, digits(bytes), 'l' .. source, position)
  redis.call('HSET', t .. ':W', writer, args[3] .. ' ' .. args[5])
  return {'OK', position}
end

-- ARGV: source, a position, requests, bytes. The positions and batches after that position, until one of the two numbers is reached.
local function intake_read(keys, args)
  local stream, position, requests, bytes = tag(keys) .. ':i:' .. args[1], args[2], tonumber(args[3]), tonumber(args[4])
  local found, batch = {}, nil
  while requests > 0 and bytes > 0 do
    position, batch = first_batch(stream, position .. '-1')
    if not position then break end
    found[#found + 1], found[#found + 2] = position, batch
    requests, bytes = requests - count_requests(batch), bytes - #batch
  end
  return found
end

-- ARGV: source, then the position and the checksum of each batch.
local function intake_remove(keys, args, is_marked)
  local t, source, requests, bytes = tag(keys), args[1], 0, 0
  local stream = t .. ':i:' .. source
  for k = 2, #args, 2 do
    local position, batch = first_batch(stream, args[k] .. '-0')
    if position == args[k] and sub(batch, 1, 8) == args[k + 1] then
      if is_marked then save_batch(t, source, position, batch) end
      redis.call('XDEL', stream, position .. '-0')
      requests, bytes = requests + count_requests(batch), bytes + #batch
    end
  end
  if bytes == 0 then return {'OK'} end
  local queue = redis.call('HMGET', t .. ':I', 'r' .. source, 'b' .. source, 'd' .. source)
  redis.call('HSET', t .. ':I', 'r' .. source, digits(math.max(queue[1] - requests, 0)),
    'b' .. source, digits(math.max(queue[2] - bytes, 0)), 'd' .. source, digits((queue[3] or 0) + requests))
  return {'OK'}
end

-- Each queue with its counts, and the position and the header of its first batch if it has one.
local function intake_list(keys, args)
  local t, counts, found = tag(keys), {}, {}
  local all = redis.call('HGETALL', t .. ':I')
  for k = 1, #all, 2 do counts[all[k]] = all[k + 1] end
  for k = 1, #all, 2 do
    if sub(all[k], 1, 1) == 'l' then
      local source, position, batch = sub(all[k], 2), nil, nil
      if counts['b' .. source] ~= '0' then position, batch = first_batch(t .. ':i:' .. source, '-') end
      found[#found + 1] = {source, counts['r' .. source], counts['b' .. source], counts['d' .. source] or '0', all[k + 1],
        position or '0', sub(batch or '', 1, 20)}
    end
  end
  return found
end

-- Deletes all queues of the shard.
local function intake_wipe(keys, args)
  local t = tag(keys)
  for _, name in ipairs(redis.call('HKEYS', t .. ':I')) do redis.call('UNLINK', t .. ':i:' .. sub(name, 2)) end
  return redis.call('UNLINK', t .. ':I', t .. ':W')
end

register('intake_push', whole(intake_push))
register('intake_remove', saving(intake_remove), 'allow-oom')
register('intake_wipe', whole(intake_wipe), 'allow-oom')
read_only('intake_read', intake_read)
read_only('intake_list', intake_list)
