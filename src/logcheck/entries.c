/* entries.c - reads the entries of one log, and the role and the state that may stand beside them. */
#include "reader.h"

#define SMALL_MAX 99 /* In a tuple with such a number and a larger one, the larger one is the command. */
#define ROLE_WORDS_MAX 10
#define FORMER_PARTS "old former stale deposed previous ex non not 旧 前任 前 原 非"
#define ROLE_PARTS                                                                                           \
    FORMER_PARTS                                                                                             \
    " 领导者 领导人 " FL__LEADER_PARTS                                                                       \
    " current elected term the new for of in is now log 's server node 任期 当前 现任 新 的 第 是 日志 节点 <- -> - _ * " FL__DIGITS
#define STATE_PARTS                                                                                          \
    "current term committed commit last applied voted votes for next match index peers leader id address addr port host timeout timestamp time election heartbeat 当前 任期 提交索引 - _"

void fl__refuse(struct fl__reader *reader, enum fl__sentence sentence, const struct fl__token *token,
                uint32_t count)
{
    if (reader->refused_at != NULL)
        return;
    reader->refused_at = token != NULL ? token->start : reader->line;
    reader->refused_row = reader->row;
    reader->refused_after = reader->row != NULL ? reader->row->last : 0;
    if (token != NULL)
        memcpy(reader->quoted, token->word, sizeof reader->quoted);
    if (token != NULL && token->kind != FL__WORD)
        memcpy(reader->quoted, (char[]){token->sign, '\0'}, 2);
    reader->refusal = (struct fl__statement){sentence, {.word = fl_word_of(reader->quoted), .count = count}};
}

void fl__claim(struct fl__reader *reader, struct fl_word text)
{
    for (size_t at = (size_t)(text.start - reader->text.start); text.length-- > 0; at++)
        reader->claimed[at / 8] |= (uint8_t)(1u << at % 8);
}

void fl__leave_out(struct fl__reader *reader, struct fl_word text)
{
    reader->logs->has_other_values |= fl__find_part(text, FL__DIGITS) != NULL;
    fl__claim(reader, text);
}

void fl__check_claims(struct fl__reader *reader, struct fl_word text)
{
    for (struct fl__token token; (token = fl__take_flat(&text)).kind != FL__END;) {
        for (struct fl_word rest = fl__text_of(&token), bytes; rest.length > 0;) {
            const size_t at = (size_t)(rest.start - reader->text.start);
            const bool is_remark =
                token.kind == FL__SEPARATOR && token.sign == '/' && text.length > 0 && *text.start == '/';
            if ((fl__take_character(&rest, &bytes) - '0' <= 9 || is_remark) &&
                !(reader->claimed[at / 8] >> at % 8 & 1))
                fl__refuse(reader, is_remark ? FL__SAY_UNKNOWN_WORD : FL__SAY_STRAY_NUMBER, &token, 0);
        }
    }
}

void fl__claim_fields(struct fl__reader *reader, struct fl_word text, bool is_entry)
{
    for (struct fl__token token, label = {0}; (token = fl__take_token(&text)).kind != FL__END;) {
        if (is_entry && label.kind != FL__WORD && fl__token_is(&token, FL__LOG_WORDS)) /* It is a server. */
            fl__refuse(reader, FL__SAY_OTHER_FORM, &token, 0);
        /* An unknown value may tell where the log begins, unless it is 0 or the entries have indexes. */
        const bool is_harmless = (fl__token_has_only(&label, STATE_PARTS) &&
                                  !fl__token_is(&label, "index lastindex last_index")) ||
                                 fl__token_is(&token, "0") || reader->has_first_index;
        if (fl__peek_token(text).kind == FL__COLON || token.kind == FL__SEPARATOR ||
            (!is_entry && token.kind != FL__COLON)) {
            if (!is_entry && is_harmless && !fl__token_is(&label, FL__LOG_WORDS) &&
                !fl__token_is(&label, FL__SERVER_WORDS " followers") && label.kind == FL__WORD)
                fl__leave_out(reader, fl__text_of(&token));
            label = token;
        } else if (is_entry && label.kind == FL__WORD &&
                   !fl__token_is(&label, FL__TERM_WORDS " " FL__INDEX_WORDS " count")) {
            fl__claim(reader, fl__text_of(&token));
            reader->logs->has_commands = true;
        }
    }
}

