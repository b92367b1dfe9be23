/**
 * The entry point of Muster. {@link dev.muster.runtime.Node} starts a cluster member and gives access to its entities,
 * replicated data and membership.
 */
@NullMarked
package dev.muster.runtime;

import org.jspecify.annotations.NullMarked;
