/* watch_errors.c - see watch_errors.h. */
#include "cli/watch/watch_errors.h"

#include "base/hex.h"
#include "base/utf8.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/watch/watch_copy.h"

#include <string.h>

enum { WORD_SIZE = 1024 };

/* The words from which the commands in a remedy are made. */
struct wording {
    char name[WORD_SIZE];
    char cluster[FL__ADVICE_SIZE];  /* The options that reach the cluster. */
    char database[FL__ADVICE_SIZE]; /* The same, with --database. */
    char admin[FL__ADVICE_SIZE];    /* The same, but without the login if that is not the default user's. */
};

/* Bytes as one word for a shell. If some are not printable, the word has the form $'a\x1b'. */
static char *shell_word(struct fl__bytes text, char *out, size_t size)
{
    char plain[WORD_SIZE];
    size_t at = 0, used = 0;
    for (size_t length = 1; length > 0 && at < text.size; at += length)
        length = fl__utf8_size((struct fl__bytes){text.data + at, text.size - at});
    if (at == text.size) {
        snprintf(plain, sizeof plain, "%.*s", (int)text.size, text.data);
        return fl__shell_word(plain, out, size);
    }
    used += (size_t)snprintf(out, size, "$'");
    for (size_t k = 0; k < text.size && used + 6 < size; k++)
        used += (size_t)snprintf(out + used, size - used, "%s", FL__ESCAPED(text.data[k], "'\\"));
    snprintf(out + used, size - used, "'");
    return out;
}

char *fl__watch_feed_word(const struct fl__watch_feed *feed, char *out, size_t size)
{
    return shell_word(fl__bytes_of(feed->name), out, size);
}

static void make_wording(const struct fl__watch_feed *feed, struct wording *out)
{
    const struct fl__settings *settings = feed->link.settings;
    out->cluster[0] = out->admin[0] = '\0';
    fl__watch_feed_word(feed, out->name, sizeof out->name);
    fl__advice_cluster(settings, out->cluster, sizeof out->cluster);
    memcpy(out->database, out->cluster, sizeof out->database);
    fl__advice_option(settings, "database", out->database, sizeof out->database);
    if (feed->link.route.asker.user == NULL) {
        memcpy(out->admin, out->database, sizeof out->admin);
        return;
    }
    fl__advice_option(settings, "node", out->admin, sizeof out->admin);
    fl__advice_option(settings, "dir", out->admin, sizeof out->admin);
    fl__advice_option(settings, "tls-ca", out->admin, sizeof out->admin);
    fl__advice_option(settings, "database", out->admin, sizeof out->admin);
}

/* The ACL rule that allows reading a key, or all keys with this prefix, as a word for a shell. */
static char *key_rule(struct fl__bytes key, bool is_prefix, char out[WORD_SIZE])
{
    char rule[WORD_SIZE] = "%R~";
    const size_t start = strlen(rule);
    key.size = fl__smaller_size(key.size, (sizeof rule - start - 1) / 2);
    const size_t size = start + fl__watch_pattern(key, rule + start) - (is_prefix ? 0 : 1);
    for (size_t k = start; k < size; k++) /* A rule may not contain white space. */
        if (rule[k] == '\0' || strchr(" \t\n\v\f\r", rule[k]) != NULL)
            rule[k] = '?';
    return shell_word((struct fl__bytes){rule, size}, out, WORD_SIZE);
}

static enum fl__watch_step say_denied(struct fl__watch_feed *feed, const char *command, const char *reply)
{
    struct wording words;
    char user[WORD_SIZE], feed_rule[WORD_SIZE], prefix_rule[WORD_SIZE] = "";
    const struct fl__settings *settings = feed->link.settings;
    const bool lists = fl__settings_flag(settings, "list");
    const char *name = feed->link.route.asker.user;
    if (name == NULL)
        name = fl__settings_text(settings, "tls-cert") != NULL ? "USER" : "default";
    make_wording(feed, &words);
    shell_word(fl__bytes_of(name), user, sizeof user);
    if (lists && feed->prefix != NULL)
        key_rule((struct fl__bytes){feed->prefix, feed->prefix_size}, true, prefix_rule);
    fl__say_error(FL__CODE_WATCH_DENIED, "this user may not run %s for the feed %s", command, words.name);
    fl__say_fact("now", "%s", reply);
    if (lists && feed->prefix == NULL)
        fl__say_fact("want", "for --list, also read access to the keys under the feed's prefix");
    fl__say_fact("do", "log in as another user, or have an administrator run:");
    fl__say_fact("", "fairlead cli%s ACL SETUSER %s +xread '+xinfo|stream'%s%s %s%s%s", words.admin, user,
                 fl__settings_number(settings, "database") > 0 ? " +select" : "",
                 lists ? " +scan +type +getrange" : "", key_rule(fl__bytes_of(feed->name), false, feed_rule),
                 prefix_rule[0] != '\0' ? " " : "", prefix_rule);
    return fl__watch_link_end(&feed->link, FL__EXIT_REFUSED);
}

enum fl__watch_step fl__watch_say_refused(struct fl__watch_feed *feed, const char *command)
{
    const char *reply = fl__problem_reply(&feed->link.route.talk.problem);
    if (fl__problem_is_denial(&feed->link.route.talk.problem))
        return say_denied(feed, command, reply);
    fl__say_error(FL__CODE_NODE_REFUSED, "%s has refused %s",
                  feed->link.route.was_found ? feed->link.route.label : "the node", command);
    fl__say_fact("now", "%s", reply);
    return fl__watch_link_end(&feed->link, FL__EXIT_REFUSED);
}

