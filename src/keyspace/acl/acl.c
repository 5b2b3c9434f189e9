/* acl.c - the users, by name. One that is changed is replaced by a changed copy: a rule that is refused
 * leaves nothing behind. */
#include "keyspace/acl/acl.h"

#include "keyspace/entry/command.h"
#include "keyspace/entry/payload.h"

#include <stdlib.h>
#include <string.h>

/* What a user, or a selector, counts beside its texts: at least what it takes as a line of text. */
#define USER_SIZE 96
#define PASSWORD_MARK_SIZE 8 /* Likewise, the word after a password of the files. */

static void release_selector(struct fl__selector *selector)
{
    fl__text_list_release(&selector->keys);
    fl__text_list_release(&selector->channels);
    fl__text_list_release(&selector->rules);
}

void fl__user_destroy(struct fl__user *user)
{
    if (user == NULL)
        return;
    for (uint32_t k = 0; k < user->selector_count; k++)
        release_selector(&user->selectors[k]);
    free(user->selectors);
    fl__text_list_release(&user->passwords);
    fl__text_list_release(&user->file_records);
    fl__text_list_release(&user->file_holders);
    free(user);
}

/* The name stands behind the struct. */
static struct fl__user *allocate(struct fl__bytes name, uint32_t selector_count)
{
    struct fl__user *user = calloc(1, sizeof *user + name.size);
    struct fl__selector *selectors = calloc(selector_count, sizeof *selectors);
    if (user == NULL || selectors == NULL) {
        free(user);
        free(selectors);
        return NULL;
    }
    if (name.size > 0)
        memcpy(user + 1, name.data, name.size);
    user->name = (struct fl__bytes){(const char *)(user + 1), name.size};
    user->selectors = selectors;
    user->selector_count = selector_count;
    return user;
}

struct fl__user *fl__user_create(struct fl__bytes name, fl_index born)
{
    struct fl__user *user = allocate(name, 1);
    if (user == NULL)
        return NULL;
    user->born = born;
    if (!fl__bytes_equal(name, fl__bytes_of(FL__ACL_DEFAULT)))
        return user;
    struct fl__selector *own = user->selectors;
    own->has_all_keys = own->has_all_channels = own->has_all_commands = true;
    memset(own->allowed, 0xff, sizeof own->allowed);
    user->is_on = user->is_free = user->admits_unknown = true;
    return user;
}

static bool copy_selector(struct fl__selector *out, const struct fl__selector *from)
{
    *out = *from;
    out->keys = out->channels = out->rules = (struct fl__text_list){0};
    return fl__text_list_copy(&out->keys, &from->keys) &&
           fl__text_list_copy(&out->channels, &from->channels) &&
           fl__text_list_copy(&out->rules, &from->rules);
}

struct fl__user *fl__user_copy(const struct fl__user *user)
{
    struct fl__user *copy = allocate(user->name, user->selector_count);
    if (copy == NULL)
        return NULL;
    const struct fl__user made = *copy;
    *copy = *user;
    copy->name = made.name;
    copy->selectors = made.selectors;
    bool is_whole = fl__text_list_copy(&copy->passwords, &user->passwords);
    is_whole = fl__text_list_copy(&copy->file_records, &user->file_records) && is_whole;
    is_whole = fl__text_list_copy(&copy->file_holders, &user->file_holders) && is_whole;
    for (uint32_t k = 0; k < user->selector_count; k++)
        is_whole = is_whole && copy_selector(&copy->selectors[k], &user->selectors[k]);
    if (is_whole)
        return copy;
    fl__user_destroy(copy);
    return NULL;
}

size_t fl__user_size(const struct fl__user *user)
{
    size_t size = USER_SIZE + user->name.size + user->passwords.size + user->file_records.size +
                  user->file_holders.size;
    if (user->password_changes > 0)
        size += (size_t)user->passwords.count * PASSWORD_MARK_SIZE;
    for (uint32_t k = 0; k < user->selector_count; k++) {
        const struct fl__selector *selector = &user->selectors[k];
        size += USER_SIZE + selector->keys.size + selector->channels.size + selector->rules.size;
    }
    return size;
}

/* ------------------------------------------------------------------------------------------- all of them */

