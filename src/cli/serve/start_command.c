/* start_command.c - the `serve` commands that `recover` and `backup restore` print.
 *
 * A command can be pasted only if it has the node's options for addresses, TLS and the password. So `serve`
 * notes its options in the file "last-start" of the data directory. The file has no secrets, and nothing but
 * this advice depends on it. It has one line for each option that is not a default:
 *
 *     ORIGIN NAME VALUE     ORIGIN is "file" for a line of the configuration file, else "given"
 *
 * The commands for other members are derived: they get their own addresses, and their name where a path has
 * the name of this node. They get no zone. The node itself is always a data node, even if it ran as a
 * witness.
 *
 * If the options are neither noted nor given, the advice is a sentence, and never a command with defaults. */
#include "cli/serve/start_command.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/value.h"
#include "cli/serve/side_file.h"

#include <ctype.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NOTE_FILE "last-start"
#define NOTE_SIZE_MAX 16384

/* ----------------------------------------------------------------------------------------------- the note */

static bool is_printable(const char *text)
{
    while (*text != '\0' && !iscntrl((unsigned char)*text))
        text++;
    return *text == '\0';
}

void fl__start_note(const struct fl__settings *settings)
{
    char here[PATH_MAX];
    const int file = getcwd(here, sizeof here) != NULL
                         ? fl__side_file_open(fl__settings_text(settings, "dir"), NOTE_FILE,
                                              O_WRONLY | O_CREAT | O_TRUNC, 0640)
                         : -1;
    if (file < 0)
        return;
    for (unsigned k = 0; settings->options[k].name != NULL; k++) {
        const char *text = settings->values[k].text;
        if (text == NULL || settings->values[k].origin == FL__FROM_DEFAULT || !is_printable(text))
            continue;
        const bool is_relative = settings->options[k].kind == FL__PATH && text[0] != '/';
        dprintf(file, "%s %s %s%s%s\n", settings->values[k].origin == FL__FROM_FILE ? "file" : "given",
                settings->options[k].name, is_relative ? here : "", is_relative ? "/" : "", text);
    }
    close(file);
}

/* A line that this version does not understand is left out. */
static void recall_line(struct fl__start *start, char *line)
{
    char allowed[FL__ALLOWED_SIZE];
    struct fl__settings *settings = &start->serve.settings;
    const char *origin = strsep(&line, " "), *name = strsep(&line, " ");
    const struct fl__option *option = line != NULL ? fl__settings_find(settings, name) : NULL;
    if (option != NULL && is_printable(line) && fl__value_check(option, line, allowed, sizeof allowed))
        start->is_known |= fl__settings_put(
            settings, option, line, strcmp(origin, "file") == 0 ? FL__FROM_FILE : FL__FROM_COMMAND_LINE, 0);
}

void fl__start_recall(struct fl__start *start)
{
    char text[NOTE_SIZE_MAX];
    const int file = start->is_known ? -1 : fl__side_file_open(start->directory, NOTE_FILE, O_RDONLY, 0);
    if (file < 0)
        return;
    const ssize_t size = read(file, text, sizeof text - 1);
    close(file);
    text[size > 0 ? size : 0] = '\0';
    for (char *rest = text; strchr(rest, '\n') != NULL;)
        recall_line(start, strsep(&rest, "\n"));
}

/* In an operator's shell, these variables are the login of commands such as `status`. They say nothing about
 * the node, whose own CA file and password file may be others. */
static void forget_login_variables(struct fl__settings *settings)
{
    static const char *const names[] = {"tls-ca", "tls-cert", "tls-key", "password-file"};
    for (size_t k = 0; k < sizeof names / sizeof names[0]; k++)
        fl__settings_ignore_variable(settings, names[k]);
}

bool fl__start_init(struct fl__start *start, const struct fl__command_line *call)
{
    *start = (struct fl__start){.program = call->program, .is_known = call->rest_count > 0};
    if (!fl__call_read(&start->serve, fl__verb_find("serve"), (int)call->rest_count, call->rest))
        return false;
    if (!start->is_known) /* Options after "--" mean what they would mean to `serve` in this shell. */
        forget_login_variables(&start->serve.settings);
    if (start->serve.help)
        fl__say_error(FL__CODE_USAGE, "--help is not an option of a node; see: fairlead serve --help");
    return !start->serve.help;
}

void fl__start_release(struct fl__start *start)
{
    fl__settings_release(&start->serve.settings);
}

/* ---------------------------------------------------------------------------------------------- addresses */

