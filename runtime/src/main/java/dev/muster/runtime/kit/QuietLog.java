package dev.muster.runtime.kit;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import dev.muster.membership.log.MutedThreads;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Discards the log of one thread while it runs a seed. A seed never leaves its thread, so tests that run in parallel
 * keep their output, and no level or appender has to change.
 *
 * <p>With Logback, a filter covers the application's loggers as well as Muster's. SLF4J itself has no filters, so with
 * any other backend only Muster's are covered.
 */
final class QuietLog {
    private QuietLog() {}

    static <T> T during(Supplier<T> action) {
        return during(LoggerFactory.getILoggerFactory(), action);
    }

    static <T> T during(ILoggerFactory backend, Supplier<T> action) {
        Runnable unmute = backend.getClass().getName().equals("ch.qos.logback.classic.LoggerContext")
                ? LogbackFilter.muteCurrentThread(backend)
                : MutedThreads.muteCurrent();
        try {
            return action.get();
        } finally {
            unmute.run();
        }
    }

    /** This class is loaded only if Logback is the backend. */
    private static final class LogbackFilter extends TurboFilter {
        private final Thread mutedThread = Thread.currentThread();

        static Runnable muteCurrentThread(ILoggerFactory backend) {
            if (!(backend instanceof LoggerContext context)) { // Another class loader has its own Logback.
                return MutedThreads.muteCurrent();
            }
            LogbackFilter filter = new LogbackFilter();
            filter.start();
            context.addTurboFilter(filter); // Last, so that a test's own filter can still inspect the log.
            return () -> context.getTurboFilterList().remove(filter);
        }

        @Override
        public FilterReply decide(
                @Nullable Marker marker,
                Logger logger,
                Level level,
                @Nullable String format,
                Object @Nullable [] arguments,
                @Nullable Throwable failure) {
            return Thread.currentThread().equals(mutedThread) && !MutedThreads.NEVER_MUTED.equals(marker)
                    ? FilterReply.DENY
                    : FilterReply.NEUTRAL;
        }
    }
}
