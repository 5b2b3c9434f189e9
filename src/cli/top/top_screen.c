/* top_screen.c - the terminal of `top`.
 *
 * It shows a frame on the terminal's second screen, so that what stood there before is there again
 * afterwards. Only lines that differ from those on the screen are written, all in one piece, and a line is
 * never cleared before it is written: so nothing flickers, and a slow connection is enough.
 *
 * Invariant: whatever ends the frame but SIGKILL, the terminal is given back as it was. So signals are read
 * here, as keys are, and Ctrl-Z gives the terminal back for as long as the process sleeps. */
#include "cli/top/top_screen.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/table.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <termios.h>
#include <unistd.h>

#define KEYS_SIZE 64
#define ESCAPE_WAIT_MS 50 /* So long the rest of a key may take that begins with an escape. */

struct fl__screen {
    struct termios before;
    sigset_t signals_before;
    int signals;   /* A signalfd. */
    bool has_keys; /* stdin is a terminal, too. */
    char keys[KEYS_SIZE];
    size_t key_size;
    char *shown; /* The frame that is on the screen; NULL: it is not known what is. */
};

bool fl__screen_is_there(void)
{
    const char *terminal = getenv("TERM");
    return isatty(STDOUT_FILENO) && terminal != NULL && terminal[0] != '\0' && strcmp(terminal, "dumb") != 0;
}

/* -------------------------------------------------------------------------------------- taking and giving */

static bool write_all(const char *text, size_t size)
{
    while (size > 0) {
        ssize_t n = write(STDOUT_FILENO, text, size);
        if (n < 0 && errno == EAGAIN) { /* Somebody else made the terminal so. */
            struct pollfd out = {.fd = STDOUT_FILENO, .events = POLLOUT};
            (void)poll(&out, 1, 1000);
            continue;
        }
        if (n < 0 && errno != EINTR)
            return false;
        text += n > 0 ? n : 0;
        size -= n > 0 ? (size_t)n : 0;
    }
    return true;
}

static void take_terminal(struct fl__screen *screen)
{
    static const char begin[] = "\033[?1049h\033[?25l\033[?7l\033[H\033[2J"; /* No cursor, no wrapping. */
    struct termios quiet = screen->before;
    quiet.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
    quiet.c_cc[VMIN] = 0;
    quiet.c_cc[VTIME] = 0;
    if (screen->has_keys)
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &quiet);
    (void)write_all(begin, sizeof begin - 1);
    free(screen->shown);
    screen->shown = NULL;
}

static void give_terminal(const struct fl__screen *screen)
{
    static const char end[] = "\033[?7h\033[?25h\033[?1049l";
    (void)write_all(end, sizeof end - 1);
    if (screen->has_keys)
        (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &screen->before);
}

struct fl__screen *fl__screen_open(void)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGWINCH};
    struct fl__screen *screen = calloc(1, sizeof *screen);
    sigset_t mask;
    if (screen == NULL)
        return NULL;
    sigemptyset(&mask);
    for (size_t k = 0; k < sizeof signals / sizeof signals[0]; k++)
        sigaddset(&mask, signals[k]);
    screen->has_keys = tcgetattr(STDIN_FILENO, &screen->before) == 0;
    sigprocmask(SIG_BLOCK, &mask, &screen->signals_before);
    screen->signals = signalfd(-1, &mask, SFD_CLOEXEC | SFD_NONBLOCK);
    if (screen->signals < 0) {
        fl__say_errno(FL__CODE_SYSTEM, "the terminal cannot be used");
        sigprocmask(SIG_SETMASK, &screen->signals_before, NULL);
        free(screen);
        return NULL;
    }
    take_terminal(screen);
    return screen;
}

void fl__screen_close(struct fl__screen *screen)
{
    if (screen == NULL)
        return;
    give_terminal(screen);
    close(screen->signals);
    sigprocmask(SIG_SETMASK, &screen->signals_before, NULL);
    free(screen->shown);
    free(screen);
}

