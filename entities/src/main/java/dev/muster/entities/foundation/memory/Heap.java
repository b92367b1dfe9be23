package dev.muster.entities.foundation.memory;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.List;

/** Reads how full the JVM's heap is. Tests override the methods. Thread safe. */
class Heap {
    private final long maxBytes = Runtime.getRuntime().maxMemory();
    private final List<MemoryPoolMXBean> pools = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .toList();

    long maxBytes() {
        return maxBytes;
    }

    /** Returns the bytes that are in use now, including garbage. */
    long usedBytes() {
        Runtime runtime = Runtime.getRuntime();
        while (true) {
            long total = runtime.totalMemory();
            long free = runtime.freeMemory();
            if (runtime.totalMemory() == total) { // Otherwise a collection has resized the heap between the two calls.
                return total - free;
            }
        }
    }

    /** Returns the bytes in use that no collection has examined yet, or 0 if the collector has no such pool. */
    long edenBytes() {
        return pools.stream()
                .filter(pool -> pool.getName().contains("Eden"))
                .mapToLong(pool -> pool.getUsage().getUsed())
                .sum();
    }

    /** Returns the bytes that the last collection of each generation has left. */
    long collectedBytes() {
        long total = 0;
        for (MemoryPoolMXBean pool : pools) {
            MemoryUsage usage = pool.getCollectionUsage();
            total += usage == null ? 0 : usage.getUsed();
        }
        return total;
    }

    /** Returns the share of the old generation that its last collection has left. */
    double collectedOldOccupancy() {
        double highest = 0;
        for (MemoryPoolMXBean pool : pools) {
            MemoryUsage usage = pool.isUsageThresholdSupported() ? pool.getCollectionUsage() : null;
            if (usage != null && usage.getMax() > 0) {
                highest = Math.max(highest, (double) usage.getUsed() / usage.getMax());
            }
        }
        return highest;
    }
}