static const char *setting(const struct fl__start *start, const char *name)
{
    return fl__settings_text(&start->serve.settings, name);
}

static bool is_given(const struct fl__start *start, const char *name)
{
    return fl__settings_given(&start->serve.settings, name);
}

/* An address in its parts. */
struct place {
    char host[FL_ADDRESS_MAX];
    uint16_t port;
};

static struct place place_of(const char *address)
{
    struct place place = {.port = 0};
    (void)fl_address_split(address, place.host, &place.port);
    return place;
}

static bool is_self(const struct fl__start *start, const struct fl_node_member *member)
{
    return strcmp(member->name, start->self.name) == 0;
}

/* Where the member has the port that this node has at `own`: on its host, at the same distance from its peer
 * port. A loopback address and 0.0.0.0 stay what they are. */
static struct place translate(const struct fl__start *start, const struct fl_node_member *member,
                              const char *own)
{
    const struct place from = place_of(start->self.address), to = place_of(member->address);
    struct place place = place_of(own);
    const bool stays = fl__host_is_any(place.host) ||
                       (fl_address_is_loopback(own) && !fl_address_is_loopback(member->address));
    if (is_self(start, member))
        return place;
    if (!stays)
        memcpy(place.host, to.host, sizeof place.host);
    place.port = (uint16_t)(place.port + to.port - from.port);
    return place;
}

/* The Redis port. Without any word on it, it is the one before the peer port, as by default. */
static struct place listen_of(const struct fl__start *start, const struct fl_node_member *member)
{
    char own[FL_ADDRESS_MAX];
    snprintf(own, sizeof own, "%s",
             is_given(start, "listen") ? setting(start, "listen") : start->self.client);
    if (own[0] == '\0')
        fl_address_join(own, "127.0.0.1", (uint16_t)(place_of(start->self.address).port - 1));
    const struct place place = translate(start, member, own), told = place_of(member->client);
    const bool is_told = !is_self(start, member) && told.port != 0 && !fl__host_is_any(told.host) &&
                         !fl__host_is_any(place.host);
    return is_told ? told : place;
}

void fl__start_become_data_node(struct fl__start *start, const struct fl_node_member *model)
{
    const struct place peer = place_of(start->self.address);
    const int distance = place_of(model->client).port - place_of(model->address).port;
    start->self.is_witness = false;
    if (model->client[0] != '\0' && !fl__host_is_any(peer.host))
        fl_address_join(start->self.client, peer.host, (uint16_t)(peer.port + distance));
}

/* Where other machines reach this node's Redis port. */
/* -------------------------------------------------------------------------------------------------- paths */

/* The last place in the path where the name stands as a word of its own; NULL: there is none. */
static const char *find_name(const char *path, const char *name)
{
    const char *found = NULL;
    for (const char *at = strstr(path, name); at != NULL; at = strstr(at + 1, name))
        if ((at == path || !isalnum((unsigned char)at[-1])) && !isalnum((unsigned char)at[strlen(name)]))
            found = at;
    return found;
}

static void translate_path(const struct fl__start *start, const struct fl_node_member *member,
                           const char *path, char out[PATH_MAX])
{
    const char *at = find_name(path, start->self.name);
    if (at == NULL)
        snprintf(out, PATH_MAX, "%s", path);
    else
        snprintf(out, PATH_MAX, "%.*s%s%s", (int)(at - path), path, member->name,
                 at + strlen(start->self.name));
}

bool fl__start_shares_machine(const struct fl__start *start, const struct fl_node_member *member)
{
    const struct place own = place_of(start->self.address), other = place_of(member->address);
    return fl_address_is_loopback(member->address) || strcmp(own.host, other.host) == 0;
}

char *fl__start_directory(const struct fl__start *start, const struct fl_node_member *member)
{
    char path[PATH_MAX], *beside = NULL;
    translate_path(start, member, start->directory, path);
    if (strcmp(path, start->directory) != 0 || !fl__start_shares_machine(start, member))
        return strdup(path);
    int size = (int)strlen(path);
    while (size > 1 && path[size - 1] == '/')
        size--;
    return asprintf(&beside, "%.*s-%s", size, path, member->name) < 0 ? NULL : beside;
}

/* ----------------------------------------------------------------------------------------------- commands */

struct line {
    FILE *out; /* NULL: there is no memory. */
    char *text;
    size_t size;
};

