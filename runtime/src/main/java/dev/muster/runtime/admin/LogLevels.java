package dev.muster.runtime.admin;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import dev.muster.membership.log.OneLineLogger;
import java.util.List;
import java.util.Locale;
import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the level of a logger for the lifetime of this process. SLF4J has no API for that, so this class uses
 * Logback, which is an optional dependency.
 */
final class LogLevels {
    static final String ROOT = Logger.ROOT_LOGGER_NAME;

    private static final Logger LOG = OneLineLogger.of(LogLevels.class);

    /** A pseudo-level that clears a logger's own level, so that it inherits its parent's. */
    private static final String INHERIT = "INHERIT";

    private static final List<String> LEVELS = List.of("TRACE", "DEBUG", "INFO", "WARN", "ERROR", "OFF", INHERIT);
    private static final int MAX_LOGGER_NAME_LENGTH = 300;

    /** The result of a change. Setting the level to {@code before} reverts it. */
    record LevelChange(String logger, String before, String level) {}

    private LogLevels() {}

    /**
     * Validates a level for a logger and returns it in upper case.
     *
     * @throws IllegalArgumentException if the level or the logger name is invalid, or the root logger is set to inherit
     */
    static String validateLevel(String logger, String level) {
        String name = level.toUpperCase(Locale.ROOT);
        if (!LEVELS.contains(name)) {
            throw new IllegalArgumentException("level must be one of " + String.join(", ", LEVELS) + ", was " + level);
        }
        if (logger.isBlank() || logger.length() > MAX_LOGGER_NAME_LENGTH) {
            throw new IllegalArgumentException(
                    "the name of a logger must have 1 to " + MAX_LOGGER_NAME_LENGTH + " characters");
        }
        if (name.equals(INHERIT) && logger.equalsIgnoreCase(ROOT)) {
            throw new IllegalArgumentException(
                    "the root logger has no parent to inherit from; name a logger or a level");
        }
        return name;
    }

    static LevelChange setLevel(String logger, String level) {
        return setLevel(LoggerFactory.getILoggerFactory(), logger, level);
    }

    static LevelChange setLevel(ILoggerFactory backend, String logger, String level) {
        String name = backend.getClass().getName();
        if (!name.equals("ch.qos.logback.classic.LoggerContext")) {
            throw new AdminRequestException(
                    409, "logs through " + name + "; Muster can change levels only with Logback");
        }
        String newLevel = validateLevel(logger, level);
        LOG.info("Setting the logger [{}] to [{}] at an operator's request", logger, newLevel);
        return new LevelChange(logger, Logback.replaceLevel(backend, logger, newLevel), newLevel);
    }

    /** Isolates the references to Logback, so that they are loaded only if it is on the class path. */
    private static final class Logback {
        private Logback() {}

        static String replaceLevel(ILoggerFactory backend, String name, String level) {
            ch.qos.logback.classic.Logger logger = ((LoggerContext) backend).getLogger(name);
            Level before = logger.getLevel();
            logger.setLevel(level.equals(INHERIT) ? null : Level.toLevel(level));
            return before == null ? INHERIT : before.toString();
        }
    }
}
