/**
 * Runs an application's entities on one thread in virtual time, with faults that a seed selects. The test kits are
 * built on it.
 *
 * <p>Everything from an entity reference to the journal session is production code. This package replaces only the
 * clock and the threads ({@link dev.muster.sharding.testkit.simulation.VirtualScheduler}), the cluster and its network
 * ({@link dev.muster.sharding.testkit.simulation.SimulatedCluster}), and the store. The approach follows J. Zhou et
 * al., "FoundationDB: A Distributed Unbundled Transactional Key Value Store" (SIGMOD 2021), section 4.
 */
@Internal
@NullMarked
package dev.muster.sharding.testkit.simulation;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
