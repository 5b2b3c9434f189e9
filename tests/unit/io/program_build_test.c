/* program_build_test.c - the reader of ELF files, with this program's own file and damaged copies of it.
 * tests/process/program_build.mjs compares the builds of real compilations. */
#include "base/random.h"
#include "fuzz/program_fuzz.c" /* NOLINT(bugprone-suspicious-include) */
#include "support/seeds.h"
#include "support/test.h"

/* A file with one loadable segment, which has a note in its middle. Nothing loads the tail. */
struct program {
    ElfW(Ehdr) header;
    ElfW(Phdr) segments[2];
    uint8_t code[40], note[24], data[40], tail[24];
};

static struct program make_program(void)
{
    struct program program = {.header.e_phnum = 2,
                              .segments = {{.p_type = PT_LOAD, .p_filesz = offsetof(struct program, tail)},
                                           {.p_type = PT_NOTE,
                                            .p_offset = offsetof(struct program, note),
                                            .p_filesz = sizeof program.note}}};
    complete_header((uint8_t *)&program);
    return program;
}

TEST(test_the_running_program_has_the_build_of_its_file)
{
    struct fl__program_problem problem;
    uint32_t running, stored;
    assert_true(fl__program_build((uintptr_t)make_program, &running, &problem));
    assert_true(fl__program_build_of_files("/proc/self/exe", NULL, &stored, &problem));
    assert_int_equal(running, stored);
}

TEST(test_exactly_the_loaded_bytes_outside_notes_decide_the_build)
{
    struct program program = make_program();
    uint8_t *bytes = (uint8_t *)&program;
    const uint32_t code = build_of_bytes(bytes, sizeof program);
    assert_int_not_equal(code, 0);
    for (size_t at = offsetof(struct program, code); at < sizeof program; at++) {
        const bool is_note = at >= offsetof(struct program, note) && at < offsetof(struct program, data);
        const bool is_tail = at >= offsetof(struct program, tail);
        bytes[at] ^= 1;
        assert_int_equal(build_of_bytes(bytes, sizeof program) == code, is_note || is_tail);
        bytes[at] ^= 1;
    }
}

TEST(test_a_file_that_ends_before_its_last_loaded_byte_is_refused)
{
    const struct program program = make_program();
    for (size_t size = 0; size <= sizeof program; size++)
        assert_int_equal(build_of_bytes((const uint8_t *)&program, size) == 0,
                         size < offsetof(struct program, tail));
}

TEST(test_damaged_headers_give_a_build_or_a_refusal)
{
    static const uint64_t edges[] = {0, 1, sizeof(struct program), UINT32_MAX, INT64_MAX, UINT64_MAX};
    const uint64_t count = seeds_count(3000, 300000);
    uint64_t refused = 0;
    for (uint64_t seed = 1; seed <= count; seed++) {
        uint64_t random = fl__random_begin(seed);
        struct program program = make_program();
        uint8_t *bytes = (uint8_t *)&program;
        for (uint64_t left = 1 + fl__random_below(&random, 4); left > 0; left--) {
            const size_t at = (size_t)fl__random_below(&random, offsetof(struct program, code));
            const uint64_t edge = edges[fl__random_below(&random, sizeof edges / sizeof *edges)];
            if (fl__random_below(&random, 2) == 0)
                bytes[at] = (uint8_t)fl__random(&random);
            else
                memcpy(bytes + at - at % sizeof edge, &edge, sizeof edge);
        }
        refused += build_of_bytes(bytes, sizeof program) == 0;
    }
    assert_in_range(refused, count / 10, count - count / 10);
}
