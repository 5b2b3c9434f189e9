/* program_build.c - `build`: the default build of a C program, from its files. */
#include "io/program_build.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/shared_options.h"
#include "cli/common/verb.h"

#include <inttypes.h>
#include <stdio.h>

static int run_build(const struct fl__command_line *call)
{
    const char *library = call->argument_count > 1 ? call->arguments[1] : NULL;
    struct fl__program_problem problem;
    uint32_t code;
    if (!fl__program_build_of_files(call->arguments[0], library, &code, &problem)) {
        fl__say_error(FL__CODE_FILE, "no build can be computed from %s: %s", problem.path, problem.why);
        fl__say_fact("do", "name the executable of a C program, and then the shared library that has its "
                           "apply(), if there is one");
        return FL__EXIT_REFUSED;
    }
    printf("%08" PRIx32 "\n", code);
    return FL__EXIT_OK;
}

static const struct fl__option build_options[] = {ROWS_LAST};

const struct fl__verb fl__verb_build = {
    .name = "build",
    .arguments = "PROGRAM [LIBRARY]",
    .arguments_max = 2,
    .summary = "print the build of a C program that runs a replica",
    .options = build_options,
    .run = run_build,
    .notes =
        "It prints the eight digits that `status` and `backup show` show for a replica of PROGRAM, unless the "
        "program sets the option `build`. PROGRAM is the path of an executable, which is read and not run. If "
        "apply() is in a shared library, LIBRARY is the path of that library.\n\n"
        "Comments, debugging information and `strip` do not change the digits. Another compiler, or other flags "
        "for it, usually do.\n\n"
        "Exit: 0 ok, 1 a file cannot be read, or is no ELF file for this kind of machine.",
};