static void begin_line(struct line *line, const struct fl__start *start, const char *words)
{
    line->out = open_memstream(&line->text, &line->size);
    if (line->out != NULL)
        fprintf(line->out, "%s%s %s", strcmp(words, "serve") == 0 ? start->ownership.prefix : "",
                start->program, words);
}

static void add(struct line *line, const char *name, const char *value)
{
    if (line->out != NULL)
        fprintf(line->out, " --%s %s", name, FL__SHELL_WORD(value));
}

static void add_place(struct line *line, const char *name, struct place place)
{
    char address[FL_ADDRESS_MAX];
    fl_address_join(address, place.host, place.port);
    add(line, name, address);
}

static char *end_line(struct line *line)
{
    return line->out != NULL && fclose(line->out) == 0 ? line->text : NULL;
}

static void add_addresses(struct line *line, const struct fl__start *start,
                          const struct fl_node_member *member)
{
    const struct place peer = place_of(member->address), own = place_of(setting(start, "peer"));
    const bool is_own = is_self(start, member), has_web = strcmp(setting(start, "web"), "off") != 0;
    if (!member->is_witness)
        add_place(line, "listen", listen_of(start, member));
    if (fl__host_is_any(own.host))
        add_place(line, "peer", translate(start, member, setting(start, "peer")));
    else
        add(line, "peer", is_own && is_given(start, "peer") ? setting(start, "peer") : member->address);
    if (is_own && is_given(start, "advertise"))
        add(line, "advertise", setting(start, "advertise"));
    else if ((fl__host_is_any(own.host) || is_given(start, "advertise")) && !fl__host_is_any(peer.host))
        add(line, "advertise", peer.host);
    if (!has_web)
        add(line, "web", "off");
    else if (is_given(start, "web") || (!is_own && fl__start_shares_machine(start, member)))
        add_place(line, "web", translate(start, member, setting(start, "web")));
}

static bool is_one_of(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(*names, name) != 0)
        names++;
    return *names != NULL;
}

/* All other options whose origin is at least `lowest`. */
static void add_options(struct line *line, const struct fl__start *start, const struct fl_node_member *member,
                        enum fl__origin lowest)
{
    static const char *const chosen[] = {
        "dir",     "name",        "bootstrap", "cluster-id",    "join",
        "replace", "learner",     "listen",    "peer",          "advertise",
        "web",     "config",      "check",     "new-addresses", "ignore-successor",
        "witness", "application", NULL};
    const struct fl__settings *settings = &start->serve.settings;
    for (unsigned k = 0; settings->options[k].name != NULL; k++) {
        const struct fl__option *option = &settings->options[k];
        const char *text = settings->values[k].text;
        char path[PATH_MAX];
        if (text == NULL || settings->values[k].origin < lowest || is_one_of(option->name, chosen))
            continue;
        if (strcmp(option->name, "zone") == 0 && !is_self(start, member))
            continue;
        if (option->kind == FL__PATH)
            translate_path(start, member, text, path);
        if (option->kind != FL__FLAG)
            add(line, option->name, option->kind == FL__PATH ? path : text);
        else if (fl__settings_flag(settings, option->name) && line->out != NULL)
            fprintf(line->out, " --%s", option->name);
    }
}

char *fl__start_own(const struct fl__start *start)
{
    struct line line;
    const char *config = setting(start, "config");
    begin_line(&line, start, "serve");
    add(&line, "dir", start->directory);
    if (config != NULL)
        add(&line, "config", config);
    add_addresses(&line, start, &start->self);
    add_options(&line, start, &start->self, config != NULL ? FL__FROM_ENVIRONMENT : FL__FROM_FILE);
    return end_line(&line);
}

char *fl__start_other(const struct fl__start *start, const struct fl_node_member *member, bool joins)
{
    struct line line;
    char *directory = fl__start_directory(start, member);
    if (directory == NULL)
        return NULL;
    begin_line(&line, start, "serve");
    add(&line, "dir", directory);
    free(directory);
    add(&line, "name", member->name);
    if (member->is_witness && line.out != NULL)
        fputs(" --witness", line.out);
    add_addresses(&line, start, member);
    add_options(&line, start, member, FL__FROM_FILE);
    if (joins && !is_given(start, "members"))
        add(&line, "join", start->self.address);
    return end_line(&line);
}

