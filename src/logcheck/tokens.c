/* tokens.c - cuts typed text into words, separators and groups in brackets. Comments are left out. */
#include "reader.h"

#define OPENING "[{(<"
#define CLOSING "]})>"
#define SEPARATORS FL__CELL_ENDS "/"
#define ARROWS "\xe2\x86 \xe2\x87 \xe2\x9e ⟵ ⟶ ⟸ ⟹ ⬅ ◀ ▶ 👈 👉" /* Or their first bytes. */

static bool is_one_of(uint32_t character, const char *set)
{
    while (*set != '\0' && (uint8_t)*set != character)
        set++;
    return *set != '\0';
}

uint32_t fl__take_character(struct fl_word *text, struct fl_word *bytes)
{
    const uint8_t *at = (const uint8_t *)text->start;
    const size_t size = at[0] >= 0xf0 ? 4 : at[0] >= 0xe0 ? 3 : at[0] >= 0xc0 ? 2 : 1;
    uint32_t code = size > 1 ? at[0] & (0x7fu >> size) : at[0];
    *bytes = (struct fl_word){text->start, 1};
    while (bytes->length < size && bytes->length < text->length && (at[bytes->length] & 0xc0) == 0x80)
        code = code << 6 | (at[bytes->length++] & 0x3f);
    *text = (struct fl_word){text->start + bytes->length, text->length - bytes->length};
    if (at[0] < 0x80)
        return (code < ' ' && !is_one_of(code, "\n\r\t")) || code == 0x7f ? ' ' : code;
    if (size == 1 || bytes->length < size || size != (code < 0x800 ? 2u : code < 0x10000 ? 3u : 4u))
        return '?';
    if (code >= 0xff01 && code <= 0xff5e) /* Full-width forms. */
        return code - 0xff01 + '!';
    if (code >= 0x3008 && code <= 0x3011) /* East Asian brackets. */
        return code % 2 == 0 ? '[' : ']';
    if (code == 0xd7 || code == 0x3001) /* The multiplication sign, and the comma of Chinese lists. */
        return code == 0xd7 ? 'x' : ',';
    if ((code >= 0x2010 && code <= 0x2015) || code == 0x2205) /* Dashes, and the empty set. */
        return '-';
    /* Letters, other kinds of digits, and signs of an omission. Other symbols are decoration. */
    static const uint32_t kept[][2] = {
        {0xb2, 0xb3},     {0xb9, 0xb9},     {0xbc, 0x52f},    {0x660, 0x669},   {0x6f0, 0x6f9},
        {0x966, 0x96f},   {0x2025, 0x2026}, {0x2070, 0x2089}, {0x2150, 0x2189}, {0x22ee, 0x22ef},
        {0x2460, 0x24ff}, {0x2591, 0x2591}, {0x2776, 0x2793}, {0x3041, 0xd7a3}, {0x1d7ce, 0x1d7ff}};
    for (size_t k = 0; k < sizeof kept / sizeof *kept; k++)
        if (code >= kept[k][0] && code <= kept[k][1])
            return code;
    return ' ';
}

static uint32_t peek_character(struct fl_word text)
{
    struct fl_word bytes;
    return text.length > 0 ? fl__take_character(&text, &bytes) : '\n';
}

static void add_to_word(struct fl__token *token, uint32_t character, struct fl_word bytes)
{
    const size_t length = fl_word_of(token->word).length;
    const char ascii = (char)character;
    bytes = character < 0x80 ? (struct fl_word){&ascii, 1} : bytes;
    if (length + 4 < sizeof token->word) /* No character is cut in two. */
        memcpy(token->word + length, bytes.start, bytes.length);
}

