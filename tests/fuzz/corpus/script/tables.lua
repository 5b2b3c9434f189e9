--H
local t = {}
for i = 1, 600 do t[2 ^ 52 + i * 1023] = i t[i] = i .. '' t['k' .. i] = t end
for k in pairs(t) do t[k] = nil end
table.insert(t, 1, 5) table.sort(t, function(a, b) return a < b end)
return #t, table.concat(t, ','), table.maxn(t)
