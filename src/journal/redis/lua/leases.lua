
-- The leases of shards.

-- The rules of acquire, renew and release stand in actors/lease.rs.
-- ARGV: node, boot, lease in ms, an epoch to be above of: one that somebody has had. A shard that knows of none was wiped.
local function acquire(keys, args)
  local lease = redis.call('HMGET', keys[1], 'e', 'n', 'b', 'u')
  local now = now_ms()
  local ours = lease[2] == args[1] and tonumber(args[2]) >= tonumber(lease[3] or '0')
  if lease[2] and tonumber(lease[4]) > now and not ours then
    return {'HELD', lease[1], lease[2], string.format('%.0f', tonumber(lease[4]) - now)}
  end
  local epoch = string.format('%.0f', math.max(tonumber(lease[1] or '0'), tonumber(args[4])) + 1)
  redis.call('HSET', keys[1], 'e', epoch, 'n', args[1], 'b', args[2],
    'u', string.format('%.0f', now + tonumber(args[3])), 'v', epoch)
  redis.call('HINCRBY', keys[1], 'g', string.format('%.0f', epoch - (lease[1] or 0)))
  if not lease[1] and tonumber(args[4]) > 0 then
    redis.call('HSETNX', keys[1], 's', 'nothing of the shard is left, though it was held under epoch ' .. args[4])
  end
  return {'OK', epoch}
end

-- ARGV: epoch, lease in ms.
local function renew(keys, args, now)
  local refusal = fenced(keys[1], args[1])
  if refusal and refusal[1] == 'FENCED' then return refusal end
  redis.call('HSET', keys[1], 'u', string.format('%.0f', (now or now_ms()) + tonumber(args[2])))
  return {'OK'}
end

-- KEYS: leases. ARGV: lease in ms, then the epoch of each. Returns the answer of `renew` for each.
local function renew_across(keys, args)
  local answers, now = {}, now_ms()
  for k, key in ipairs(keys) do answers[k] = renew({key}, {args[k + 1], args[1]}, now) end
  return answers
end

-- ARGV: epoch.
local function release(keys, args)
  local refusal = fenced(keys[1], args[1])
  if refusal and refusal[1] == 'FENCED' then return {'OK'} end
  redis.call('HSET', keys[1], 'e', string.format('%.0f', tonumber(args[1]) + 1))
  redis.call('HDEL', keys[1], 'n', 'b', 'u')
  redis.call('HINCRBY', keys[1], 'g', 1)
  return {'OK'}
end

local function holder(keys, args, now)
  local lease = redis.call('HMGET', keys[1], 'e', 'n', 'b', 'u', 's')
  if MARKS[lease[5]] then lease[5] = false end
  if not lease[1] then return {'0', '', '0', '0', lease[5] or ''} end
  local left = tonumber(lease[4] or '0') - (now or now_ms())
  return {lease[1], lease[2] or '', lease[3] or '0', string.format('%.0f', math.max(left, 0)), lease[5] or ''}
end

-- Nothing is taken in from now on. ARGV: why; empty: from now on it is again.
local function suspect(keys, args)
  local why = redis.call('HGET', keys[1], 's')
  if args[1] == '' then
    local number = MARKS[why] or redis.call('HGET', keys[1], 'stubs')
    redis.call('HDEL', keys[1], 's', 'stubs')
    if number then redis.call('HSET', keys[1], 's', number == '1' and HAS_STUBS or HAS_RESTING) end
  elseif not why or MARKS[why] then
    if why then redis.call('HSET', keys[1], 'stubs', MARKS[why]) end
    redis.call('HSET', keys[1], 's', args[1])
  end
  return {'OK'}
end

register('acquire', acquire, 'allow-oom')
register('renew', renew, 'allow-oom')
register('renew_across', renew_across, 'allow-oom')
register('release', release, 'allow-oom')
register('suspect', suspect, 'allow-oom')
read_only('holder', holder)
