/* dump_versions_test.c - RESTORE of the payloads of Redis 6.2 to 8 and Valkey 9, before and from level 9. */
#include "base/crc64.h"
#include "keyspace/apply/apply.h"
#include "keyspace/dump/dump.h"
#include "keyspace/entry/levels.h"
#include "support/store_log.h"
#include "support/test.h"

#define ERROR_VERSION "-ERR DUMP payload version or checksum are wrong\r\n"
#define ERROR_FORMAT "-ERR Bad data format\r\n"
#define PAYLOAD_MAX 200

enum value { STRING, LIST, SET, NUMBERS, SORTED_SET, HASH, REFUSED };

/* A command that reads each value, and its reply. */
static const char *const readings[][2] = {
    [STRING] = {"get k", "$5\r\nhello\r\n"},
    [LIST] = {"lrange k 0 -1", "*2\r\n$1\r\na\r\n$1\r\n7\r\n"},
    [SET] = {"smismember k a 7 b", "*3\r\n:1\r\n:1\r\n:0\r\n"},
    [NUMBERS] = {"smismember k 1 -70000 2", "*3\r\n:1\r\n:1\r\n:0\r\n"},
    [SORTED_SET] = {"zmscore k a b c", "*3\r\n$19\r\n0.10000000000000001\r\n$4\r\n-inf\r\n$5\r\n1e+20\r\n"},
    [HASH] = {"hmget k f n", "*2\r\n$1\r\nv\r\n$1\r\n7\r\n"},
    [REFUSED] = {"exists k", ":0\r\n"},
};

/* What DUMP answered in each server, in hexadecimal. The refused ones are hashes with field expiry, streams,
 * a vector set and an array. */
static const struct {
    enum value value;
    const char *hex;
} payloads[] = {
    /* Redis 6.2.6 */
    {STRING, "000568656c6c6f0900b3808eba31b243bb"},
    {LIST, "0e0110100000000d000000020000016103f8ff0900f15b5c1f7dfb3dd1"},
    {SET, "0202c0070161090024586446016b07b9"},
    {NUMBERS, "0b10040000000200000090eefeff010000000900445354250d698fb4"},
    {SORTED_SET, "0cc32d3604360000002e200313060000016203042d696e660601610313302e3130e005000b31150163030531"
                 "652b3230ff09007f21ff918c6b3980"},
    {HASH, "0d161600000013000000040000016603017603016e03f8ff0900aae64274f8bd72c1"},
    {REFUSED, "0f0110000000000000000100000000000000011d1d0000000a00010100010101816602000102010001000181"
              "76020401ff010101000900360960008c8f1658"},
    /* Redis 7.2.11 */
    {STRING, "000568656c6c6f0b000aad620598abc983"},
    {LIST, "1201020c0c00000002008161020701ff0b00b987400968d559b2"},
    {SET, "140c0c00000002008161020701ff0b00a48e366a6e46a2f6"},
    {NUMBERS, "0b10040000000200000090eefeff010000000b00fd7eb89aa470058c"},
    {SORTED_SET, "1122220000000600816202842d696e660581610283302e31048163028531652b323006ff0b0003beaabb80b2"
                 "8e37"},
    {HASH, "1012120000000400816602817602816e020701ff0b00d1f563dbbde01321"},
    {REFUSED, "150110000000000000000100000000000000011d1d0000000a00010100010101816602000102010001000181"
              "76020401ff0101010101000001000b00e55aacd2a8048c73"},
    /* Redis 7.4.7 */
    {STRING, "000568656c6c6f0c00a804ebb69f1ebe43"},
    {LIST, "1201020c0c00000002008161020701ff0c001b2ec9ba6f602e72"},
    {SET, "140c0c00000002008161020701ff0c000627bfd969f3d536"},
    {NUMBERS, "0b10040000000200000090eefeff010000000c005fd73129a3c5724c"},
    {SORTED_SET, "1122220000000600816202842d696e660581610283302e31048163028531652b323006ff0c00a11723088707"
                 "f9f7"},
    {HASH, "1012120000000400816602817602816e020701ff0c00735cea68ba5564e1"},
    {REFUSED, "192021ddb7a20100001f1f0000000600816602817602f42021ddb7a2010000098167028177020001ff0c003c"
              "3d5a1a51f9c5b3"},
    {REFUSED, "150110000000000000000100000000000000011d1d0000000a00010100010101816602000102010001000181"
              "76020401ff0101010101000001000c0047f32561afb1fbb3"},
    /* Redis 8.8.0 */
    {STRING, "000568656c6c6f0e00112907093607347b"},
    {LIST, "1201020c0c00000002008161020701ff0e00a2032505c679a44a"},
    {SET, "140c0c00000002008161020701ff0e00bf0a5366c0ea5f0e"},
    {NUMBERS, "0b10040000000200000090eefeff010000000e00e6fadd960adcf874"},
    {SORTED_SET, "1122220000000600816202842d696e660581610283302e31048163028531652b323006ff0e00183acfb72e1e"
                 "73cf"},
    {HASH, "1012120000000400816602817602816e020701ff0e00ca7106d7134ceed9"},
    {REFUSED, "196721ddb7a20100001f1f0000000600816602817602f46721ddb7a2010000098167028177020001ff0e0086"
              "39e2dcdd472558"},
    {REFUSED, "1b0110000000000000000100000000000000011d1d0000000a00010100010101816602000102010001000181"
              "76020401ff010101010100000100406440640000000e00577306f12d036ad7"},
    {REFUSED, "0781bde72da2bb1eb40002020201025001020005016505023f7f020602010280010000000200022002000281"
              "3f64f92e400f1bbd000e00233ac18d2f09c103"},
    {REFUSED, "1c0100000301780e00ad568e0397628e9c"},
    /* Valkey 9.1.0 */
    {STRING, "000568656c6c6f5000ac5816e7fb6647fe"},
    {LIST, "1201020c0c00000002008161020701ff50001f7234eb0b18d7cf"},
    {SET, "140c0c00000002008161020701ff5000027b42880d8b2c8b"},
    {NUMBERS, "0b10040000000200000090eefeff0100000050005b8bcc78c7bd8bf1"},
    {SORTED_SET, "1122220000000600816202842d696e660581610283302e31048163028531652b323006ff5000a54bde59e37f"
                 "004a"},
    {HASH, "1012120000000400816602817602816e020701ff500077001739de2d9d5c"},
    {REFUSED, "160201660176a721ddb7a201000001670177ffffffffffffffff5000f5f0a5b4e72eeae8"},
    {REFUSED, "150110000000000000000100000000000000011d1d0000000a00010100010101816602000102010001000181"
              "76020401ff010101010100000100500043afd830cbc9020e"},
};

