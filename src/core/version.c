/* version.c - the version of the library at run time. */
#include <fairlead/raft.h>

uint32_t fl_version(void)
{
    return FL_VERSION_NUMBER;
}

const char *fl_version_string(void)
{
    return FL_VERSION_STRING;
}