void fl__check_column(struct fl__reader *reader, uint32_t index, const struct fl__token *token)
{
    uint32_t column = 0, padding = 0;
    bool is_in_cell = false;
    for (struct fl_word rest = fl__between(reader->line, token->start), bytes; rest.length > 0;) {
        const uint32_t character = fl__take_character(&rest, &bytes), byte = (uint8_t)*bytes.start;
        const uint32_t width = character == '\t' || byte >= 0xe3 ? 2 : 1;
        column += character == '\t' ? 8 - column % 8 : width;
        if (character == '\n' || column >= FL__LINE_WIDTH || reader->has_server_columns)
            return;
        padding =
            character == '\t' || (character == ' ' && byte != 0xe2 && byte < 0xf0) ? padding + width : 0;
        is_in_cell = padding > 0 ? is_in_cell : character == ',' || character == ';' || character == '|';
    }
    const bool is_padded = padding >= 3 && !is_in_cell; /* There is room for another entry. */
    for (uint32_t at = column; at < column + token->length && at < FL__LINE_WIDTH; at++)
        reader->found.placed[at] |= 1u << index;
    reader->found.unpadded[column] |= (uint32_t)!is_padded << index;
    if (is_padded && reader->known.placed[column] >> index > 1 &&
        !(reader->known.unpadded[column] >> index & 1))
        fl__refuse(reader, FL__SAY_SHIFTED, token, index);
}

void fl__note_first_index(struct fl__reader *reader, uint64_t index)
{
    if (index > FL_LOGS_TERM_MAX || (reader->has_first_index && reader->logs->first_index != index))
        fl__refuse(reader, FL__SAY_OTHER_FIRST_INDEX, NULL, 0);
    reader->has_first_index = true;
    reader->logs->first_index = (uint32_t)index;
}

/* -------------------------------------------------------------------------------------------------- roles */

/* Whether a token can be the next part of a role. Brackets with a label or further brackets are entries. */
static bool is_in_role(const struct fl__token *token, const struct fl__token *previous)
{
    struct fl_word rest = token->inside;
    const struct fl__token first = fl__take_value(&rest);
    if (fl__is_number(token) || fl__token_is(previous, "term"))
        return fl__is_number(token) && fl__token_is(previous, FL__TERM_WORDS);
    if (token->kind != FL__GROUP)
        return fl__token_has_only(token, ROLE_PARTS) &&
               !fl__token_is(token, FL__EMPTY_WORDS " " FL__SERVER_WORDS);
    return (fl__find_part(token->inside, FL__LEADER_PARTS) ||
            fl__find_part(fl__text_of(&first), "term 任期")) &&
           token->sign != '{' && !fl__is_number(&first) && fl__peek_token(rest).kind != FL__COLON &&
           !fl__find_part(token->inside, "( { [ \" '");
}

struct fl_word fl__take_role(struct fl_word *text)
{
    struct fl_word rest = *text, role = {text->start, 0};
    struct fl__token token = fl__take_token(&rest), previous = {0};
    for (uint32_t count = 0; count < ROLE_WORDS_MAX && is_in_role(&token, &previous); count++) {
        if (role.length > 0 || token.kind == FL__GROUP ||
            fl__find_part(fl__text_of(&token), FL__LEADER_PARTS))
            role = fl__between(role.start, rest.start);
        previous = token;
        token = fl__take_token(&rest);
    }
    *text = fl__between(role.start + role.length, text->start + text->length);
    return role;
}