void fl__screen_size(unsigned *width, unsigned *height)
{
    struct winsize size;
    bool is_known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0;
    *width = fl__terminal_width();
    *height = is_known ? size.ws_row : 24;
}

/* --------------------------------------------------------------------------------------------------- keys */

static const struct {
    const char *bytes;
    enum fl__key key;
} keys[] = {
    {"q", FL__KEY_QUIT},       {"Q", FL__KEY_QUIT},          {"\004", FL__KEY_QUIT}, /* Ctrl-D */
    {"k", FL__KEY_UP},         {"j", FL__KEY_DOWN},          {"g", FL__KEY_FIRST},
    {"G", FL__KEY_LAST},       {" ", FL__KEY_PAUSE},         {"p", FL__KEY_PAUSE},
    {"+", FL__KEY_FASTER},     {"=", FL__KEY_FASTER},        {"-", FL__KEY_SLOWER},
    {"\014", FL__KEY_RESIZED}, /* Ctrl-L */
    {"\033[A", FL__KEY_UP},    {"\033OA", FL__KEY_UP},       {"\033[B", FL__KEY_DOWN},
    {"\033OB", FL__KEY_DOWN},  {"\033[5~", FL__KEY_PAGE_UP}, {"\033[6~", FL__KEY_PAGE_DOWN},
    {"\033[H", FL__KEY_FIRST}, {"\033OH", FL__KEY_FIRST},    {"\033[1~", FL__KEY_FIRST},
    {"\033[F", FL__KEY_LAST},  {"\033OF", FL__KEY_LAST},     {"\033[4~", FL__KEY_LAST},
};

/* The bytes of a key that begins with an escape: up to a letter or a tilde. 0: more must come. */
static size_t escape_size(const char *bytes, size_t size)
{
    if (size < 2)
        return 0;
    if (bytes[1] == 'O')
        return size < 3 ? 0 : 3;
    if (bytes[1] != '[')
        return 1;
    for (size_t k = 2; k < size; k++)
        if (bytes[k] >= 0x40 && bytes[k] <= 0x7e)
            return k + 1;
    return 0;
}

enum fl__key fl__screen_read_key(const char *bytes, size_t size, size_t *used)
{
    *used = size == 0 ? 0 : bytes[0] == '\033' ? escape_size(bytes, size) : 1;
    for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++)
        if (strlen(keys[k].bytes) == *used && *used > 0 && memcmp(keys[k].bytes, bytes, *used) == 0)
            return keys[k].key;
    return FL__KEY_NONE;
}

/* The next key among the bytes that are there. An escape that nothing follows is a key of its own. */
static enum fl__key take_key(struct fl__screen *screen)
{
    while (screen->key_size > 0) {
        size_t used;
        enum fl__key key = fl__screen_read_key(screen->keys, screen->key_size, &used);
        struct pollfd more = {.fd = STDIN_FILENO, .events = POLLIN};
        if (used == 0 && screen->key_size < KEYS_SIZE && poll(&more, 1, ESCAPE_WAIT_MS) > 0)
            return FL__KEY_NONE; /* The rest is there, and is read next. */
        used = used == 0 ? screen->key_size : used;
        screen->key_size -= used;
        memmove(screen->keys, screen->keys + used, screen->key_size);
        if (key != FL__KEY_NONE)
            return key;
    }
    return FL__KEY_NONE;
}

/* Sleeps as after any Ctrl-Z, and takes the terminal again when it is woken. */
static void sleep_in_background(struct fl__screen *screen)
{
    give_terminal(screen);
    raise(SIGSTOP);
    take_terminal(screen);
}

static enum fl__key take_signal(struct fl__screen *screen)
{
    struct signalfd_siginfo info;
    if (read(screen->signals, &info, sizeof info) != (ssize_t)sizeof info)
        return FL__KEY_NONE;
    if (info.ssi_signo == SIGTSTP)
        sleep_in_background(screen);
    else if (info.ssi_signo != SIGWINCH)
        return FL__KEY_QUIT;
    free(screen->shown);
    screen->shown = NULL;
    return FL__KEY_RESIZED;
}

