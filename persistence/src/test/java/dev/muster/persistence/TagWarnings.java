package dev.muster.persistence;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.slf4j.LoggerFactory;

/** Captures the plugins' warnings about dropped tags. */
final class TagWarnings {
    private TagWarnings() {}

    /** Returns the warnings that were logged while {@code writes} ran. */
    static List<String> during(Runnable writes) {
        Logger logger = (Logger) LoggerFactory.getLogger("dev.muster.persistence.plugin.DroppedTags");
        ListAppender<ILoggingEvent> appender = new ListAppender<>();
        appender.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(appender);
        try {
            writes.run();
        } finally {
            logger.detachAppender(appender);
            logger.setLevel(null);
        }
        return appender.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }
}
