/* missed_marker.h - asks for another marker if this node has missed the last one.
 *
 * A node cannot save at a marker while it saves or receives another snapshot, or is far behind. A snapshot of
 * a later entry of its own choice could not be compared with those of the others. So it asks for a new
 * marker, and all members save once more.
 *
 * The node asks only when no member saves or receives a snapshot. Otherwise a second slow member would miss
 * the new marker, and the two would ask in turns for ever. So each member tells the others whether it saves.
 * A leader also tells whether any member does, because two followers may have no connection.
 *
 * A node that may not save at all, such as a replica whose build is not admitted yet, asks only once it
 * may. */
#ifndef FL_HOST_SNAPSHOT_MISSED_MARKER_H
#define FL_HOST_SNAPSHOT_MISSED_MARKER_H

struct fl_node;

void fl__missed_marker_look(struct fl_node *node); /* Once a turn. */

#endif
