/**
 * The PostgreSQL store. Its SQL is in the functions of the scripts in its resources, which the classes of this
 * package call through the queues of the {@code connection} package.
 */
@NullMarked
package dev.muster.persistence.postgresql;

import org.jspecify.annotations.NullMarked;
