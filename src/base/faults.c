/* faults.c - looks up the rows of faults.inc: see faults.h. */
#include "base/faults.h"

#include <stdio.h>
#include <string.h>

_Static_assert(FL__NODE_FAULT_COUNT <= 64, "a set of faults has 64 bits");

static const struct fl__fault_row rows[FL__NODE_FAULT_COUNT] = {
#define FAULT(id, word, obstacle, forbids, test, cause, remedy) {word, forbids, cause, remedy},
#include "base/faults.inc"
};

const struct fl__fault_row *fl__fault_row(enum fl__fault_id fault)
{
    return &rows[fault];
}

const struct fl__fault_row *fl__faults_first(uint64_t faults, unsigned actions)
{
    for (int k = 0; k < FL__NODE_FAULT_COUNT && faults >> k != 0; k++)
        if ((faults >> k & 1) && (rows[k].forbids & actions))
            return &rows[k];
    return NULL;
}

const struct fl__fault_row *fl__faults_why_unready(uint64_t faults)
{
    const bool is_behind_others = faults & (FL__FAULT(PASSED_OVER) | FL__FAULT(LAGGING));
    return fl__faults_first(faults, FL__SERVE | (is_behind_others ? FL__SERVE_BESIDE_FIT : 0));
}

bool fl__faults_is_suspended(uint64_t faults)
{
    const uint64_t suspending =
        FL__FAULT(LOAD_FAILED) | FL__FAULT(CANNOT_APPLY) | FL__FAULT(IN_DOUBT) | FL__FAULT(STANDING_BY);
    return (faults & suspending) && !fl__faults_first(faults & ~suspending, FL__SHOW_STATE);
}

const char *fl__faults_print(uint64_t faults, char out[FL__FAULT_WORDS_SIZE])
{
    size_t used = 0;
    out[0] = '\0';
    for (int k = 0; k < FL__NODE_FAULT_COUNT; k++)
        if ((faults >> k & 1) && used + 1 + strlen(rows[k].word) < FL__FAULT_WORDS_SIZE)
            used += (size_t)snprintf(out + used, FL__FAULT_WORDS_SIZE - used, "%s%s", used ? " " : "",
                                     rows[k].word);
    return out;
}

uint64_t fl__faults_parse(const char *words)
{
    uint64_t faults = 0;
    while (*(words += strspn(words, " ")) != '\0') {
        const size_t size = strcspn(words, " ");
        for (int k = 0; k < FL__NODE_FAULT_COUNT; k++)
            faults |= (uint64_t)(strlen(rows[k].word) == size && memcmp(rows[k].word, words, size) == 0) << k;
        words += size;
    }
    return faults;
}
