/* list.c - reads a list of members from text: see list.h. */
#include "admin/member/list.h"

#include "host/common/options.h"
#include "host/common/report.h"
#include "host/net/address_hints.h"

#include <string.h>

#define BLANKS " \t\r\n"
#define SEPARATORS BLANKS ","
#define FORM "\n  do     write the list as NAME=HOST:PORT,NAME=HOST:PORT,..."

/* Copies the text up to one of `ends`, and returns what follows it. A text that is too long gives "". */
static const char *read_word(const char *text, const char *ends, char *out, size_t out_size)
{
    const size_t size = strcspn(text, ends), kept = size < out_size ? size : 0;
    memcpy(out, text, kept);
    out[kept] = '\0';
    return text + size;
}

static int read_member(const char **text, struct fl_node_member *member, struct fl_error_report *report)
{
    const char *const start = *text;
    const int shown = (int)(strcspn(start, ",\r\n") < 100 ? strcspn(start, ",\r\n") : 100);
    uint16_t port = 0;
    *member = (struct fl_node_member){0};
    const char *at = read_word(start, SEPARATORS "=", member->name, sizeof member->name);
    at += strspn(at, BLANKS);
    if (*at != '=')
        return fl__report(report, FL_EINVAL, "\"%.*s\" in the list of members has no \"=\"" FORM, shown,
                          start);
    if (!fl__options_is_name(member->name))
        return fl__report(report, FL_EINVAL,
                          "\"%.*s\" in the list of members needs a name of 1 to %d letters, digits, '-', '_' "
                          "or '.'" FORM,
                          shown, start, FL_NAME_MAX - 1);
    *text = read_word(at + 1 + strspn(at + 1, BLANKS), SEPARATORS, member->address, sizeof member->address);
    if (fl_address_split(member->address, NULL, &port) == 0 || port == 0 || strchr(member->address, '='))
        return fl__report(report, FL_EINVAL,
                          "\"%.*s\" in the list of members needs the host and port at which the others reach "
                          "that node" FORM,
                          shown, start);
    if (fl__address_is_any(member->address))
        return fl__report(report, FL_EINVAL,
                          "\"%.*s\" in the list of members needs the host and port at which the others reach "
                          "that node\n  do     list that address, and give this one as the option listen",
                          shown, start);
    return FL_OK;
}

int fl__list_parse(const char *text, struct fl_node_member members[FL_MEMBERS_MAX], uint32_t *count,
                   struct fl_error_report *report)
{
    *count = 0;
    while (text && *(text += strspn(text, SEPARATORS)) != '\0') {
        if (*count == FL_MEMBERS_MAX)
            return fl__report(report, FL_EINVAL, "the list has more than %d members", FL_MEMBERS_MAX);
        struct fl_node_member *member = &members[(*count)++];
        const int result = read_member(&text, member, report);
        if (result != FL_OK)
            return result;
        for (const struct fl_node_member *other = members; other < member; other++)
            if (strcmp(other->address, member->address) == 0)
                return fl__report(report, FL_EINVAL, "%s and %s have the same address in the list of members",
                                  other->name, member->name);
    }
    if (*count == 0)
        return fl__report(report, FL_EINVAL, "the list of members is empty" FORM);
    return fl__options_check_list(members, *count, report);
}
