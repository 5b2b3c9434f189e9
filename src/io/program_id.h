/* program_id.h - a number that differs between builds of the running program: see options.program_id. */
#ifndef FL_IO_PROGRAM_ID_H
#define FL_IO_PROGRAM_ID_H

#include <stdint.h>

/* It depends only on the content of the executable, so a copy has the same number. */
uint64_t fl__program_id(void);

/* The same for the shared libraries that are loaded now, in any order. */
uint64_t fl__program_libraries_id(void);

#endif
