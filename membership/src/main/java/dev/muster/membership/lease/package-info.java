/**
 * Who may act, and how members are replaced: each node holds a lease from a quorum (Gray and Cheriton, "Leases", SOSP 1989), so that a member is
 * downed only once it can act no more. docs/internals/split-brain.md has the argument.
 */
@NullMarked
package dev.muster.membership.lease;

import org.jspecify.annotations.NullMarked;
