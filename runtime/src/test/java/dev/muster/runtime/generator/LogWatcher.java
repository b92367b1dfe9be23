package dev.muster.runtime.generator;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/** Silences the log of the kit's thread, and reports errors and signs of bugs in it as violations. */
public final class LogWatcher extends TurboFilter {
    private static final Pattern BUG = Pattern.compile("AssertionError|NullPointer|ClassCast|IndexOutOfBounds"
            + "|NumberFormat|ConcurrentModification|IllegalArgument|Unserializable|does not follow");

    private final Consumer<String> onInternalError;
    private final Thread kitThread = Thread.currentThread();

    private LogWatcher(Consumer<String> onInternalError) {
        this.onInternalError = onInternalError;
    }

    /** Starts watching the log of the current thread. */
    public static LogWatcher install(Consumer<String> onInternalError) {
        LogWatcher watcher = new LogWatcher(onInternalError);
        watcher.start();
        loggerContext().getTurboFilterList().add(0, watcher); // Ahead of the filter that keeps an exploration quiet.
        return watcher;
    }

    public void uninstall() {
        loggerContext().getTurboFilterList().remove(this);
    }

    private static LoggerContext loggerContext() {
        return (LoggerContext) LoggerFactory.getILoggerFactory();
    }

    @Override
    public FilterReply decide(
            Marker marker, Logger logger, Level level, String format, Object[] arguments, Throwable thrown) {
        if (!Thread.currentThread().equals(kitThread)) {
            return FilterReply.NEUTRAL;
        } else if (!level.isGreaterOrEqual(Level.WARN)) {
            return FilterReply.DENY;
        } else if (format == null) {
            return FilterReply.ACCEPT; // The logger only asks whether the level is enabled.
        }
        StringBuilder text = new StringBuilder(format).append(Arrays.toString(arguments));
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            text.append(' ').append(cause);
            Arrays.stream(cause.getStackTrace()).limit(3).forEach(frame -> text.append(" at " + frame));
        }
        if (level.isGreaterOrEqual(Level.ERROR) || BUG.matcher(text).find()) {
            onInternalError.accept(text.toString());
        }
        return FilterReply.DENY;
    }
}