/* Takes the rest of a quoted text: a word, or a group if it is a list of numbers. False: it does not end. */
static bool take_quoted(struct fl_word *text, uint32_t quote, struct fl__token *out)
{
    struct fl__token token = {.sign = '[', .start = out->start, .inside = *text, .arrow = out->arrow};
    struct fl_word rest = *text, bytes;
    bool is_list = true, has_gap = false;
    for (bool is_escaped = false; !is_one_of(peek_character(rest), "\r\n");) {
        const uint32_t character = fl__take_character(&rest, &bytes);
        if (character == quote && !is_escaped && *bytes.start == *out->start) {
            token.inside.length = (size_t)(bytes.start - token.inside.start);
            token.kind =
                is_list && has_gap && fl__find_part(token.inside, FL__DIGITS " [") ? FL__GROUP : FL__WORD;
            *out = token;
            *text = rest;
            return true;
        }
        is_escaped = character == '\\' && !is_escaped;
        is_list &= is_one_of(character, "0123456789 ,[]");
        has_gap |= is_one_of(character, " ,[");
        add_to_word(&token, character, bytes);
    }
    return false;
}

/* "<-" and "->" are arrows in commands, and no brackets. */
static bool is_in_word(uint32_t character, uint32_t previous, struct fl_word rest)
{
    return character - '0' <= 9 || (character | 0x20) - 'a' < 26 ||
           !is_one_of(character, " \r\n#`\":=" OPENING CLOSING SEPARATORS) ||
           (character == '<' && peek_character(rest) == '-') || (character == '>' && previous == '-');
}

/* Takes blanks and decoration. Returns their arrow as struct fl__token has it, or else `arrow`. */
static char take_blanks(struct fl_word *text, char arrow)
{
    for (struct fl_word bytes; peek_character(*text) == ' ';)
        if (fl__take_character(text, &bytes) && bytes.length > 2 && fl__find_part(bytes, ARROWS))
            arrow = fl_word_is(bytes, "←") ? '<' : '>';
    return arrow;
}

struct fl__token fl__take_flat(struct fl_word *text)
{
    struct fl__token token;
    for (char arrow = take_blanks(text, 0);; arrow = take_blanks(text, arrow)) {
        token = (struct fl__token){.start = text->start, .arrow = arrow};
        if (text->length == 0)
            break;
        struct fl_word bytes;
        uint32_t character = fl__take_character(text, &bytes);
        const bool is_quoted = is_one_of(character, "\"'") && take_quoted(text, character, &token);
        if (is_quoted && token.word[0] != '\0')
            break;
        struct fl_word line = *text;
        (void)take_blanks(&line, 0);
        const bool is_head = character == '#' && is_one_of(peek_character(line), FL__CELL_ENDS);
        if (is_head || (character == '"' && !is_quoted)) { /* Above a column of indexes; or a ditto mark. */
            token = (struct fl__token){.kind = FL__WORD, .start = token.start, .word = {(char)character}};
            break;
        }
        const bool is_fence = character == '`' && peek_character(*text) == '`'; /* As in "```text". */
        while ((character == '#' || is_fence) &&
               !is_one_of(peek_character(line), is_fence ? "\r\n123456789:[{" : "\r\n"))
            (void)fl__take_character(&line, &bytes);
        if (is_one_of(character, "#`") && is_one_of(peek_character(line), "\r\n"))
            *text = line;
        if (is_one_of(character, "#`\"'"))
            continue;
        token.sign = (char)character;
        token.kind = is_in_word(character, 0, *text) ? FL__WORD
                     : is_one_of(character, "\r\n")  ? FL__LINE_END
                     : is_one_of(character, ":=")    ? FL__COLON
                     : is_one_of(character, OPENING) ? FL__OPEN
                     : is_one_of(character, CLOSING) ? FL__CLOSE
                                                     : FL__SEPARATOR;
        for (struct fl_word rest = *text; token.kind == FL__WORD; *text = rest) {
            const uint32_t previous = character;
            add_to_word(&token, character, bytes);
            character = rest.length > 0 ? fl__take_character(&rest, &bytes) : '\n';
            if (character == '!' && previous - '0' <= 9) /* `fairlead log --diff` marks a term so. */
                *text = rest;
            if (text->start == rest.start || !is_in_word(character, previous, rest))
                break;
        }
        if (!is_one_of((uint8_t)token.sign, "<-") || !fl__token_is(&token, "<- <-- <--- -> --> --->"))
            break;
        arrow = token.sign == '<' ? '<' : '>';
    }
    token.length = (size_t)(text->start - token.start);
    return token;
}

