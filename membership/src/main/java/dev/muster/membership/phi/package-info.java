/**
 * Statistics for failure detection: round-trip estimates, adaptive probe timeouts, a bounded suspicion level, and the
 * accrual failure detector of Hayashibara, Défago, Yared and Katayama (The φ Accrual Failure Detector, SRDS 2004).
 * Nothing in this package marks a node unreachable.
 */
@Internal
@NullMarked
package dev.muster.membership.phi;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