static void say_missing(const struct fl__watch_feed *feed, const struct wording *words, bool is_taken)
{
    const unsigned database = (unsigned)fl__settings_number(feed->link.settings, "database");
    if (feed->prefix != NULL) {
        fl__say_error(FL__CODE_NO_FEED, "the feed %s was dropped", words->name);
        fl__say_fact("now", "FEED DROP has removed it, or a backup without it was restored");
        fl__say_fact("do", "have an administrator create it again. Then start from the present keys:");
        fl__say_fact("", "fairlead watch %s --list%s", words->name, words->database);
        return;
    }
    if (is_taken) {
        fl__say_error(FL__CODE_NO_FEED, "%s is an ordinary key, and not a feed", words->name);
        fl__say_fact("want", "the name of a feed; a feed records the changes of all keys with its prefix");
    } else {
        fl__say_error(FL__CODE_NO_FEED, "database %u has no feed %s", database, words->name);
    }
    fl__say_fact("do", "%s the feeds of this database: fairlead cli%s FEED LIST",
                 feed->link.route.asker.user != NULL ? "as an administrator, list" : "list", words->admin);
    fl__say_fact("", "or create one%s: fairlead cli%s FEED CREATE %s PREFIX %s VALUES",
                 is_taken ? "" : ", with the prefix of your keys in place of KEY_PREFIX", words->admin,
                 is_taken ? "changes" : words->name, is_taken ? words->name : "KEY_PREFIX");
}

enum fl__watch_step fl__watch_say_no_feed(struct fl__watch_feed *feed)
{
    struct wording words;
    struct fl__watch_link *link = &feed->link;
    const enum fl__cause cause = fl__watch_link_error(link);
    const bool is_taken = cause == FL__CAUSE_WRONGTYPE || cause == FL__CAUSE_NONE;
    make_wording(feed, &words);
    if (link->route.is_foreign) {
        fl__say_error(FL__CODE_NO_FEED, "%s is not a Fairlead node, and has no change feeds",
                      link->route.label);
        fl__say_fact("do", "name a node of a Fairlead cluster: --node HOST:PORT");
    } else if (cause == FL__CAUSE_NO_KEY || is_taken) {
        say_missing(feed, &words, is_taken);
    } else {
        return fl__watch_say_refused(feed, "XINFO STREAM");
    }
    return fl__watch_link_end(link, FL__EXIT_REFUSED);
}

enum fl__watch_step fl__watch_say_malformed(struct fl__watch_feed *feed, const char *command)
{
    fl__say_error(FL__CODE_PROTOCOL, "the reply of %s to %s has an unknown form", feed->link.route.label,
                  command);
    fl__say_fact("do", "use the version of this program that the nodes run");
    return fl__watch_link_end(&feed->link, FL__EXIT_REFUSED);
}

enum fl__watch_step fl__watch_say_no_memory(struct fl__watch_feed *feed)
{
    fl__say_error(FL__CODE_SYSTEM, "memory could not be allocated");
    fl__say_fact("do", "give this program more memory; --list holds all keys and values of the listing");
    return fl__watch_link_end(&feed->link, FL__EXIT_REFUSED);
}

enum fl__watch_step fl__watch_say_compacted(struct fl__watch_feed *feed, struct fl__stream_id position)
{
    struct wording words;
    make_wording(feed, &words);
    const char *horizon = FL__WATCH_ID_TEXT(feed->horizon);
    fl__say_error(FL__CODE_WATCH_GAP, "the feed %s does not have all changes after %s", words.name,
                  FL__WATCH_ID_TEXT(position));
    if (position.seq != 0 && !fl__watch_id_shares_epoch(position, feed->last))
        fl__say_fact("now",
                     "the ID is from another feed, or from before this feed was created again or restored");
    else
        fl__say_fact("now", "it has only the changes after %s; older ones were removed, or precede the feed",
                     horizon);
    fl__say_fact("do", "start from the present keys: fairlead watch %s --list%s", words.name, words.database);
    fl__say_fact("", "or accept the gap: fairlead watch %s --from %s%s", words.name, horizon, words.database);
    return fl__watch_link_end(&feed->link, FL__EXIT_COMPACTED);
}

enum fl__watch_step fl__watch_say_outrun(struct fl__watch_feed *feed, unsigned attempts)
{
    char name[WORD_SIZE];
    fl__say_error(FL__CODE_WATCH_GAP, "the feed %s removes changes faster than they can be read",
                  fl__watch_feed_word(feed, name, sizeof name));
    fl__say_fact("now", "%u listings in a row have lost their position", attempts);
    fl__say_fact("do", "have an administrator drop the feed, and create it with a larger MAXSIZE");
    return fl__watch_link_end(&feed->link, FL__EXIT_COMPACTED);
}

enum fl__watch_step fl__watch_say_future(struct fl__watch_feed *feed, struct fl__stream_id position)
{
    char name[WORD_SIZE];
    fl__say_error(FL__CODE_SETTING, "the feed %s has not reached the ID %s",
                  fl__watch_feed_word(feed, name, sizeof name), FL__WATCH_ID_TEXT(position));
    fl__say_fact("now", "its last ID on %s is %s", feed->link.route.label, FL__WATCH_ID_TEXT(feed->last));
    fl__say_fact("do", "give --from an ID that this feed has printed, or leave out --from to start now");
    return fl__watch_link_end(&feed->link, FL__EXIT_USAGE);
}