bool fl__read_role(struct fl__reader *reader, uint32_t server, struct fl_word text)
{
    const char *term_at = fl__find_part(text, "term 任期");
    struct fl__token token, doubt = {0};
    uint64_t term = 0, number;
    bool is_former = false;
    if (!fl__find_part(text, FL__LEADER_PARTS) && !(reader->leaders >> server & 1))
        return false;
    while ((token = fl__take_flat(&text)).kind != FL__END) {
        const struct fl_word word = fl_word_of(token.word);
        const bool is_known = fl__token_has_only(&token, ROLE_PARTS);
        is_former |= is_known && fl__find_part(word, FORMER_PARTS) && !fl__find_part(word, "当前");
        if (!is_known && fl__token_has_number(&token, &number) && word.length <= 3)
            fl__claim(reader, fl__text_of(&token)); /* A name, as in "leader (S1)". */
        else if (!is_known && word.length > (*word.start & 0x80 ? 3 : 1) && !fl__find_part(word, FL__DIGITS))
            doubt = token;
        if (term == 0 && term_at != NULL && text.start > term_at && is_known &&
            fl__token_has_number(&token, &term) && term - 1 < FL_LOGS_TERM_MAX)
            fl__claim(reader, fl__text_of(&token));
    }
    reader->logs->has_other_values |= term > 0 && (is_former || (reader->leaders & ~(1u << server)) != 0);
    if (is_former)
        return false;
    if (doubt.kind != FL__END)
        fl__refuse(reader, FL__SAY_ROLE, &doubt, 0);
    const uint32_t earlier = reader->leaders >> server & 1 ? reader->logs->leader_term : 0;
    if (term_at != NULL && (term == 0 || (earlier != 0 && earlier != term)))
        fl__refuse(reader, FL__SAY_LEADER_TERM, &(struct fl__token){.start = term_at}, 0);
    reader->leaders |= 1u << server;
    reader->logs->leader_term = term > 0 ? (uint32_t)term : reader->logs->leader_term;
    return true;
}

/* -------------------------------------------------------------------------------------------------- terms */

static bool is_term(const struct fl__token *token)
{
    uint64_t term, count;
    return token->kind == FL__WORD && fl__word_terms(fl_word_of(token->word), &term, &count);
}

static void add_terms(struct fl__reader *reader, uint32_t server, const struct fl__token *token)
{
    struct fl_log_row *row = &reader->logs->rows[server];
    uint64_t term = 0, count = 0;
    if (token->kind != FL__WORD || !fl__word_terms(fl_word_of(token->word), &term, &count) ||
        term > FL_LOGS_TERM_MAX) {
        fl__refuse(reader, fl__token_is(token, "0") ? FL__SAY_TERM_ZERO : FL__SAY_NOT_A_TERM, token,
                   FL_LOGS_TERM_MAX);
        return;
    }
    if (row->terms[row->last] > SMALL_MAX && term <= SMALL_MAX) /* That may be a port, or a whole log. */
        fl__refuse(reader, FL__SAY_STRAY_NUMBER, token, 0);
    if (reader->ended >> server & 1)
        fl__refuse(reader, FL__SAY_HOLE, token, 0);
    if (row->last + count > FL_LOGS_ENTRIES_MAX)
        fl__refuse(reader, FL__SAY_TOO_MANY_ENTRIES, token, FL_LOGS_ENTRIES_MAX);
    fl__check_column(reader, row->last + 1, token);
    fl__claim(reader, fl__text_of(token));
    while (count-- > 0 && row->last < FL_LOGS_ENTRIES_MAX)
        row->terms[++row->last] = (uint32_t)term;
    reader->found.longest = (uint32_t)fl__higher(reader->found.longest, row->last);
}

/* Claims a command without brackets. A number in its middle may be the next entry's term. */
static void claim_command(struct fl__reader *reader, struct fl_word text)
{
    for (struct fl__token token, last = {0}; (token = fl__take_value(&text)).kind != FL__END; last = token) {
        if (!is_term(&token) || last.kind == FL__COLON || fl__peek_value(text).kind == FL__END)
            fl__claim(reader, fl__text_of(&token));
        reader->logs->has_commands = true;
    }
}

/* ------------------------------------------------------------------------------------ entries in brackets */

