/* json.h - strings in JSON: writes them, and finds input that cJSON would read differently than a browser. */
#ifndef FL_RESP_JSON_H
#define FL_RESP_JSON_H

#include <stdbool.h>
#include <stddef.h>

struct fl__reply;

void fl__json_text(struct fl__reply *out, const char *text);  /* Quoted; what cannot be shown as "?". */
void fl__json_lines(struct fl__reply *out, const char *text); /* The same, but line ends are kept. */
/* The character NUL, as it is or as an escape, or what cJSON takes for it. */
bool fl__json_has_nul(const char *json, size_t size);

#endif
