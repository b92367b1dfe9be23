package dev.muster.testkit.monitor;

import dev.muster.membership.log.ThrowableText;
import dev.muster.membership.threads.ApplicationFailures;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.WriteFailed;
import dev.muster.testkit.control.EventPusher;
import java.io.ByteArrayOutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs in a node's JVM, and reports to the test the first exception of each entity or other source, and the time span
 * in which each entity instance was active. The test uses the spans to detect two instances of one entity that overlap.
 * Thread safe.
 *
 * <p>A background thread sends the changed spans in batches, so killing the node can lose the latest activity. That may
 * hide an overlap but never invents one.
 */
public final class NodeReporter {
    private static final long FLUSH_INTERVAL_MILLIS = 250;
    private static final int BATCH_BYTES = EventPusher.MAX_EVENT_BYTES / 2;
    private static final int MAX_TEXT_LENGTH = 8_000;
    private static final int MAX_CAUSES = 8;
    private static final int MAX_FAILED_SUBJECTS = 100;

    private static final AtomicBoolean IS_INSTALLED = new AtomicBoolean();
    private static final Set<String> FAILED_SUBJECTS = ConcurrentHashMap.newKeySet();
    /** Contains each instance at most once. */
    private static final Queue<Supplier<ActiveSpan>> CHANGED = new ConcurrentLinkedQueue<>();

    private static volatile @Nullable String ownAddress;

    private NodeReporter() {}

    /** Begins to report. Call this before the node starts, because its entities may run before the start returns. */
    public static void install() {
        if (IS_INSTALLED.compareAndSet(false, true)) {
            try {
                ApplicationFailures.setListener(NodeReporter::onThrown);
                SpanRecorder.install(address -> ownAddress == null || address.equals(ownAddress), CHANGED::add);
            } catch (NoClassDefFoundError olderMuster) {
                return;
            }
            Thread thread = new Thread(NodeReporter::flushRepeatedly, "muster-testkit-reporter");
            thread.setDaemon(true);
            thread.start();
        }
    }

    /** Ignores the entities of further nodes that a test starts in this JVM, which may belong to another cluster. */
    public static void ignoreOtherNodes(String address) {
        ownAddress = address;
    }

    private static void flushRepeatedly() {
        try {
            while (true) {
                Thread.sleep(FLUSH_INTERVAL_MILLIS);
                flush();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Pushes the spans that have changed. */
    public static synchronized void flush() {
        ByteArrayOutputStream batch = new ByteArrayOutputStream();
        for (int left = CHANGED.size(); left > 0; left--) {
            CHANGED.remove().get().writeTo(batch);
            if (left == 1 || batch.size() >= BATCH_BYTES) {
                EventPusher.push(new NodeReport.Spans(batch.toByteArray()));
                batch.reset();
            }
        }
    }

    /** Like {@link #flush()}, and then confirms the request; see {@link ClusterMonitor#hasFlushed}. */
    public static boolean flushAndConfirm(long requestNanos) {
        flush();
        EventPusher.push(new NodeReport.Flushed(requestNanos));
        return true;
    }

    private static void onThrown(String subject, Throwable thrown) {
        if (FAILED_SUBJECTS.size() < MAX_FAILED_SUBJECTS && !isCausedByFault(thrown) && FAILED_SUBJECTS.add(subject)) {
            EventPusher.push(new NodeReport.Thrown(truncate(subject), truncate(stackTraceOf(thrown))));
        }
    }

    /** Code that calls an entity gets these during a fault, and they would hide the exception of a bug. */
    static boolean isCausedByFault(Throwable thrown) {
        try {
            return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
                    .limit(MAX_CAUSES)
                    .anyMatch(cause -> cause instanceof AskTimeout
                            || cause instanceof EntityFailed
                            || cause instanceof NotOwner
                            || cause instanceof Overloaded
                            || cause instanceof WriteFailed);
        } catch (Throwable unreadable) { // The methods of the exception are application code too.
            return false;
        }
    }

    private static String stackTraceOf(Throwable thrown) {
        try {
            StringWriter text = new StringWriter();
            thrown.printStackTrace(new PrintWriter(text));
            return text.toString().strip();
        } catch (Throwable unprintable) {
            return ThrowableText.describe(thrown);
        }
    }

    private static String truncate(String text) {
        return text.length() <= MAX_TEXT_LENGTH ? text : text.substring(0, MAX_TEXT_LENGTH) + "...";
    }
}