/* The columns of the tuples that may hold the terms. */
static uint32_t find_term_columns(const struct fl__text_facts *known)
{
    uint32_t columns = ~known->not_numbers & ((1u << FL__TUPLE_SIZE) - 1);
    if (columns & ~known->large_numbers)
        columns &= ~known->large_numbers;
    if ((known->absent | (known->words & ~known->large_numbers)) & known->numbers)
        return 0;
    /* Braces are those of Go, whose entries seldom have an index. */
    if ((columns & known->not_indexes) && known->tuples >= 3 && known->tuple_sign != '{')
        columns &= known->not_indexes;
    return columns;
}

/* Finds the term in a tuple without labels. */
static struct fl__token read_tuple(struct fl__reader *reader, uint32_t server, const struct fl__token *group)
{
    struct fl__token term = *group;
    const uint32_t columns = find_term_columns(&reader->known), chosen = (uint32_t)__builtin_ctz(columns | 8);
    const uint32_t index = reader->logs->rows[server].last + 1;
    struct fl_word rest = group->inside;
    reader->found.tuple_sign = group->sign;
    reader->found.tuples = (uint32_t)fl__higher(reader->found.tuples, index);
    for (uint32_t column = 0; column < FL__TUPLE_SIZE; column++) {
        const struct fl__token token = fl__take_value(&rest);
        uint64_t number = 0;
        reader->found.not_numbers |= (uint32_t)!fl__token_number(&token, &number) << column;
        reader->found.absent |= (uint32_t)(token.kind == FL__END) << column;
        reader->found.words |= (uint32_t)(token.kind == FL__WORD && token.inside.start == NULL &&
                                          !fl__is_number(&token) && !fl__token_is(&token, FL__EMPTY_WORDS))
                               << column;
        reader->found.numbers |= (uint32_t)is_term(&token) << column;
        reader->logs->has_commands |= column > 0 && token.kind != FL__END;
        reader->found.large_numbers |= (uint32_t)(number > SMALL_MAX) << column;
        reader->found.not_indexes |= (uint32_t)(number != index && number != 0) << column;
        fl__claim(reader, fl__text_of(&token));
        if (column == chosen || column == 0)
            term = token;
        if (token.kind == FL__WORD && !is_term(&token) && !fl__token_is(&token, "0") &&
            fl__peek_value(rest).kind != FL__WORD)
            rest.length = 0; /* The 3 in "x=3" belongs to a command. */
    }
    claim_command(reader, fl__between(rest.start, group->inside.start + group->inside.length));
    if (fl__set_size(~reader->known.not_numbers & ((1u << FL__TUPLE_SIZE) - 1)) > 1)
        reader->logs->term_column = chosen + 1;
    if (fl__set_size(columns) != 1)
        fl__refuse(reader, FL__SAY_PAIRS, group, 0);
    return term;
}

/* An entry whose form differs from that of the others may be a remark. The form is 1 for a term without
 * brackets, and otherwise tells the bracket, and whether the term has a label. */
static void note_form(struct fl__reader *reader, const struct fl__token *entry, uint32_t form)
{
    const uint32_t record = 2 * '{' + 1; /* A program printed it, so it is no remark. */
    if (reader->found.entry_form == 0 ||
        (reader->row->last == 0 && (form == record || reader->found.entry_form == record) &&
         entry->sign != '('))
        reader->found.entry_form = form;
    if (reader->found.entry_form != form)
        fl__refuse(reader, FL__SAY_OTHER_FORM, entry, 0);
}

