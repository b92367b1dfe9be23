/**
 * A faulty network on the loopback interface, in which the kernel's packet filter, nftables, injects the faults. See
 * nft(8) for the rule syntax.
 */
@Internal
@NullMarked
package dev.muster.faults.nftables;

import dev.muster.faults.marker.Internal;
import org.jspecify.annotations.NullMarked;
