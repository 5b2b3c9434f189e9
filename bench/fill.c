/* fill.c - fills a server that speaks the Redis protocol: fill PORT COUNT ["CALL"].
 *
 * The keys k:0000000000 and up get values of 128 bytes; or a call is sent so often (call.h), in which # is
 * the number from 0 on, and % the same number scattered. On one connection, up to 1,000 commands on their
 * way. */
#include "call.h"

#include <stdlib.h>

enum { DEPTH = 1000, VALUE_SIZE = 128 };

int main(int count, char **arguments)
{
    struct fl__talk talk = {.interrupts = -1};
    char value[VALUE_SIZE], address[FL_ADDRESS_MAX];
    struct call call = {.words = {{"SET", 3}, {"k:#", 3}, {value, VALUE_SIZE}}, .count = 3};
    if (count == 4)
        call.count = 0;
    if ((count != 3 && count != 4) || (count == 4 && !call_read(&call, arguments[3]))) {
        fprintf(stderr, "usage: fill PORT COUNT [CALL]\n");
        return 2;
    }
    long keys = strtol(arguments[2], NULL, 10);
    fl_address_join(address, "127.0.0.1", (uint16_t)strtol(arguments[1], NULL, 10));
    memset(value, 'x', VALUE_SIZE);
    bool is_good = fl__talk_open(&talk, address, NULL, UINT64_MAX);
    for (long first = 0; first < keys && is_good; first += DEPTH) {
        long end = first + DEPTH < keys ? first + DEPTH : keys;
        for (long key = first; key < end; key++)
            call_draft(&call, &talk.draft, (unsigned)key, (unsigned)key * 2654435761u);
        is_good = fl__talk_flush(&talk, UINT64_MAX) == FL__READ_WHOLE;
        for (long key = first; key < end && is_good; key++)
            is_good = fl__talk_hear(&talk, UINT64_MAX) == FL__READ_WHOLE && talk.answer.parts[0].kind != '-';
    }
    if (!is_good)
        fprintf(stderr, "fill: %s\n", talk.answer.whole ? fl__text_at(&talk.answer, 0) : talk.problem.text);
    fl__talk_close(&talk);
    return !is_good;
}
