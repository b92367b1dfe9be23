/**
 * Simulates whole clusters of the production SWIM state machine in virtual time. It contains the {@code muster sim}
 * command, experiments that measure the protocol, and random runs that check its invariants.
 */
@NullMarked
package dev.muster.simulation.membership;

import org.jspecify.annotations.NullMarked;