static int compare(struct fl__bytes a, struct fl__bytes b)
{
    size_t size = a.size < b.size ? a.size : b.size;
    int order = size > 0 ? memcmp(a.data, b.data, size) : 0;
    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

uint32_t fl__users_place(const struct fl__users *users, struct fl__bytes name, bool *found)
{
    uint32_t low = 0, high = users->count;
    *found = false;
    while (low < high && !*found) {
        uint32_t middle = low + (high - low) / 2;
        int order = compare(users->list[middle]->name, name);
        *found = order == 0;
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return *found ? high : low;
}

bool fl__users_init(struct fl__users *users, const struct fl__command_table *table)
{
    fl_assert(table->count <= FL__ACL_ROWS_MAX);
    *users = (struct fl__users){.table = table};
    struct fl__user *user = fl__user_create(fl__bytes_of(FL__ACL_DEFAULT), 0);
    if (user != NULL && fl__users_put(users, user))
        return true;
    fl__user_destroy(user);
    fl__users_release(users);
    return false;
}

void fl__users_release(struct fl__users *users)
{
    for (uint32_t k = 0; k < users->count; k++)
        fl__user_destroy(users->list[k]);
    free(users->list);
    users->list = NULL;
    users->count = users->capacity = 0;
    users->plain = NULL;
}

const struct fl__user *fl__users_find(const struct fl__users *users, struct fl__bytes name)
{
    bool found;
    uint32_t place = fl__users_place(users, name, &found);
    return found ? users->list[place] : NULL;
}

static bool make_room(struct fl__users *users)
{
    if (users->count < users->capacity)
        return true;
    uint32_t capacity = users->capacity == 0 ? 4 : users->capacity * 2;
    struct fl__user **list = realloc(users->list, capacity * sizeof(struct fl__user *));
    if (list == NULL)
        return false;
    users->list = list;
    users->capacity = capacity;
    return true;
}

bool fl__users_put(struct fl__users *users, struct fl__user *user)
{
    bool found;
    uint32_t place = fl__users_place(users, user->name, &found);
    if (!found && !make_room(users))
        return false;
    if (found) {
        fl__user_destroy(users->list[place]);
    } else {
        memmove(users->list + place + 1, users->list + place,
                (users->count - place) * sizeof(struct fl__user *));
        users->count++;
    }
    users->list[place] = user;
    if (fl__bytes_equal(user->name, fl__bytes_of(FL__ACL_DEFAULT)))
        users->plain = user;
    users->changes++;
    return true;
}

bool fl__users_copy(struct fl__users *out, const struct fl__users *from)
{
    *out = (struct fl__users){.table = from->table};
    for (uint32_t k = 0; k < from->count; k++) {
        struct fl__user *user = fl__user_copy(from->list[k]);
        if (user == NULL || !fl__users_put(out, user)) {
            fl__user_destroy(user);
            fl__users_release(out);
            return false;
        }
    }
    return true;
}

bool fl__users_remove(struct fl__users *users, struct fl__bytes name)
{
    bool found;
    uint32_t place = fl__users_place(users, name, &found);
    if (!found)
        return false;
    fl__user_destroy(users->list[place]);
    users->count--;
    memmove(users->list + place, users->list + place + 1, (users->count - place) * sizeof(struct fl__user *));
    users->changes++;
    return true;
}

size_t fl__users_size(const struct fl__users *users)
{
    size_t size = 0;
    for (uint32_t k = 0; k < users->count; k++)
        size += fl__user_size(users->list[k]);
    return size;
}

bool fl__users_are_untouched(const struct fl__users *users)
{
    const struct fl__user *user = users->list[0];
    return users->count == 1 && user->is_on && user->is_free && user->admits_unknown &&
           user->passwords.count == 0 && user->file_records.count == 0 && user->selector_count == 1 &&
           user->sanitizes == FL__SANITIZE_UNSAID && !user->tracks_files;
}

const struct fl__user *fl__users_of(const struct fl__users *users, const struct fl__sender *sender)
{
    if (sender->born == 0)
        return users->plain;
    const struct fl__user *user = fl__users_find(users, sender->name);
    if (user == NULL || user->born != (sender->born & ~FL__SENDER_WHILE_ON))
        return NULL;
    return user->is_on || !(sender->born & FL__SENDER_WHILE_ON) ? user : NULL;
}