static void read_entry(struct fl__reader *reader, uint32_t server, const struct fl__token *group)
{
    const uint32_t last = reader->logs->rows[server].last;
    const struct fl__token label = fl__find_key(group->inside, FL__INDEX_WORDS);
    struct fl__token term = fl__find_key(group->inside, FL__TERM_WORDS), bracket = *group;
    uint64_t index;
    struct fl_word rest = group->inside;
    const struct fl__token first = fl__take_value(&rest);
    const bool is_alone = is_term(&first) && fl__peek_value(rest).kind == FL__END; /* As in "[1][1][2]". */
    note_form(reader, group, is_alone ? 1 : 2 * (uint32_t)group->sign + (term.kind != FL__END));
    reader->found.has_records |= fl__find_part(group->inside, "[ server node") != NULL;
    if (term.kind == FL__END)
        term = read_tuple(reader, server, group);
    else
        fl__claim_fields(reader, group->inside, true);
    /* Many programs begin each log with a placeholder. */
    const bool is_placeholder =
        last == 0 && fl__token_is(&term, "0") && !(reader->placeholders >> server & 1);
    reader->placeholders |= (uint32_t)is_placeholder << server;
    if (fl__token_number(&label, &index)) {
        fl__claim(reader, fl__text_of(&label));
        if (last == 0)
            fl__note_first_index(reader, index + is_placeholder);
        else if (index != reader->logs->first_index + last)
            fl__refuse(reader, FL__SAY_HOLE, group, 0);
    }
    bracket.length = 1;
    fl__check_column(reader, last + 1, &bracket);
    if (is_placeholder)
        fl__claim(reader, fl__text_of(&term));
    else
        add_terms(reader, server, &term);
}

/* -------------------------------------------------------------------------------------------- a whole log */

/* Whether each cell is a term with a command, as in "1 add, 2 x<-3". One such cell could be a mistake. */
static bool has_commands(struct fl__reader *reader, struct fl_word text)
{
    uint32_t count = 0;
    while (text.length > 0) {
        struct fl_word cell = fl__take_part(&text, FL__CELL_ENDS);
        const struct fl__token first = fl__take_token(&cell), second = fl__take_token(&cell);
        if (first.kind == FL__END || fl__token_is(&first, FL__EMPTY_WORDS))
            continue;
        if (!is_term(&first) || second.kind != FL__WORD || is_term(&second))
            return false;
        count++;
    }
    reader->found.has_commands |= count >= (reader->has_server_columns ? 1 : 2);
    return reader->known.has_commands;
}

/* Reads the command in "1:add" or "1(x=3)". A remark such as "(snapshot 3)" or "(x3)" could change the log, so
 * a command with a number needs an assignment, or `are_all`: each entry so far has a command. */
static void read_command(struct fl__reader *reader, const struct fl__token *token, struct fl_word *text,
                         bool are_all)
{
    const bool has_colon = token->kind == FL__COLON;
    const struct fl__token first = has_colon ? fl__take_token(text) : fl__peek_value(token->inside);
    if (first.kind != FL__WORD || is_term(&first) ||
        (!has_colon && (token->sign != '(' || fl__find_key(token->inside, FL__TERM_WORDS).kind != FL__END)))
        fl__refuse(reader, FL__SAY_PAIRS, token, 0);
    if (has_colon || fl__find_part(token->inside, "= ＝ <- ←") ||
        (are_all && !fl__token_has_only(&first, "x * " FL__DIGITS)))
        fl__claim(reader, fl__between(token->start, text->start));
    reader->logs->has_commands = true;
}

