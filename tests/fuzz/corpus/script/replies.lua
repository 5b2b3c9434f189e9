--5
redis.setresp(3) redis.call('hset', 'h', 1, 2)
local t = {redis.call('hgetall', 'h'), {big_number = '1\r\n2'}, {double = 1e300}, {ok = 'a'}, {set = {true}},
 {verbatim_string = {format = 'md', string = ('x'):rep(500)}}}
for i = 1, 8 do t = {t, t} end
return t
