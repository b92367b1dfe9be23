package dev.muster.membership.log;

import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.AbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.spi.LocationAwareLogger;

/**
 * The logger that all of Muster uses. It escapes arguments and exceptions with {@link LogSanitizer}, so that log
 * injection is prevented regardless of the application's logging backend and pattern.
 */
public final class OneLineLogger extends AbstractLogger {
    private static final long serialVersionUID = 1L;
    /** The backend reports the caller of this class as the source location of a log statement. */
    private static final String LOGGER_BOUNDARY_CLASS = AbstractLogger.class.getName();

    private static final StackWalker STACK_WALKER = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private final transient Logger backend;

    private OneLineLogger(Logger backend) {
        this.backend = backend;
        this.name = backend.getName();
    }

    /** Returns a logger named after {@code owner}. */
    public static Logger of(Class<?> owner) {
        return new OneLineLogger(LoggerFactory.getLogger(owner));
    }

    /**
     * Returns the actor's logger, named after the calling class. Use the result for a single log statement and do not
     * store it.
     */
    public static Logger of(ActorContext<?> context) {
        context.setLoggerName(STACK_WALKER.getCallerClass());
        return new OneLineLogger(context.getLog());
    }

    @Override
    protected String getFullyQualifiedCallerName() {
        return LOGGER_BOUNDARY_CLASS;
    }

    @Override
    protected void handleNormalizedLoggingCall(
            Level level,
            @Nullable Marker marker,
            String message,
            Object @Nullable [] arguments,
            @Nullable Throwable failure) {
        if (MutedThreads.discards(marker)) {
            return;
        }
        Object[] sanitized = sanitizeArguments(arguments);
        Throwable cause = LogSanitizer.sanitize(failure);
        if (backend instanceof LocationAwareLogger locationAware) {
            locationAware.log(marker, LOGGER_BOUNDARY_CLASS, level.toInt(), message, sanitized, cause);
        } else {
            backend.atLevel(level).setCause(cause).log(message, sanitized);
        }
    }

    private static Object[] sanitizeArguments(Object @Nullable [] arguments) {
        if (arguments == null) {
            return new Object[0];
        }
        Object[] sanitized = new Object[arguments.length];
        for (int index = 0; index < sanitized.length; index++) {
            sanitized[index] =
                    LogSanitizer.sanitize(MessageFormatter.basicArrayFormat("{}", new Object[] {arguments[index]}));
        }
        return sanitized;
    }

    @Override
    public boolean isTraceEnabled() {
        return backend.isTraceEnabled();
    }

    @Override
    public boolean isTraceEnabled(Marker marker) {
        return backend.isTraceEnabled(marker);
    }

    @Override
    public boolean isDebugEnabled() {
        return backend.isDebugEnabled();
    }

    @Override
    public boolean isDebugEnabled(Marker marker) {
        return backend.isDebugEnabled(marker);
    }

    @Override
    public boolean isInfoEnabled() {
        return backend.isInfoEnabled();
    }

    @Override
    public boolean isInfoEnabled(Marker marker) {
        return backend.isInfoEnabled(marker);
    }

    @Override
    public boolean isWarnEnabled() {
        return backend.isWarnEnabled();
    }

    @Override
    public boolean isWarnEnabled(Marker marker) {
        return backend.isWarnEnabled(marker);
    }

    @Override
    public boolean isErrorEnabled() {
        return backend.isErrorEnabled();
    }

    @Override
    public boolean isErrorEnabled(Marker marker) {
        return backend.isErrorEnabled(marker);
    }
}
