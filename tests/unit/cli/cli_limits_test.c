/* cli_limits_test.c - the limits of the place: memory as control groups tell it, and open files. */
#include "cli/serve/limits.h"
#include "support/test.h"

#include <stdbool.h>
#include <stdio.h>

#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define MIB (1ull << 20)

/* A directory with control groups. */
struct place {
    char root[64];
    char groups[80];
};

static void place_open(struct place *place, const char *groups)
{
    snprintf(place->root, sizeof place->root, "/tmp/fairlead-limits-XXXXXX");
    assert_non_null(mkdtemp(place->root));
    snprintf(place->groups, sizeof place->groups, "%s/self", place->root);
    FILE *file = fopen(place->groups, "w");
    assert_non_null(file);
    fputs(groups, file);
    fclose(file);
}

/* Writes a file, and makes the directories in which it is. */
static void put(const struct place *place, const char *name, const char *text)
{
    char path[256];
    snprintf(path, sizeof path, "%s/%s", place->root, name);
    for (char *at = path + strlen(place->root) + 1; (at = strchr(at, '/')) != NULL; at++) {
        *at = '\0';
        mkdir(path, 0700);
        *at = '/';
    }
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

static uint64_t place_close(const struct place *place)
{
    char command[128];
    uint64_t limit = fl__limits_group_memory(place->root, place->groups);
    snprintf(command, sizeof command, "rm -r '%s'", place->root);
    assert_int_equal(system(command), 0);
    return limit;
}

TEST(test_a_container_is_limited_by_its_root)
{
    struct place place;
    place_open(&place, "0::/\n");
    put(&place, "memory.max", "536870912\n");
    assert_int_equal(place_close(&place), 512 * MIB);
    /* What the machine calls its group may not be there inside. */
    place_open(&place, "0::/system.slice/docker-1.scope\n");
    put(&place, "memory.max", "536870912\n");
    assert_int_equal(place_close(&place), 512 * MIB);
    place_open(&place, "5:cpu,cpuacct:/\n4:memory:/docker/1\n0::/\n");
    put(&place, "memory/memory.limit_in_bytes", "536870912\n");
    assert_int_equal(place_close(&place), 512 * MIB);
}

TEST(test_the_least_limit_of_a_group_and_those_above_counts)
{
    struct place place;
    place_open(&place, "0::/system.slice/fairlead@db1.service\n");
    put(&place, "system.slice/memory.max", "max\n");
    put(&place, "system.slice/fairlead@db1.service/memory.max", "536870912\n");
    assert_int_equal(place_close(&place), 512 * MIB);
    place_open(&place, "0::/a.slice/b.service\n");
    put(&place, "a.slice/memory.max", "1048576\n");
    put(&place, "a.slice/b.service/memory.max", "2097152\n");
    put(&place, "a.slice/c.service/memory.max", "4096\n");
    assert_int_equal(place_close(&place), MIB);
    place_open(&place, "9:name=systemd:/x\n4:hugetlb,memory:/a/b\n3:memory2:/z\n");
    put(&place, "memory/a/memory.limit_in_bytes", "1048576\n");
    put(&place, "memory/a/b/memory.limit_in_bytes", "9223372036854771712\n");
    put(&place, "memory/z/memory.limit_in_bytes", "4096\n");
    assert_int_equal(place_close(&place), MIB);
}

TEST(test_what_says_nothing_limits_nothing)
{
    static const char *const groups[] = {"",    "0::/\n", "nonsense\n",        "1:2\n",
                                         ":\n", "::\n",   "0::relative/path\n"};
    struct place place;
    for (size_t k = 0; k < sizeof groups / sizeof groups[0]; k++) {
        place_open(&place, groups[k]);
        put(&place, "memory.max", "max\n");
        put(&place, "memory/memory.limit_in_bytes", "");
        assert_true(place_close(&place) == UINT64_MAX);
    }
    assert_true(fl__limits_group_memory("/nosuch", "/nosuch/either") == UINT64_MAX);
}

TEST(test_as_many_files_as_allowed_may_be_open)
{
    pid_t child = fork();
    if (child == 0) {
        struct rlimit limit = {.rlim_cur = 100, .rlim_max = 200};
        bool is_set = setrlimit(RLIMIT_NOFILE, &limit) == 0;
        fl__limits_raise_files();
        _exit(is_set && getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur == 200 ? 0 : 1);
    }
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}
