/* application.h - the callbacks of fairlead/replica.h, which call a Machine of _machine.py. */
#ifndef FL_PYTHON_APPLICATION_H
#define FL_PYTHON_APPLICATION_H

#include "inbox.h"

#include <fairlead/replica.h>

/* Each callback takes the GIL once. The caller keeps `machine` alive, and sets the name and the version. */
struct fl_application fl__python_application(PyObject *machine, uint16_t checksum_format, bool has_timer);
/* The option `trial` of the replica. */
bool fl__python_trial(void *machine, bool is_checkpoint, char *text, size_t size);
/* For `holds_timer` of struct fl_replica_options. */
bool fl__python_holds_timer(void *machine);

#endif
