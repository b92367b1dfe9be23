package dev.muster.runtime.pekko;

import dev.muster.membership.connection.ConnectionStamps;
import dev.muster.membership.wire.Pure;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the messages that Pekko logs during a normal start, shutdown or failover, so that they can be demoted to
 * DEBUG. Some of them are misleading, because Muster forms the cluster, downs members and routes messages itself.
 * Muster logs these events, and any problem with them, in its own messages.
 */
@Pure
public final class RoutineLogFilter {
    private static final List<String> PEKKO_PACKAGES = List.of(
            "org.apache.pekko.actor.",
            "org.apache.pekko.cluster.",
            "org.apache.pekko.coordination.",
            "org.apache.pekko.event.",
            "org.apache.pekko.remote.",
            "org.apache.pekko.stream.");

    /** The logger behind {@code system.log()}, which applications also use. */
    private static final String ACTOR_SYSTEM_LOGGER = "org.apache.pekko.actor.ActorSystemImpl";

    /** Matches a dead letter of an application's message, which nothing else would report. */
    private static final Pattern APPLICATION_DEAD_LETTER =
            Pattern.compile("Message \\[(?!org\\.apache\\.pekko\\.|dev\\.muster\\.).*", Pattern.DOTALL);

    /** Pekko logs this as a warning at first, and then as an error for every further attempt and entity type. */
    private static final Pattern COORDINATOR_RETRY = Pattern.compile(
            ".*: The ShardCoordinator was unable to (get an initial|update a distributed) state within .*");

    private static final List<Pattern> ROUTINE_WARNINGS = List.of(
            // The shard coordinator is starting, moving or storing allocations. Muster itself reports a wait that takes
            // too long.
            Pattern.compile(".*: No coordinator found to register\\..*"),
            Pattern.compile(".*: Trying to register to coordinator at .*"),
            Pattern.compile(".*: Requested shard homes .*"),
            COORDINATOR_RETRY,
            // The dropped messages are owner lookups, which are retried. An application's own messages appear as dead
            // letters.
            Pattern.compile(".*: Dropping \\[\\d+] buffered messages to shard .* during hand off .*"),
            // A node that has no shards yet, or has handed them all off, was queried for its shards.
            Pattern.compile(".*: Shard region had zero shards to gather metadata from.*"),
            // A connection broke, was replaced, or closed because the node at either end stopped. Muster resends its
            // messages, and reports that. A failed TLS handshake has a different cause and does not match.
            Pattern.compile(
                    "\\[outbound connection to .*] Upstream failed, cause: (StreamTcpException|Association\\$OutboundStreamStopIdleSignal\\$).*"),
            Pattern.compile("Outbound message stream to .* failed\\. Restarting it\\. \\S*StreamTcpException: .*"),
            // The member has been downed, which Muster has already logged.
            Pattern.compile(".* - Marking node as UNREACHABLE \\[Member\\(.*, Down\\)].*"),
            Pattern.compile("Association to .* is irrecoverably failed\\. .* Reason: Cluster member removed, .*"));

    private RoutineLogFilter() {}

    /** Returns whether an INFO message from the given logger is of no interest to an operator. */
    public static boolean isRoutineInfo(String loggerName, String text) {
        return PEKKO_PACKAGES.stream().anyMatch(loggerName::startsWith)
                && !loggerName.equals(ACTOR_SYSTEM_LOGGER)
                && !APPLICATION_DEAD_LETTER.matcher(text).matches();
    }

    /** Returns whether a WARN message from the given logger is expected in normal operation. */
    public static boolean isRoutineWarning(String loggerName, String text) {
        return PEKKO_PACKAGES.stream().anyMatch(loggerName::startsWith)
                && ROUTINE_WARNINGS.stream()
                        .anyMatch(pattern -> pattern.matcher(text).matches());
    }

    /** Returns whether an ERROR message from the given logger only reports a retry or an intended drop. */
    public static boolean isRoutineError(String loggerName, String text, @Nullable Throwable cause) {
        return (isRoutineWarning(loggerName, text)
                        && COORDINATOR_RETRY.matcher(text).matches())
                || (text.startsWith("Failed to deserialize message from") && ConnectionStamps.isIntendedDrop(cause));
    }
}
