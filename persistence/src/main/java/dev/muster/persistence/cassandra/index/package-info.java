/** Which entities have stored events in which second, so that all events of a type can be read in order. */
@NullMarked
package dev.muster.persistence.cassandra.index;

import org.jspecify.annotations.NullMarked;
