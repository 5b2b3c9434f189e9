/* known_answers.c - a script by which builds find out whether they run Lua alike: see known_answers.h. */
#include "keyspace/apply/known_answers.h"

#include "keyspace/apply/apply.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "resp/reply.h"

#include <xxhash.h>

/* MessagePack keeps all bits of a number but NaN. os.clock() is the work that has been counted. */
static const char script[] =
    "local answers = {} "
    "local function try(...) answers[#answers + 1] = cmsgpack.pack(pcall(...)) .. os.clock() end "
    /* Text to number, where C libraries differ. */
    "for text in ('0b101 0x1F -7 1e3 0x.8p1 inf zz'):gmatch'%S+' do "
    "  try(tonumber, text) try(tonumber, text, 2) try(tonumber, text, 16) try(cjson.decode, text) "
    "end "
    /* Numbers beyond the integers, and the sign of NaN, where compilers and processors differ. */
    "for _, x in ipairs{0.1, -1, -1640544896, 2^31, 2^32 + 2, 2^63, 2^64, -2^64, math.huge} do "
    "  try(string.format, '%d %x %c %.17g', x, x, x, x) try(string.sub, 'hello', 2, x) "
    "  try(select, x, 1, 2) try(math.ldexp, 1, x) try(bit.tobit, x) try(struct.pack, '>i8', x) "
    "  try(function() return x % 0.3, x % 0, x ^ 0.7, x * 0, x - x, ({1, 2})[x], cjson.encode(x) end) "
    "end "
    "try(function(x, zero) return (x * 1103515245 + 12345) % 2147483647, zero / zero end, 123456789, 0) "
    "try(string.format, '%g %g %g %g', 0 / 0, math.sqrt(-1), math.fmod(1, 0), tonumber'-nan') "
    "try(cjson.encode, {[2^32] = 1}) "
    /* The C library's text for NULL, and the size of Lua's buffers, which is its BUFSIZ. */
    "try(tostring, cjson.null) try(string.upper, ('x'):rep(3000)) "
    /* Functions that a compiler may inline, and the order in which it evaluates their arguments. */
    "for name in ('acos atan2 ceil exp floor fmod frexp ldexp log modf pow sin sqrt'):gmatch'%w+' do "
    "  try(math[name], -2.5, 0.3) try(math[name], 'a', 'b') "
    "end "
    /* Comparisons and hashes of strings, the order of a table, and the collector. */
    "local words = {} "
    "for k = 1, 40 do words[k] = ('x'):rep(40) .. k * 7 % 23 .. ('y'):rep(40) words[words[k]] = k end "
    "try(table.sort, words) try(cjson.encode, words) try(collectgarbage) try(collectgarbage, 'count') "
    "return answers";

uint32_t fl__known_answers_hash(struct fl__store *store)
{
    const struct fl__bytes args[] = {fl__bytes_of("eval"), fl__bytes_of(script), fl__bytes_of("0")};
    const struct fl__context context = {.level = FL__JSON_ARRAYS_LEVEL, .index = 1};
    char entry[sizeof script + 64];
    const size_t size = fl__payload_command_size(args, 3);
    struct fl__reply reply;
    fl__reply_init(&reply, 2, SIZE_MAX);
    fl_assert(size <= sizeof entry);
    fl__payload_command_write(entry, args, 3);
    const int result = fl__store_apply(store, &context, (struct fl__bytes){entry, size}, &reply);
    const uint32_t hash =
        result == FL_OK && !reply.failed ? (uint32_t)XXH3_64bits(reply.data, reply.size) | 1 : 0;
    fl__reply_release(&reply);
    return hash;
}
