package dev.muster.runtime.pekko;

import dev.muster.membership.log.LogSanitizer;
import org.apache.pekko.event.Logging;
import org.apache.pekko.event.slf4j.Slf4jLogger;
import scala.PartialFunction;
import scala.runtime.BoxedUnit;

/**
 * Forwards Pekko's log events to SLF4J; it is a node's default for {@code pekko.loggers}. It demotes
 * {@linkplain RoutineLogFilter routine messages} to DEBUG, and escapes control characters in all messages with
 * {@link LogSanitizer}.
 */
public final class PekkoLog extends Slf4jLogger {
    /** Called by Pekko through reflection. */
    public PekkoLog() {}

    @Override
    public void aroundReceive(PartialFunction<Object, BoxedUnit> receive, Object message) {
        if (message instanceof Logging.InitializeLogger) {
            sender().tell(Logging.loggerInitialized(), self());
        } else {
            super.aroundReceive(receive, message instanceof Logging.LogEvent event ? rewriteEvent(event) : message);
        }
    }

    private static Logging.LogEvent rewriteEvent(Logging.LogEvent event) {
        String text = String.valueOf(event.message());
        String line = LogSanitizer.sanitize(text);
        String source = event.logClass().getName();
        boolean isRoutine = (event instanceof Logging.Info && RoutineLogFilter.isRoutineInfo(source, line))
                || (event instanceof Logging.Error failed
                        && RoutineLogFilter.isRoutineError(source, line, failed.cause()))
                || (event instanceof Logging.Warning && RoutineLogFilter.isRoutineWarning(source, line));
        if (isRoutine) {
            return new Logging.Debug2(event.logSource(), event.logClass(), line, event.mdc());
        }
        if (event instanceof Logging.Error error) {
            Throwable cause = LogSanitizer.sanitize(error.cause());
            return line.equals(text) && cause == error.cause()
                    ? event
                    : new Logging.Error2(cause, event.logSource(), event.logClass(), line, event.mdc());
        }
        if (line.equals(text)) {
            return event;
        }
        if (event instanceof Logging.Warning) {
            return new Logging.Warning2(event.logSource(), event.logClass(), line, event.mdc());
        }
        return event instanceof Logging.Info
                ? new Logging.Info2(event.logSource(), event.logClass(), line, event.mdc())
                : new Logging.Debug2(event.logSource(), event.logClass(), line, event.mdc());
    }
}