struct fl__token fl__take_token(struct fl_word *text)
{
    struct fl__token token = fl__take_flat(text);
    if (token.kind == FL__CLOSE) /* As in "1)". */
        token.kind = token.sign == ')' ? FL__COLON : FL__OPEN;
    if (token.kind != FL__OPEN || !is_one_of((uint8_t)token.sign, OPENING))
        return token;
    token.inside.start = text->start;
    for (uint32_t depth = 1; depth > 0;) {
        const struct fl__token inner = fl__take_flat(text);
        if (inner.kind == FL__END)
            return token;
        depth += (uint32_t)(inner.kind == FL__OPEN) - (inner.kind == FL__CLOSE);
        token.inside.length = (size_t)(inner.start - token.inside.start);
    }
    token.kind = FL__GROUP;
    token.length = (size_t)(text->start - token.start);
    return token;
}

struct fl__token fl__take_value(struct fl_word *text)
{
    struct fl__token token = fl__take_token(text);
    while (token.kind == FL__SEPARATOR || token.kind == FL__LINE_END)
        token = fl__take_token(text);
    return token;
}

struct fl_word fl__take_part(struct fl_word *text, const char *separators)
{
    const char *start = text->start;
    for (;;) {
        const struct fl__token token = fl__take_token(text);
        if (token.kind == FL__END || token.kind == FL__LINE_END ||
            (token.kind == FL__SEPARATOR && is_one_of((uint8_t)token.sign, separators)))
            return fl__between(start, token.start);
    }
}

/* -------------------------------------------------------------------------------------------------- words */

/* The length of the first of these words with which the text begins, or which it is; 0 if there is none. */
static size_t match_word(struct fl_word text, const char *words, bool is_whole)
{
    for (size_t length; *words != '\0'; words += length + (words[length] == ' ')) {
        bool is_same = true;
        for (length = 0; words[length] != '\0' && words[length] != ' '; length++) {
            const int byte = length < text.length ? text.start[length] : 0;
            is_same &= (byte >= 'A' && byte <= 'Z' ? byte + 'a' - 'A' : byte) == words[length];
        }
        if (is_same && (!is_whole || length == text.length))
            return length;
    }
    return 0;
}

bool fl__token_is(const struct fl__token *token, const char *words)
{
    return token->kind == FL__WORD && match_word(fl_word_of(token->word), words, true) > 0;
}

bool fl__token_has_only(const struct fl__token *token, const char *parts)
{
    const char *at = token->word;
    for (size_t length; (length = *at == ' ' ? 1 : match_word(fl_word_of(at), parts, false)) > 0;)
        at += length;
    return token->kind == FL__WORD && *at == '\0';
}

bool fl__has_digit(struct fl_word text)
{
    for (struct fl_word bytes; text.length > 0;)
        if (fl__take_character(&text, &bytes) - '0' <= 9)
            return true;
    return false;
}

bool fl__token_has_number(const struct fl__token *token, uint64_t *number)
{
    struct fl_word digits = {fl__find_part(fl_word_of(token->word), FL__DIGITS), 0};
    while (digits.start != NULL && is_one_of((uint8_t)digits.start[digits.length], "0123456789"))
        digits.length++;
    return digits.start != NULL && fl__word_number(digits, number) &&
           !fl__find_part(fl_word_of(digits.start + digits.length), FL__DIGITS);
}

bool fl__token_number(const struct fl__token *token, uint64_t *number)
{
    return token->kind == FL__WORD && fl__word_number(fl_word_of(token->word), number);
}

struct fl__token fl__find_key(struct fl_word text, const char *keys)
{
    struct fl__token token = {.kind = FL__SEPARATOR};
    while (token.kind != FL__END) {
        const bool is_key = fl__token_is(&token, keys);
        token = fl__take_token(&text);
        if (is_key && token.kind == FL__COLON)
            return fl__take_value(&text);
    }
    return token;
}

const char *fl__find_part(struct fl_word text, const char *parts)
{
    for (; text.length > 0; text.start++, text.length--)
        if (match_word(text, parts, false) > 0)
            return text.start;
    return NULL;
}
