package dev.muster.runtime.console;

import com.fasterxml.jackson.databind.util.RawValue;
import dev.muster.runtime.admin.AdminJson;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The document that the console shows. It is made only when somebody asks, at most once a second, and once for all who watch. Thread safe. */
final class ConsoleSnapshotCache {
    private static final long MIN_REFRESH_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final SortedMap<String, CpuBudgetedCache<JsonVariants>> sections = new TreeMap<>();
    private @Nullable JsonVariants cached;
    private long cachedAtNanos;

    /** One JSON value, without and with user data. */
    record JsonVariants(String redacted, String full) {}

    /** @param sections how each member of the document is found, by its name */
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

    private static JsonVariants serialize(ConsoleSection section) {
        String full = AdminJson.toJson(section);
        ConsoleSection redacted = section.withoutUserData();
        return new JsonVariants(redacted.equals(section) ? full : AdminJson.toJson(redacted), full);
    }

    /** A virtual thread does not know its processor time, and neither does every JVM; then all time counts. */
    private static long threadCpuTimeNanos() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long nanos = threads.isCurrentThreadCpuTimeSupported() ? threads.getCurrentThreadCpuTime() : -1;
        return nanos < 0 ? System.nanoTime() : nanos;
    }
}
