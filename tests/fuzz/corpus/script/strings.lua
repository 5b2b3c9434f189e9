--H
local s = ('%5.2f %q %s %d'):format(1e30, 'a\0', 'b', 7):rep(90)
return {s:upper():find('B 7', 9, true), s:gsub('(%a)%s*', '%1%0'), s:match('%b""'), struct.unpack('>!4i2c0', struct.pack('>!4i2c0', 1, 'x')),
 cmsgpack.unpack(cmsgpack.pack({s, {a = 1.5}})), tonumber('0x1p4'), redis.sha1hex(s), bit.tohex(1, -2 ^ 31)}
