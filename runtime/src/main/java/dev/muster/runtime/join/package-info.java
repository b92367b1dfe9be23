/**
 * Joins a node to its cluster: the compatibility checks before a join, the join itself, and the TLS certificates with
 * which nodes authenticate each other.
 */
@NullMarked
package dev.muster.runtime.join;

import org.jspecify.annotations.NullMarked;
