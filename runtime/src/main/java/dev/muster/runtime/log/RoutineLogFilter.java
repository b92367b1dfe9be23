package dev.muster.runtime.log;

import dev.muster.membership.wire.Pure;
import java.util.List;
import java.util.regex.Pattern;

/**
 * What Pekko's clustering logs while nodes start, leave and are replaced as they should. Some of it is false here, as Muster forms the cluster,
 * downs members and routes messages; Muster says itself what has happened, and what hinders it.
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

    /** Where applications log by the actor system itself. */
    private static final String ACTOR_SYSTEM_LOGGER = "org.apache.pekko.actor.ActorSystemImpl";

    /** A dead letter of an application, of which nobody else would tell. */
    private static final Pattern APPLICATION_DEAD_LETTER =
            Pattern.compile("Message \\[(?!org\\.apache\\.pekko\\.|dev\\.muster\\.).*", Pattern.DOTALL);

    private static final List<Pattern> ROUTINE_WARNINGS = List.of(
            // The coordinator of shards starts, moves, or stores where shards are; whoever waits for it too long is
            // told so.
            Pattern.compile(".*: No coordinator found to register\\..*"),
            Pattern.compile(".*: Trying to register to coordinator at .*"),
            Pattern.compile(".*: Requested shard homes .*"),
            Pattern.compile(
                    ".*: The ShardCoordinator was unable to (get an initial|update a distributed) state within .*"),
            // Questions for an owner, which are repeated. An application's own messages show as dead letters.
            Pattern.compile(".*: Dropping \\[\\d+] buffered messages to shard .* during hand off .*"),
            // A node that has no shards yet, or none any more, is asked which it has.
            Pattern.compile(".*: Shard region had zero shards to gather metadata from.*"),
            // A connection ends with the node at its other end, or with this one. Failed handshakes are another cause.
            Pattern.compile("\\[outbound connection to .*] Upstream failed, cause: StreamTcpException: .*"),
            // It has been downed, which has been logged.
            Pattern.compile(".* - Marking node as UNREACHABLE \\[Member\\(.*, Down\\)].*"),
            Pattern.compile("Association to .* is irrecoverably failed\\. .* Reason: Cluster member removed, .*"));

    private RoutineLogFilter() {}

    /** Whether a line at INFO, of the logger {@code loggerName}, says nothing that an operator needs. */
    public static boolean isRoutineInfo(String loggerName, String text) {
        return PEKKO_PACKAGES.stream().anyMatch(loggerName::startsWith)
                && !loggerName.equals(ACTOR_SYSTEM_LOGGER)
                && !APPLICATION_DEAD_LETTER.matcher(text).matches();
    }

    /** The same for a line at WARN. */
    public static boolean isRoutineWarning(String loggerName, String text) {
        return PEKKO_PACKAGES.stream().anyMatch(loggerName::startsWith)
                && ROUTINE_WARNINGS.stream()
                        .anyMatch(pattern -> pattern.matcher(text).matches());
    }
}
