/* eviction_notice.c - the eviction policy of a backup, as a line and as a warning: see eviction_notice.h. */
#include "cli/backup/eviction_notice.h"

#include <fairlead/server.h>

#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/serve/serve.h"

#include <stdio.h>
#include <strings.h>

static bool evicts(const char *policy)
{
    return strcasecmp(policy, "noeviction") != 0;
}

void fl__eviction_notice_print(const char *prefix, const struct fl_server_contents *contents,
                               const struct fl__settings *serve)
{
    const char *option = serve != NULL ? fl__settings_text(serve, "maxmemory-policy") : NULL;
    if (evicts(contents->policy))
        printf("%smaxmemory-policy %s, maxmemory-databases %s%s\n", prefix, contents->policy,
               contents->evicted_databases,
               option != NULL && !evicts(option) ? ", but the option sets noeviction: no key is evicted"
                                                 : ": keys above maxmemory are evicted");
    else
        printf("%smaxmemory-policy noeviction: no key is evicted\n", prefix);
}

bool fl__eviction_notice_warn(const struct fl_server_contents *contents, const struct fl__settings *serve)
{
    const char *option = fl__settings_text(serve, "maxmemory-policy");
    const char *policy = option != NULL ? option : contents->policy;
    const uint64_t limit = fl__serve_memory_max(serve);
    if (!evicts(policy) || limit == 0 || contents->memory <= limit)
        return false;
    fprintf(
        stderr,
        "warning: the keys may need up to %s, and maxmemory is %s. Under maxmemory-policy %s, the\n"
        "         first node may evict keys at its start. To keep them all, start the restored nodes with\n"
        "         --maxmemory-policy noeviction, or with a higher --maxmemory\n",
        FL__SIZE_TEXT(contents->memory), FL__SIZE_TEXT(limit), policy);
    return true;
}
