/* command_reply_test.c - the replies that describe all commands have as many elements as they announce.
 * redis-cli asks for COMMAND DOCS before it reads its first line, and would wait for ever for the rest. */
#include "support/server_world.h"
#include "support/test.h"

/* Returns the text after the first whole reply. */
static const char *skip_reply(const char *text)
{
    for (long missing = 1; missing > 0; missing--) {
        const char *end = strstr(text, "\r\n");
        if (end == NULL)
            fail_msg("%ld elements are missing", missing);
        const char type = text[0];
        const long count = strtol(text + 1, NULL, 10);
        text = end + 2;
        if (type == '$' && count >= 0)
            text += count + 2;
        else if (type == '*' || type == '~' || type == '%')
            missing += type == '%' ? 2 * count : count;
    }
    return text;
}

TEST(test_the_descriptions_of_all_commands_are_whole_replies)
{
    static const char *const calls[] = {"HELLO 2\r\n", "COMMAND\r\n", "COMMAND DOCS\r\n",
                                        "HELLO 3\r\n", "COMMAND\r\n", "COMMAND DOCS\r\n"};
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    for (size_t k = 0; k < sizeof calls / sizeof *calls; k++) {
        client_send(client, calls[k]);
        assert_string_equal(skip_reply(client_take(client)), "");
    }
    world_destroy(world);
}
