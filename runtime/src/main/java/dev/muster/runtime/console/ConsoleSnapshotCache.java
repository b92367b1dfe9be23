package dev.muster.runtime.console;

import com.fasterxml.jackson.databind.util.RawValue;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.runtime.admin.AdminJson;
import dev.muster.runtime.feature.ConsoleSection;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds and caches the JSON document that the console shows. The document is built on demand, at most once per second,
 * and is shared by all clients. Thread safe.
 */
final class ConsoleSnapshotCache {
    private static final long MIN_REFRESH_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final SortedMap<String, CpuBudgetedCache<JsonVariants>> sections = new TreeMap<>();

    @GuardedBy("this")
    private @Nullable JsonVariants cached;

    @GuardedBy("this")
    private long cachedAtNanos;

    /** One JSON value in two variants: without and with user data. */
    record JsonVariants(String redacted, String full) {}

    /**
     * Creates an empty cache.
     *
     * @param sections a supplier for each section of the document, by JSON field name
     */
    ConsoleSnapshotCache(Map<String, Supplier<ConsoleSection>> sections) {
        sections.forEach((name, section) -> this.sections.put(
                name,
                new CpuBudgetedCache<>(() -> serialize(section.get()), ConsoleSnapshotCache::threadCpuTimeNanos)));
    }

    synchronized JsonVariants current() {
        long nowNanos = System.nanoTime();
        if (cached == null || nowNanos - cachedAtNanos >= MIN_REFRESH_INTERVAL_NANOS) {
            Map<String, RawValue> redacted = new TreeMap<>();
            Map<String, RawValue> full = new TreeMap<>();
            sections.forEach((name, section) -> {
                JsonVariants variants = section.get(nowNanos);
                redacted.put(name, new RawValue(variants.redacted()));
                full.put(name, new RawValue(variants.full()));
            });
            cached = new JsonVariants(AdminJson.toJson(redacted), AdminJson.toJson(full));
            cachedAtNanos = nowNanos;
        }
        return cached;
    }

    static JsonVariants serialize(ConsoleSection section) {
        String full = AdminJson.toJson(section);
        ConsoleSection redacted = section.withoutUserData();
        return new JsonVariants(redacted.equals(section) ? full : AdminJson.toJson(redacted), full);
    }

    /**
     * Returns the CPU time of the current thread. Falls back to elapsed time on virtual threads and on JVMs that do not
     * measure CPU time.
     */
    static long threadCpuTimeNanos() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long nanos = threads.isCurrentThreadCpuTimeSupported() ? threads.getCurrentThreadCpuTime() : -1;
        return nanos < 0 ? System.nanoTime() : nanos;
    }
}