static size_t decode(const char *hex, char out[PAYLOAD_MAX])
{
    const size_t size = strlen(hex) / 2;
    assert_in_range(size, FL__DUMP_FOOTER_SIZE, PAYLOAD_MAX);
    for (size_t k = 0; k < size; k++)
        out[k] = (char)strtoul((char[]){hex[2 * k], hex[2 * k + 1], '\0'}, NULL, 16);
    return size;
}

static void set_version(char *payload, size_t size, unsigned version)
{
    payload[size - 10] = (char)version;
    payload[size - 9] = (char)(version >> 8);
    const uint64_t crc = fl__crc64(0, (struct fl__bytes){payload, size - 8});
    for (size_t k = 0; k < 8; k++)
        payload[size - 8 + k] = (char)(crc >> 8 * k);
}

/* Begins a log whose first entry restores the key "k". */
static void restore_at(struct log *log, uint32_t level, const char *payload, size_t size)
{
    const struct fl__bytes args[] = {{"restore", 7}, {"k", 1}, {"0", 1}, {payload, size}};
    char entry[2 * PAYLOAD_MAX];
    log_begin(log);
    const struct fl__context context = {.time_us = log->time_us, .level = level, .index = ++log->index};
    fl__payload_command_write(entry, args, 4);
    const struct fl__bytes data = {entry, fl__payload_command_size(args, 4)};
    assert_int_equal(fl__store_apply(log->store, &context, data, &log->reply), FL_OK);
}

static void expect_reply(uint32_t level, const char *payload, size_t size, const char *reply)
{
    struct log log;
    restore_at(&log, level, payload, size);
    check_reply(&log, reply);
    log_end(&log);
}

TEST(test_each_server_s_values_are_restored_or_refused_whole)
{
    for (size_t k = 0; k < sizeof payloads / sizeof *payloads; k++) {
        struct log log;
        char payload[PAYLOAD_MAX];
        restore_at(&log, FL__NEWER_DUMPS_LEVEL, payload, decode(payloads[k].hex, payload));
        check_reply(&log, payloads[k].value == REFUSED ? ERROR_FORMAT : "+OK\r\n");
        read_state(&log, readings[payloads[k].value][0]);
        check_reply(&log, readings[payloads[k].value][1]);
        log_end(&log);
    }
}

TEST(test_a_value_is_measured_in_each_encoding)
{
    for (size_t k = 0; k < sizeof payloads / sizeof *payloads; k++) {
        struct log measured, unmeasured;
        char payload[PAYLOAD_MAX];
        const size_t size = decode(payloads[k].hex, payload);
        restore_at(&measured, FL__MEASURE_FIRST_LEVEL, payload, size);
        restore_at(&unmeasured, FL__MEASURE_FIRST_LEVEL - 1, payload, size);
        assert_int_equal(measured.reply.data[0], unmeasured.reply.data[0]);
        assert_int_equal(measured.store->work.memory_written, unmeasured.store->work.memory_written);
        log_end(&measured);
        log_end(&unmeasured);
    }
}

TEST(test_older_entries_still_refuse_newer_versions_and_types)
{
    for (uint32_t level = 5; level <= 8; level++) {
        for (size_t k = 0; k < sizeof payloads / sizeof *payloads; k++) {
            char payload[PAYLOAD_MAX];
            const size_t size = decode(payloads[k].hex, payload);
            if (payload[size - 10] > 10)
                expect_reply(level, payload, size, ERROR_VERSION);
            set_version(payload, size, 10);
            expect_reply(level, payload, size,
                         payloads[k].value == REFUSED || payload[0] == 20 ? ERROR_FORMAT : "+OK\r\n");
        }
    }
}

TEST(test_version_and_type_are_judged_together)
{
    char set[PAYLOAD_MAX];
    const size_t size = decode("140c0c00000002008161020701ff00000000000000000000", set);
    for (unsigned version = 0; version < 400; version++) {
        const bool is_newer = (version >= 11 && version <= 14) || version == 80;
        set_version(set, size, version);
        expect_reply(9, set, size, version <= 10 ? ERROR_FORMAT : is_newer ? "+OK\r\n" : ERROR_VERSION);
    }
}

TEST(test_a_set_that_is_empty_or_repeats_a_member_is_refused)
{
    static const char *const sets[] = {"1407070000000000ff00000000000000000000",
                                       "140b0b000000020007010701ff00000000000000000000"};
    for (size_t k = 0; k < 2; k++) {
        char set[PAYLOAD_MAX];
        const size_t size = decode(sets[k], set);
        set_version(set, size, 11);
        expect_reply(9, set, size, ERROR_FORMAT);
    }
}
