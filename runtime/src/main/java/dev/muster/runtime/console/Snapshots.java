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
final class Snapshots {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final SortedMap<String, Paced<Texts>> parts = new TreeMap<>();
    private @Nullable Texts last;
    private long takenNanos;

    /** One JSON value, without and with user data. */
    record Texts(String counts, String full) {}

    /** @param parts how each member of the document is found, by its name */
    Snapshots(Map<String, Supplier<Part>> parts) {
        parts.forEach((name, part) -> this.parts.put(name, new Paced<>(() -> write(part.get()), Snapshots::workNanos)));
    }

    synchronized Texts now() {
        long nowNanos = System.nanoTime();
        if (last == null || nowNanos - takenNanos >= INTERVAL_NANOS) {
            Map<String, RawValue> counts = new TreeMap<>();
            Map<String, RawValue> full = new TreeMap<>();
            parts.forEach((name, part) -> {
                Texts texts = part.get(nowNanos);
                counts.put(name, new RawValue(texts.counts()));
                full.put(name, new RawValue(texts.full()));
            });
            last = new Texts(AdminJson.write(counts), AdminJson.write(full));
            takenNanos = nowNanos;
        }
        return last;
    }

    private static Texts write(Part part) {
        String full = AdminJson.write(part);
        Part counts = part.withoutUserData();
        return new Texts(counts.equals(part) ? full : AdminJson.write(counts), full);
    }

    /** A virtual thread does not know its processor time, and neither does every JVM; then all time counts. */
    private static long workNanos() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long nanos = threads.isCurrentThreadCpuTimeSupported() ? threads.getCurrentThreadCpuTime() : -1;
        return nanos < 0 ? System.nanoTime() : nanos;
    }
}
