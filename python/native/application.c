/* application.c - the callbacks of fairlead/replica.h: see application.h.
 *
 * A snapshot is the size of the Machine's bytes (8 bytes, little-endian), and then these bytes. */
#include "application.h"

#include <endian.h>

/* Takes over the reference to `item`, which is NULL after an error. */
static bool append(PyObject *list, PyObject *item)
{
    const bool is_added = item && PyList_Append(list, item) == 0;
    Py_XDECREF(item);
    return is_added;
}

/* The Machine returns a list of results, or the reason why it cannot apply the pack. */
static void add_results(struct fl_pack *pack, PyObject *results)
{
    char *data;
    Py_ssize_t size;
    if (results && PyUnicode_Check(results))
        fl_pack_fail(pack, PyUnicode_AsUTF8AndSize(results, NULL));
    else if (results)
        for (Py_ssize_t k = 0; k < PyList_Size(results); k++)
            if (PyBytes_AsStringAndSize(PyList_GetItem(results, k), &data, &size) == 0)
                fl_pack_add_result(pack, data, (size_t)size);
    if (!PyErr_Occurred())
        return;
    if (PyErr_ExceptionMatches(PyExc_MemoryError)) {
        fl_pack_fail(pack, "Python raised MemoryError in this entry");
        PyErr_Clear();
    } else {
        fl_pack_fail(pack, "the package fairlead has failed in this entry; stderr has the traceback");
        PyErr_WriteUnraisable(NULL);
    }
}

/* Python's state of the replica's thread. It is kept, because making it costs more than a small pack. */
static _Thread_local PyThreadState *kept_thread;

static void end_thread(void *machine)
{
    (void)machine;
    if (!kept_thread)
        return;
    PyEval_RestoreThread(kept_thread);
    PyGILState_Release(PyGILState_UNLOCKED);
}

static void run_pack(PyObject *machine, struct fl_pack *pack, const char *method)
{
    if (kept_thread)
        PyEval_RestoreThread(kept_thread);
    else
        (void)PyGILState_Ensure();
    PyObject *commands = PyList_New(0), *results = NULL;
    struct fl_command last = {0};
    bool is_complete = commands != NULL;
    for (const struct fl_command *command; is_complete && (command = fl_pack_next(pack)); last = *command)
        is_complete = append(
            commands, Py_BuildValue("NK", PyBytes_FromStringAndSize(command->data, (Py_ssize_t)command->size),
                                    (unsigned long long)command->seed));
    if (is_complete)
        results = PyObject_CallMethod(machine, method, "O(KKKI)", commands, (unsigned long long)last.time_us,
                                      (unsigned long long)last.wall_us, (unsigned long long)last.index,
                                      (unsigned)last.lowest_version);
    add_results(pack, results);
    Py_XDECREF(results);
    Py_XDECREF(commands);
    kept_thread = PyEval_SaveThread();
}

static void apply_pack(void *machine, struct fl_pack *pack)
{
    run_pack(machine, pack, "apply");
}

static void query_pack(void *machine, struct fl_pack *pack)
{
    run_pack(machine, pack, "query");
}

/* Writing and reading wait for the disk, so they run without the GIL. */
static bool save(void *machine, struct fl_output *out)
{
    const PyGILState_STATE lock = PyGILState_Ensure();
    PyObject *bytes = PyObject_CallMethod(machine, "save", NULL);
    char *data;
    Py_ssize_t size;
    const bool is_saved = bytes && bytes != Py_None && PyBytes_AsStringAndSize(bytes, &data, &size) == 0;
    if (is_saved) {
        const uint64_t head = htole64((uint64_t)size);
        PyThreadState *thread = PyEval_SaveThread();
        (void)fl_output_write(out, &head, sizeof head);
        (void)fl_output_write(out, data, (size_t)size);
        PyEval_RestoreThread(thread);
    }
    if (PyErr_Occurred())
        PyErr_WriteUnraisable(NULL);
    Py_XDECREF(bytes);
    PyGILState_Release(lock);
    return is_saved;
}

static bool load(void *machine, struct fl_input *in)
{
    uint64_t head;
    if (fl_input_read(in, &head, sizeof head) != sizeof head || le64toh(head) > (uint64_t)PY_SSIZE_T_MAX)
        return false;
    const size_t size = (size_t)le64toh(head);
    const PyGILState_STATE lock = PyGILState_Ensure();
    PyObject *bytes = PyBytes_FromStringAndSize(NULL, (Py_ssize_t)size), *result = NULL;
    if (bytes) {
        char *data = PyBytes_AsString(bytes);
        PyThreadState *thread = PyEval_SaveThread();
        const bool is_whole = fl_input_read(in, data, size) == size;
        PyEval_RestoreThread(thread);
        result = is_whole ? PyObject_CallMethod(machine, "load", "O", bytes) : NULL;
    }
    const bool is_loaded = result == Py_True;
    if (PyErr_Occurred())
        PyErr_WriteUnraisable(NULL);
    Py_XDECREF(result);
    Py_XDECREF(bytes);
    PyGILState_Release(lock);
    return is_loaded;
}

struct fl_application fl__python_application(PyObject *machine)
{
    return (struct fl_application){.state = machine,
                                   .apply_pack = apply_pack,
                                   .query_pack = query_pack,
                                   .save = save,
                                   .load = load,
                                   .end_thread = end_thread,
                                   .is_canonical = true};
}