char *fl__start_ask(const struct fl__start *start, const char *words)
{
    static const char *const keys[] = {"tls-ca", "tls-cert", "tls-key"};
    struct line line;
    char contact[FL_ADDRESS_MAX];
    begin_line(&line, start, words);
    const struct place listen = listen_of(start, &start->self), peer = place_of(start->self.address);
    fl_address_join(contact, fl__host_is_any(listen.host) ? peer.host : listen.host, listen.port);
    add(&line, "node", contact);
    /* The node's certificate also works if the password has been changed. */
    const bool has_tls = strcmp(setting(start, "tls-clients"), "off") != 0 && is_given(start, "tls-cert");
    for (size_t k = 0; has_tls && k < sizeof keys / sizeof keys[0]; k++)
        add(&line, keys[k], setting(start, keys[k]));
    if (!has_tls && is_given(start, "password-file"))
        add(&line, "password-file", setting(start, "password-file"));
    return end_line(&line);
}

static bool is_in_file(const struct fl__settings *settings, const char *name)
{
    return settings->values[fl__settings_find(settings, name) - settings->options].origin == FL__FROM_FILE;
}

/* A path without this node's name cannot be translated for the other members. */
static void print_shared_certificates(const struct fl__start *start)
{
    static const char *const names[] = {"tls-cert", "tls-key", "tls-clients-cert", "tls-clients-key"};
    bool is_first = true;
    for (size_t k = 0; k < sizeof names / sizeof names[0]; k++) {
        if (!is_given(start, names[k]) || find_name(setting(start, names[k]), start->self.name) != NULL)
            continue;
        if (is_first)
            printf(
                "  note   commands for other nodes repeat these paths of %s; each node needs its own file there:\n",
                start->self.name);
        is_first = false;
        printf("         --%s %s\n", names[k], setting(start, names[k]));
    }
}

void fl__start_print_level(void)
{
    printf(
        "  level  the new cluster is at the level of this version: nodes of older versions cannot join it\n");
}

void fl__start_print_own(const struct fl__start *start)
{
    char *command = start->is_known ? fl__start_own(start) : NULL;
    if (command != NULL)
        printf("  start  %s\n", command);
    else
        printf("  start  %s with its usual settings and the directory %s\n"
               "         if those settings lack `members`, see docs/reference/members-and-backups.md\n",
               start->self.name, FL__SHELL_WORD(start->directory));
    free(command);
}

void fl__start_print_joining(const struct fl__start *start)
{
    printf("  more   %s serves alone, and keeps each write on one disk, until the other nodes have joined\n",
           start->self.name);
    if (is_given(start, "members"))
        printf(
            "         start them with empty directories and their usual settings: they join by themselves\n");
    else if (start->is_known)
        printf("         start them with empty directories, and --join with the peer address of %s\n",
               start->self.name);
    else
        printf(
            "         start them with empty directories and their usual settings: with `members`, they join by themselves\n");
}

void fl__start_print_ask(const struct fl__start *start, const char *label, const char *words)
{
    char *command = start->is_known ? fl__start_ask(start, words) : NULL;
    if (command != NULL)
        printf("  %-6s %s\n", label, command);
    else
        printf("  %-6s run `%s %s` with the cluster's usual address and login\n", label, start->program,
               words);
    free(command);
}

void fl__start_print_notes(const struct fl__start *start, bool has_placed_members)
{
    const struct fl__settings *settings = &start->serve.settings;
    if (is_given(start, "config") &&
        (is_in_file(settings, "bootstrap") || is_in_file(settings, "cluster-id"))) {
        printf("  first  sed -i --follow-symlinks -E '/^\\s*(bootstrap|cluster-id)\\b/d' -- %s\n",
               FL__SHELL_WORD(setting(start, "config")));
    }
    if (is_given(start, "config") && is_in_file(settings, "witness"))
        printf(
            "  edit   a data node must not have `witness` in its configuration file. This command removes that line:\n"
            "         sed -i --follow-symlinks -E '/^\\s*witness\\b/d' -- %s\n",
            FL__SHELL_WORD(setting(start, "config")));
    const bool derives_commands = start->is_known && (has_placed_members || !is_given(start, "members"));
    if (derives_commands)
        print_shared_certificates(start);
    if (derives_commands && is_given(start, "zone"))
        printf("  note   commands for other nodes name no zone: add --zone with the zone of each machine\n");
    if (start->ownership.is_borrowed)
        printf(
            "  owner  the nodes run as the owner of the files, who must be able to read the password file and the\n"
            "         keys, and to write to each data directory\n");
    if (!start->is_known || is_given(start, "tls-cert"))
        printf("  tls    the CA and the certificates of members and clients stay valid\n");
}
