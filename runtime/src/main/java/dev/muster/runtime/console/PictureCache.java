package dev.muster.runtime.console;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.runtime.admin.AdminJson;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Builds the JSON document behind the picture of the cluster and the ring, on demand and at most five times per second.
 * All clients share it. Each ring has a CPU budget, because it grows with the number of shards. Thread safe.
 */
final class PictureCache {
    private static final long MAX_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final Supplier<MembershipPicture> membership;
    private final Map<String, CpuBudgetedCache<String>> ringsByType = new HashMap<>();

    @GuardedBy("this")
    private final Map<String, String> documentsByType = new HashMap<>();

    private String membershipJson = "";

    @GuardedBy("this")
    private long capturedNanos = System.nanoTime() - MAX_AGE_NANOS;

    PictureCache(Supplier<MembershipPicture> membership, Map<String, Supplier<RingPicture>> ringsByType) {
        this.membership = membership;
        ringsByType.forEach((type, ring) -> this.ringsByType.put(
                type,
                new CpuBudgetedCache<>(() -> AdminJson.toJson(ring.get()), ConsoleSnapshotCache::threadCpuTimeNanos)));
    }

    /** Returns the document. Its ring is null if the application has no such entity type. */
    synchronized String current(String type) {
        long nowNanos = System.nanoTime();
        if (nowNanos - capturedNanos >= MAX_AGE_NANOS) {
            membershipJson = AdminJson.toJson(membership.get());
            capturedNanos = nowNanos;
            documentsByType.clear();
        }
        CpuBudgetedCache<String> ring = ringsByType.get(type);
        return ring == null
                ? document("null")
                : documentsByType.computeIfAbsent(type, first -> document(ring.get(nowNanos)));
    }

    private String document(String ringJson) {
        return "{\"membership\":" + membershipJson + ",\"ring\":" + ringJson + "}";
    }
}