void fl__read_entries(struct fl__reader *reader, uint32_t server, struct fl_word text)
{
    const struct fl_log_row *row = reader->row = &reader->logs->rows[server];
    const bool is_with_commands = has_commands(reader, text);
    bool is_cell_empty = false, has_lines = false, follows_term = false, follows_type = false;
    uint32_t gaps = 0, groups = 0; /* A bit for each kind that the log has had. */
    for (uint32_t commands = row->last; fl__peek_token(text).kind != FL__END;) {
        const struct fl_word role = fl__take_role(&text);
        struct fl__token token = role.length > 0 ? fl__peek_token(role) : fl__take_token(&text);
        const struct fl__token next = fl__peek_token(text);
        if (role.length > 0) {
            (void)fl__read_role(reader, server, role);
            if (row->last > 0 && is_term(&next)) /* As in "1 1 leader 2". */
                fl__refuse(reader, FL__SAY_STRAY_NUMBER, &next, 0);
        } else if (token.kind == FL__SEPARATOR) {
            /* Outside a table, tabs may also indent lines, or align the logs after their names. */
            if (token.sign == '\t' && !reader->has_head && (has_lines || row->last == 0))
                continue;
            reader->ended |= (uint32_t)is_cell_empty << server;
            if (token.sign == '/')
                fl__refuse(reader, next.sign == '/' ? FL__SAY_UNKNOWN_WORD : FL__SAY_PAIRS, &token, 0);
        } else if (fl__token_is(&token, FL__EMPTY_WORDS) ||
                   (token.kind == FL__GROUP && fl__peek_value(token.inside).kind == FL__END)) {
            reader->ended |= 1u << server;
        } else if (follows_term && (token.kind == FL__COLON || token.kind == FL__GROUP)) {
            read_command(reader, &token, &text, ++commands == row->last);
        } else if (token.kind == FL__GROUP) {
            groups |= follows_type ? 1 : 2;
            if (groups == 3)
                fl__refuse(reader, FL__SAY_OTHER_FORM, &token, 0);
            read_entry(reader, server, &token);
        } else if (token.kind != FL__LINE_END &&
                   (is_term(&token) || next.kind != FL__GROUP ||
                    fl__find_key(next.inside, FL__TERM_WORDS).kind == FL__END)) {
            if (is_term(&token))
                note_form(reader, &token, groups != 0 ? 2 : 1);
            gaps |= follows_term ? 1 : is_cell_empty && row->last > 0 ? 2 : 0; /* Blanks, or a separator. */
            if (gaps == 3)
                fl__refuse(reader, FL__SAY_MIXED, &token, 0);
            add_terms(reader, server, &token); /* Unless it names a type, as in "Entry { term: 1 }". */
            if (is_with_commands && is_term(&token)) {
                claim_command(reader, fl__take_part(&text, FL__CELL_ENDS));
                token.kind = FL__SEPARATOR;
            }
        }
        is_cell_empty = token.kind == FL__SEPARATOR || (token.kind == FL__LINE_END && is_cell_empty);
        has_lines |= token.kind == FL__LINE_END;
        follows_term = is_term(&token);
        follows_type = token.kind == FL__WORD && !follows_term && role.length == 0;
    }
}

/* Whether the brackets are around a whole log, and not around its only entry. */
static bool is_whole_log(const struct fl__reader *reader, const struct fl__token *group)
{
    struct fl_word rest = group->inside;
    struct fl__token token;
    if (group->sign == '[')
        return true;
    do
        token = fl__take_value(&rest);
    while (is_term(&token) || token.kind == FL__GROUP);
    return token.kind == FL__END &&
           (group->sign != reader->known.tuple_sign || fl__peek_value(group->inside).kind != FL__WORD);
}

void fl__read_group(struct fl__reader *reader, uint32_t server, const struct fl__token *group)
{
    reader->found.has_plain_row |= fl__peek_value(group->inside).kind != FL__END;
    fl__read_entries(reader, server, is_whole_log(reader, group) ? group->inside : fl__text_of(group));
}

void fl__read_log(struct fl__reader *reader, uint32_t server, struct fl_word text)
{
    (void)fl__read_role(reader, server, fl__take_role(&text));
    struct fl_word rest = text;
    const struct fl__token first = fl__take_value(&rest), second = fl__peek_value(rest);
    const size_t length = fl_word_of(first.word).length;
    const bool is_digits =
        fl__token_has_only(&first, "1 2 3 4 5 6 7 8 9") && (reader->has_other_columns || !is_term(&second));
    reader->found.has_digit_row |= is_digits && length >= 3;
    reader->found.has_plain_row |=
        !is_digits && first.kind != FL__END && !fl__token_is(&first, FL__EMPTY_WORDS);
    if (is_digits && reader->known.has_digit_row && !reader->known.has_plain_row) {
        for (size_t k = 0; k < length; k++)
            add_terms(reader, server,
                      &(struct fl__token){FL__WORD, .start = first.start + k, .length = 1,
                                          .word = {first.word[k]}});
        fl__claim(reader, fl__text_of(&first));
        note_form(reader, &first, 1);
        reader->logs->has_digits = true;
        text = rest;
    }
    if (reader->has_other_columns && text.start == rest.start)
        fl__leave_out(reader, text);
    else
        fl__read_entries(reader, server, text);
}