enum fl__key fl__screen_key(struct fl__screen *screen, fl_time_us wait)
{
    struct pollfd polls[] = {{.fd = screen->signals, .events = POLLIN},
                             {.fd = screen->has_keys ? STDIN_FILENO : -1, .events = POLLIN},
                             {.fd = STDOUT_FILENO}}; /* A terminal that is gone says so. */
    enum fl__key key = take_key(screen);
    if (key != FL__KEY_NONE || poll(polls, 3, (int)((wait + 999) / 1000)) <= 0)
        return key;
    if (polls[0].revents != 0)
        return take_signal(screen);
    if (polls[2].revents != 0 || (polls[1].revents & (POLLHUP | POLLERR | POLLNVAL)) != 0)
        return FL__KEY_QUIT;
    if (polls[1].revents != 0) {
        ssize_t n = read(STDIN_FILENO, screen->keys + screen->key_size, KEYS_SIZE - screen->key_size);
        screen->key_size += n > 0 ? (size_t)n : 0;
    }
    return take_key(screen);
}

/* ------------------------------------------------------------------------------------------------ drawing */

size_t fl__screen_cut(const char *line, size_t size, unsigned width, unsigned *used)
{
    size_t k = 0;
    *used = 0;
    while (k < size) {
        if (line[k] == '\033') {
            while (k < size && line[k] != 'm')
                k++;
            k += k < size;
            continue;
        }
        const char *escape = memchr(line + k, '\033', size - k);
        const struct fl__bytes plain = {line + k, escape != NULL ? (size_t)(escape - line) - k : size - k};
        unsigned columns;
        const size_t fitting = fl__text_fit(plain, width - *used, &columns);
        *used += columns;
        k += fitting;
        if (fitting < plain.size)
            break;
    }
    return k;
}

void fl__screen_line(FILE *out, const char *line, size_t size, unsigned width, unsigned *used)
{
    size_t cut = fl__screen_cut(line, size, width, used);
    if (cut == size || width < 2) {
        fwrite(line, 1, cut, out);
        return;
    }
    cut = fl__screen_cut(line, size, width - 1, used);
    fwrite(line, 1, cut, out);
    fputs("…", out);
    ++*used;
}

/* Behind a line that fills its row the cursor is still on it: clearing the rest would take its last cell. */
static void write_line(FILE *out, unsigned row, const char *line, size_t size, unsigned width)
{
    unsigned used;
    fprintf(out, "\033[%u;1H", row + 1);
    fl__screen_line(out, line, size, width, &used);
    fprintf(out, "\033[0m%s", used < width ? "\033[K" : "");
}

/* Steps to the next line; where none is left it stays at the end. */
static const char *next_line(const char *line, size_t size)
{
    return line + size + (line[size] == '\n');
}

bool fl__screen_show(struct fl__screen *screen, const char *text)
{
    char *bytes = NULL;
    size_t all = 0;
    unsigned width, height, row = 0;
    FILE *out = open_memstream(&bytes, &all);
    if (out == NULL)
        return true; /* The next frame may have memory. */
    fl__screen_size(&width, &height);
    const char *old = screen->shown, *line = text;
    fputs(old == NULL ? "\033[?2026h\033[H\033[2J" : "\033[?2026h", out); /* Until 2026l nothing is shown. */
    for (; row < height && *line != '\0'; row++) {
        size_t size = strcspn(line, "\n"), old_size = old != NULL ? strcspn(old, "\n") : 0;
        if (old == NULL || *old == '\0' || size != old_size || memcmp(line, old, size) != 0)
            write_line(out, row, line, size, width);
        line = next_line(line, size);
        old = old != NULL ? next_line(old, old_size) : NULL;
    }
    if (old != NULL && *old != '\0' && row < height)
        fprintf(out, "\033[%u;1H\033[J", row + 1);
    fputs("\033[?2026l", out);
    fclose(out);
    bool is_written = bytes == NULL || write_all(bytes, all);
    free(bytes);
    free(screen->shown);
    screen->shown = strdup(text);
    return is_written;
}
