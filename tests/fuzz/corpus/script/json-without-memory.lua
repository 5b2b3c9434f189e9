--h
for i = 1, 40000 do end
local doc = ('x'):rep(9000)
pcall(cjson.encode, {doc})
cjson.encode({doc:sub(1, 2000)})
pcall(cjson.encode_keep_buffer, false)
pcall(cjson.encode_keep_buffer, true)
return cjson.decode(cjson.encode({1.5, 'a\n', {b = true}}))
